// `dead-letters list` without a Channel: which Channels have dead letters.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/value.hpp>

#include "core/ctl/common/json_text.h"
#include "core/ctl/inspect/backlog.h"
#include "core/diagnosis/letters.h"

namespace rq::ctl {

std::string pending_letters_text(std::string_view topic, std::string_view channel, std::uint64_t count) {
  return fmt::format("Channel {}/{} has {} pending for its dead letters.", topic, channel, count_of(count, "more message"));
}

std::vector<std::string> Backlog::pending_letters(const Command& command) const {
  std::vector<std::string> sentences;
  for (const Topic& topic : merged()) {
    if (!command.argument.empty() && topic.name != command.argument) continue;
    for (const wire::MergedChannel& channel : topic.channels) {
      std::uint64_t pending = 0;
      for (const wire::ChannelCounts* share : channel.shares) pending += share->dead_letters_pending;
      if (pending > 0) sentences.push_back(pending_letters_text(topic.name, channel.name, pending));
    }
  }
  return sentences;
}

std::string Backlog::letters(const Command& command, std::int64_t now_ms) const {
  using diagnosis::DeadLetters;
  std::vector<DeadLetters> found = diagnosis::find_dead_letters(merged(), dead_letter_suffix_);
  if (!command.argument.empty()) std::erase_if(found, [&](const DeadLetters& each) { return each.topic != command.argument; });
  std::ranges::stable_sort(found, std::greater(), &DeadLetters::count);
  if (command.format == Format::json) {
    const auto name = [](std::string_view text) { return text.empty() ? kube::Json() : kube::Json(std::string(text)); };
    boost::json::array rows;
    for (const DeadLetters& each : found)
      rows.push_back({{"topic", name(each.topic)},
                      {"channel", name(each.channel)},
                      {"letters", each.count},
                      {"oldest_at_ms", each.oldest_ms ? kube::Json(*each.oldest_ms) : kube::Json()},
                      {"dead_letter_topic", name(each.stored_in)},
                      {"via", name(each.via)}});
    boost::json::object out;
    out["channels"] = std::move(rows);
    out["missing_brokers"] = boost::json::array(missing_.begin(), missing_.end());
    return pretty(out);
  }
  Table table(command.format, {{"TOPIC"}, {"CHANNEL"}, {"LETTERS", true}, {"OLDEST", true}, {"STORED IN"}, {"VIA"}});
  const auto now = static_cast<std::uint64_t>(now_ms);
  for (const DeadLetters& each : found)
    table.add({std::string(each.topic), std::string(each.channel), table.number(each.count),
               each.oldest_ms ? Table::age((now - std::min(now, *each.oldest_ms)) / 1'000) : "", std::string(each.stored_in),
               std::string(each.via)});
  return table.text();
}

}  // namespace rq::ctl
