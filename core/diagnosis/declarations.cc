// The findings about the topics file, and about the size limits that it sets.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/utc.h"
#include "core/diagnosis/diagnoser.h"
#include "core/diagnosis/words.h"

namespace rq::diagnosis {

// The file that most Brokers have counts as the intended one.
std::optional<Finding> Diagnoser::judge_topics_file(const BrokerReport& broker) const {
  if (broker.health == nullptr) return std::nullopt;
  if (!broker.health->topics_error.empty())
    return Finding{"warning", "topics_file_invalid", std::string(broker.name),
                   "it ignores the latest change of its topics file, and would not start again: " + broker.health->topics_error};
  if (!broker.health->topics_doubt.empty())
    return Finding{"warning", "topics_file_doubtful", std::string(broker.name),
                   "check its topics file: " + broker.health->topics_doubt};
  const BrokerReport* model = nullptr;
  std::ptrdiff_t most = 0;
  for (const BrokerReport& other : brokers_) {
    if (other.health == nullptr || !other.health->topics_crc32c) continue;
    const std::ptrdiff_t alike = std::ranges::count_if(brokers_, [&](const BrokerReport& each) {
      return each.health != nullptr && each.health->topics_crc32c == other.health->topics_crc32c;
    });
    if (alike > std::exchange(most, std::max(most, alike))) model = &other;
  }
  if (model == nullptr || model->health->topics_crc32c == broker.health->topics_crc32c) return std::nullopt;
  return Finding{
      "warning", "topics_file_differs", std::string(broker.name),
      broker.health->topics_crc32c
          ? fmt::format("its topics file differs from that of {}{}", model->name,
                        options_.kubernetes ? ", which is normal for two minutes after a change" : "")
          : fmt::format("it applies no topics file, unlike {}; it is too old for one, or none is configured", model->name)};
}

void Diagnoser::judge_history(const Topic& topic) {
  std::uint64_t at_ms = UINT64_MAX;
  for (const wire::TopicCounts* share : topic.shares) at_ms = std::min(at_ms, share->history_shortens_at_ms.value_or(at_ms));
  if (at_ms == UINT64_MAX) return;
  report("history_shortened", topic.name, {}, topic.stored,
         fmt::format("the topics file has shortened its history, which takes effect at {}; if that is a mistake, restore "
                     "keep_finished_seconds before then",
                     rfc3339_seconds(static_cast<std::int64_t>(at_ms / 1'000))),
         {fmt::format("topics {}", topic.name)});
}

void Diagnoser::judge_limit(const Topic& topic) {
  if (!topic.declared || topic.declared->max_backlog_bytes == 0) return;
  const wire::DeclaredFigures& figures = *topic.declared;
  if (figures.backlog_bytes < figures.max_backlog_bytes / 5 * 4) return;
  const bool refuses = !figures.drop_oldest && figures.backlog_bytes >= figures.max_backlog_bytes;
  const auto owner = static_cast<std::size_t>(std::ranges::find(topic.owners, topic.fullest) - topic.owners.begin());
  const wire::ChannelCounts* last = topic.shares[owner]->furthest_behind();
  std::string cure = last == nullptr ? "give it a Channel" : fmt::format("let its Channel {} catch up", last->name);
  if (last != nullptr && figures.counts_from_position && last->ack_gap > last->depth)
    cure = fmt::format(
        "its Channel {} has not finished the message {}, and below feature level 3 everything behind that counts; set it aside "
        "with `dead-letters move`, use level 3",
        last->name,
        figures.counts_from_id.empty() ? fmt::format("at position {}", *figures.counts_from_position) : figures.counts_from_id);
  report(refuses ? "topic_full" : "topic_filling", topic.name, {}, topic.depth,
         fmt::format("it uses {} of its limit of {} on {}, and {}; {}, or raise max_backlog_bytes",
                     bytes_text(figures.backlog_bytes), bytes_text(figures.max_backlog_bytes), topic.fullest,
                     refuses               ? "refuses publishes there"
                     : figures.drop_oldest ? "drops its oldest messages at the limit"
                                           : "will refuse publishes at the limit",
                     cure),
         {fmt::format("topics {}", topic.name)});
}

}  // namespace rq::diagnosis
