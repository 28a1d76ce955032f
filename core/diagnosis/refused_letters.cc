// The finding about a Channel whose dead letters cannot be stored.
#include <fmt/format.h>

#include "core/diagnosis/diagnoser.h"
#include "core/nsq/dead_letter_name.h"

namespace rq::diagnosis {
namespace {

Text cure_of_refusal(std::string_view cause) {
  if (cause == wire::kRefusedAsFull)
    return say(
        "that Topic is full, so redrive or purge its dead letters, or raise its max_backlog_bytes, which is that of its source "
        "unless an entry names it",
        "该 Topic 已满，请送回或清除其中的死信，或提高其 max_backlog_bytes（若没有条目指名该 Topic，则沿用源 Topic 的上限）");
  if (cause == wire::kRefusedAtTopicLimit)
    return say("raise queue.max_topics, or delete Topics", "请提高 queue.max_topics，或删除一些 Topic");
  if (cause == "storage")
    return say(
        "the volume has no room for more dead letters, so fix the consumer and run `dead-letters redrive`, which needs no space "
        "for these",
        "存储卷已容不下更多死信，请修复消费者后执行 `dead-letters redrive`，送回这些消息不占空间");
  return say("dead_letter_refused in the Broker's log names the cause", "原因见 Broker 日志中的 dead_letter_refused");
}

}  // namespace

// Owners with another cause than the first are named once that one is cured.
void Diagnoser::judge_refused_letters(const Topic& topic, const Channel& channel) {
  std::string_view cause;
  bool blocked = false;
  std::vector<std::string_view> owners;
  for (std::size_t i = 0; i < channel.owners.size(); ++i) {
    const std::string& here = channel.shares[i]->dead_letters_refused;
    blocked = blocked || (!here.empty() && channel.shares[i]->blocked_by_ack_window);
    if (cause.empty()) cause = here;
    if (!here.empty() && here == cause) owners.push_back(channel.owners[i]);
  }
  if (owners.empty()) return;
  report("dead_letters_refused", topic.name, channel.name, channel.depth,
         say("its dead letters cannot be stored in {0} on {1}, so they stay in the Channel and are retried; {2}{3}",
             "其死信无法存入 {1} 上的 {0}，因此留在 Channel 中，并会不断重试；{2}{3}",
             nsq::dead_letter_target(topic.name, channel.name, dead_letter_suffix_), listed(owners), cure_of_refusal(cause),
             blocked ? say("; new messages no longer pass them until a redrive", "；在送回之前，新消息无法再越过它们") : Text{}),
         {fmt::format("{} {} {}", blocked ? "dead-letters redrive" : "peek", topic.name, channel.name)});
}

}  // namespace rq::diagnosis
