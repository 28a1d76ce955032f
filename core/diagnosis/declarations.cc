// The findings about the topics file, and about the size limits that it sets.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/utc.h"
#include "core/diagnosis/diagnoser.h"
#include "core/diagnosis/words.h"
#include "core/nsq/dead_letter_name.h"

namespace rq::diagnosis {
namespace {

bool refuses(const wire::TopicCounts* share) {
  const std::optional<wire::DeclaredFigures>& figures = share->declared;
  return figures && !figures->drop_oldest && figures->max_backlog_bytes > 0 &&
         figures->backlog_bytes >= figures->max_backlog_bytes;
}

bool nearly_at_limit(const wire::DeclaredFigures& figures) { return figures.backlog_bytes >= figures.max_backlog_bytes / 5 * 4; }

const wire::TopicCounts* share_on(const wire::MergedTopic& topic, std::string_view broker) {
  const auto owner = std::ranges::find(topic.owners, broker);
  return owner == topic.owners.end() ? nullptr : topic.shares[static_cast<std::size_t>(owner - topic.owners.begin())];
}

Text cure_of_limit(const wire::MergedTopic& topic, std::string_view letter_suffix) {
  const wire::DeclaredFigures& figures = *topic.declared;
  const wire::TopicCounts& share = *share_on(topic, topic.fullest);
  const wire::ChannelCounts* last = share.furthest_behind();
  if (last == nullptr && share.unrouted() > 0 && topic.name.ends_with(letter_suffix))
    return say("redrive its dead letters", "请用 `dead-letters redrive` 送回其中的死信");
  if (last == nullptr)
    return share.unrouted() > 0 ? say("give it a Channel", "请为它创建 Channel")
                                : say("keep its consumers running", "请保持消费者运行");
  if (!last->dead_letters_refused.empty())
    return say("its Channel {} holds dead letters that cannot be stored in {}; fix that and let the Channel catch up",
               "其 Channel {} 中有无法存入 {} 的死信；请解决该问题并让该 Channel 赶上进度", last->name,
               nsq::dead_letter_target(topic.name, last->name, letter_suffix));
  if (!figures.counts_from_position || last->ack_gap <= last->depth)
    return say("let its Channel {} catch up", "请让其 Channel {} 赶上进度", last->name);
  return say(
      "its Channel {} has not finished the message {}, and below feature level 3 everything behind that counts; set it aside "
      "with `dead-letters move`, use level 3",
      "其 Channel {} 尚未完成消息{}，功能级别低于 3 时其后的消息全部计入；请用 `dead-letters move` 移走它，改用级别 3",
      last->name,
      figures.counts_from_id.empty() ? say("at position {}", "（位置 {}）", *figures.counts_from_position)
                                     : say("{}", " {}", figures.counts_from_id));
}

}  // namespace

// The file that most Brokers have counts as the intended one.
std::optional<Finding> Diagnoser::judge_topics_file(const BrokerReport& broker) const {
  if (broker.health == nullptr) return std::nullopt;
  if (!broker.health->topics_error.empty())
    return about(broker, kWarning, "topics_file_invalid",
                 quoting(say("it ignores the latest change of its topics file, and would not start again",
                             "它忽略了 Topic 配置文件的最新修改，且重启会失败"),
                         broker.health->topics_error));
  if (!broker.health->topics_doubt.empty())
    return about(broker, kWarning, "topics_file_doubtful",
                 quoting(say("check its topics file", "请检查其 Topic 配置文件"), broker.health->topics_doubt));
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
  const Text remark = say(", which is normal for two minutes after a change", "，这在修改后的两分钟内属于正常现象");
  return about(broker, kWarning, "topics_file_differs",
               broker.health->topics_crc32c ? say("its topics file differs from that of {}{}", "其 Topic 配置文件与 {} 的不同{}",
                                                  model->name, options_.kubernetes ? remark : Text{})
                                            : say("it applies no topics file, unlike {}, because none is configured",
                                                  "与 {} 不同，它没有使用 Topic 配置文件，因为未配置该文件", model->name));
}

std::optional<Finding> Diagnoser::judge_declared(const BrokerReport& broker) const {
  if (broker.health == nullptr) return std::nullopt;
  const bool lost = broker.health->declared_lost > 0;
  const std::uint64_t count = lost ? broker.health->declared_lost : broker.health->declared_over_limit;
  if (count == 0) return std::nullopt;
  return about(broker, kCritical, "topics_not_created",
               say("it cannot create {}, whose clients it refuses (see declared_topic_not_created in its log); {}",
                   "它无法创建 {}，并拒绝相应的客户端（见日志中的 declared_topic_not_created）；{}",
                   counted(count, "declared Topic", "个已声明的 Topic"),
                   lost ? say("a manifest is lost, so stop the Broker and run `rustqueued --salvage`",
                              "清单文件已丢失，请停止该 Broker 并运行 `rustqueued --salvage`")
                        : say("raise queue.max_topics, or delete Topics", "请提高 queue.max_topics，或删除一些 Topic")),
               fmt::format("topics --broker {}", broker.name));
}

void Diagnoser::judge_history(const Topic& topic) {
  std::vector<std::string_view> short_owners;
  std::uint64_t released_ms = 0;
  for (std::size_t i = 0; i < topic.owners.size(); ++i) {
    if (!topic.shares[i]->history_released_through_ms) continue;
    short_owners.push_back(topic.owners[i]);
    released_ms = std::max(released_ms, *topic.shares[i]->history_released_through_ms);
  }
  if (!short_owners.empty())
    report("history_released", topic.name, {}, topic.stored,
           say("a lack of disk space on {} has deleted its finished messages up to {}, so no rewind reaches them; enlarge the "
               "volume, or shorten keep_finished_seconds",
               "{} 因磁盘空间不足删除了其截至 {} 的历史，回溯无法再取得这些消息；请扩大存储卷，或缩短 keep_finished_seconds",
               listed(short_owners), rfc3339_seconds(static_cast<std::int64_t>(released_ms / 1'000))),
           {"topics --sort disk"});
  std::uint64_t at_ms = UINT64_MAX;
  for (const wire::TopicCounts* share : topic.shares) at_ms = std::min(at_ms, share->history_shortens_at_ms.value_or(at_ms));
  if (at_ms == UINT64_MAX) return;
  report("history_shortened", topic.name, {}, topic.stored,
         say("the topics file has shortened its replay window, which takes effect at {}; if that is a mistake, restore "
             "keep_finished_seconds before then",
             "Topic 配置文件缩短了其历史，将于 {} 生效；如属误改，请在此之前恢复 keep_finished_seconds",
             rfc3339_seconds(static_cast<std::int64_t>(at_ms / 1'000))),
         {fmt::format("topics {}", topic.name)});
}

bool Diagnoser::judge_drops(const Topic& topic, const Text& cure) {
  std::vector<std::string_view> owners;
  std::uint64_t dropped = 0;
  for (std::size_t i = 0; i < topic.owners.size(); ++i) {
    const std::optional<wire::DeclaredFigures>& figures = topic.shares[i]->declared;
    if (!figures || figures->dropped_messages == 0) continue;
    if (age_seconds(topic.owners[i], figures->dropped_at_ms) >= kLossSeconds) continue;
    owners.push_back(topic.owners[i]);
    dropped += figures->dropped_messages;
  }
  if (owners.empty()) return false;
  report("topic_dropping", topic.name, {}, dropped,
         say("its size limit has dropped {0} on {1}; {2}, or raise max_backlog_bytes",
             "其容量上限已导致 {1} 上的 {0}被丢弃；{2}，或提高 max_backlog_bytes",
             counted(dropped, "unfinished message", "条未完成消息"), listed(owners), cure),
         {.fix = fmt::format("topics {}", topic.name), .severity = kCritical});
  return true;
}

void Diagnoser::judge_limit(const Topic& topic) {
  if (!topic.declared || topic.declared->max_backlog_bytes == 0) return;
  const wire::DeclaredFigures& figures = *topic.declared;
  const auto full = std::ranges::count_if(topic.shares, refuses);
  const Text cure = cure_of_limit(topic, dead_letter_suffix_);
  if (const bool drops = judge_drops(topic, cure); full == 0 && (drops || !nearly_at_limit(figures))) return;
  // The proxy hides a full Topic from producers while any Broker takes it.
  const bool outage = full > 0 && std::ranges::none_of(brokers_, [&](const BrokerReport& broker) {
                        const wire::TopicCounts* share = share_on(topic, broker.name);
                        return broker.health != nullptr && broker.health->publish_ready && (share == nullptr || !refuses(share));
                      });
  const Text extent =
      say("full on {0} of {1}", "在 {1} 中的 {0} 个上已满", full, counted(brokers_.size(), "Broker", "个 Broker"));
  const Text effect = outage ? say("no Broker takes its publishes ({})", "没有 Broker 接受对它的发布（{}）", extent)
                      : full > 0            ? say("refuses publishes there ({})", "并在那里拒绝发布（{}）", extent)
                      : figures.drop_oldest ? say("drops its oldest messages at the limit", "达到上限后将丢弃最旧的消息")
                                            : say("will refuse publishes at the limit", "达到上限后将拒绝发布");
  report(full > 0 ? "topic_full" : "topic_filling", topic.name, {}, topic.depth,
         say("it uses {0} of its limit of {1} on {2}, and {3}; {4}, or raise max_backlog_bytes",
             "它在 {2} 上已用 {0}（上限 {1}），{3}；{4}，或提高 max_backlog_bytes", bytes_text(figures.backlog_bytes),
             bytes_text(figures.max_backlog_bytes), topic.fullest, effect, cure),
         {.fix = fmt::format("topics {}", topic.name), .severity = outage ? kCritical : kWarning});
}

}  // namespace rq::diagnosis
