// The findings about what delays and requeues hold up, and about a Topic that its ephemeral Channels cannot free.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/diagnosis/diagnoser.h"
#include "core/diagnosis/words.h"
#include "core/nsq/names.h"

namespace rq::diagnosis {
namespace {

constexpr std::uint64_t kDelaysPerRequeue = 4;  // They take about as much room.

struct GapHolder {
  std::string_view topic, channel;
  const wire::ChannelCounts* counts;
  std::uint64_t size() const { return (counts->delay_gaps + counts->key_gaps) / kDelaysPerRequeue + counts->requeue_gaps; }
  bool waits_for_keys() const { return 2 * (counts->key_gaps / kDelaysPerRequeue) > size(); }
};

GapHolder largest_holder(std::span<const wire::MergedTopic> topics, std::string_view owner, GapHolder largest) {
  const auto fits_a_command = [](std::string_view name) { return nsq::valid_name(name) && !name.starts_with('-'); };
  for (const wire::MergedTopic& topic : topics)
    for (const wire::MergedChannel& channel : topic.channels)
      for (std::size_t i = 0; i < channel.owners.size(); ++i) {
        const GapHolder each{topic.name, channel.name, channel.shares[i]};
        if (each.size() > largest.size() && channel.owners[i] == owner && fits_a_command(topic.name) &&
            fits_a_command(channel.name))
          largest = each;
      }
  return largest;
}

Text key_gaps_text(const GapHolder& holder) {
  const wire::ChannelCounts& counts = *holder.counts;
  const Text cause = say("jobs of {}/{} that wait for their keys cause {}", "{}/{} 中等待各自键的任务造成 {} 个", holder.topic,
                         holder.channel, grouped(counts.key_gaps));
  if (counts.key_blocker_id.empty())
    return say("{}; publish a large import to a Topic of its own", "{}；请将大批量导入发布到单独的 Topic", cause);
  return say("{}, and {} of them are behind job {}; fix what holds that job up, or give it up with `keys skip`",
             "{}，其中 {} 条排在任务 {} 之后；请排除该任务受阻的原因，或用 `keys skip` 放弃它", cause,
             grouped(counts.key_blocker_waiting), counts.key_blocker_id);
}

}  // namespace

void Diagnoser::judge_gaps(const Topic& topic, const Channel& channel) {
  const auto worst = std::ranges::max_element(channel.shares, {}, [](const wire::ChannelCounts* share) {
    return std::pair(blocked_by_gaps(*share), share->gap_percent);
  });
  const wire::ChannelCounts& counts = **worst;
  if (counts.gap_percent < kGapPercentWarned) return;
  const std::string_view owner = channel.owners[static_cast<std::size_t>(worst - channel.shares.begin())];
  const GapHolder own{topic.name, channel.name, &counts}, largest = largest_holder(topics_, owner, own);
  const GapHolder& holder =
      largest.size() - own.size() > own.size() / 4 ? largest : own;  // Near equals each answer for themselves.
  const std::uint64_t delay_gaps = holder.counts->delay_gaps, requeue_gaps = holder.counts->requeue_gaps;
  const bool blocked = blocked_by_gaps(counts), delays = delay_gaps / kDelaysPerRequeue > requeue_gaps;
  const Text state = blocked
                         ? say("on {} it has reached the limit on gaps, and delivers no new messages",
                               "它在 {} 上已达到空隙上限，不再投递新消息", owner)
                         : say("on {} it uses or will use {} % of the limit on gaps, and new messages stop at 100 %",
                               "它在 {} 上已用掉或将用掉空隙上限的 {}%，达到上限后新消息将暂停投递", owner, counts.gap_percent);
  const std::string_view code = blocked ? "channel_blocked" : "gaps_filling";
  if (holder.waits_for_keys())
    return report(code, topic.name, channel.name, counts.depth, say("{}; {}", "{}；{}", state, key_gaps_text(holder)),
                  {fmt::format("keys blocked {} {}", holder.topic, holder.channel)});
  Text cure = delays ? say("publish long delays to a Topic of their own in the order of their due times, add Brokers, or "
                           "raise limits.node_gap_bytes, which does not help a Channel beyond 2 million gaps",
                           "请按到期顺序将长延迟消息发布到单独的 Topic、增加 Broker，或提高 limits.node_gap_bytes"
                           "（单个 Channel 超过 200 万个空隙后无效）")
                     : say("fix the handler that requeues them", "请修复将它们重新入队的处理程序");
  if (short_for_checkpoints_.contains(owner))
    cure = say("a full volume lowers that limit, so free space there, or {}", "存储卷已满时该上限会降低，可以释放空间，或者{}",
               cure);
  if (delays)
    cure = say("{}; a Topic with long delays refuses delays from 90 % on", "{}；有长延迟的 Topic 从 90% 起拒绝延迟发布", cure);
  Text cause = say("delayed publishes cause {} and requeues {}", "延迟发布造成 {} 个，重新入队造成 {} 个", grouped(delay_gaps),
                   grouped(requeue_gaps));
  if (holder.counts != &counts)
    cause = say("the most gaps there belong to {}/{}, where {}", "该 Broker 上空隙最多的是 {}/{}，其中{}", holder.topic,
                holder.channel, cause);
  report(code, topic.name, channel.name, counts.depth, say("{}; {}; {}", "{}；{}；{}", state, cause, cure),
         {delays ? fmt::format("peek {} {} --state deferred", holder.topic, holder.channel)
                 : fmt::format("clients {} {}", holder.topic, holder.channel)});
}

bool Diagnoser::judge_held_topic(const Topic& topic, std::uint64_t seconds) {
  const auto tell = [&](const Text& cause, std::string fix) {
    report("topic_held", topic.name, {}, topic.unrouted,
           say("it has only ephemeral Channels, and has kept {} for up to {}, because {}",
               "它只有临时 Channel，{}已保留最长 {}，因为{}", messages(topic.unrouted), period(seconds), cause),
           {std::move(fix), fmt::format("topic empty {}", topic.name), seconds});
    return true;
  };
  for (const wire::TopicCounts* share : topic.shares) {
    if (!share->ephemeral_channels_consume || share->unrouted() == 0) continue;
    if (const std::optional<std::string>& listed = share->kept_for_lookupd_channel)
      return tell(nsq::valid_name(*listed)
                      ? say("nsqlookupd lists the Channel {1}; subscribe to it, or POST /channel/delete?topic={0}&channel={1} to "
                            "every nsqlookupd",
                            " nsqlookupd 仍列有 Channel {1}；请订阅它，或向每个 nsqlookupd 发送 POST "
                            "`/channel/delete?topic={0}&channel={1}`",
                            topic.name, *listed)
                      : say("nsqlookupd has not said which Channels it knows; let the Broker reach its TCP and HTTP ports",
                            " nsqlookupd 尚未告知它所知的 Channel；请确保 Broker 能连接其 TCP 和 HTTP 端口"),
                  fmt::format("topics {}", topic.name));
    for (const wire::ChannelCounts& channel : share->channels)
      if (channel.deferred_count > 0 && nsq::valid_name(channel.name) && !channel.name.starts_with('-'))
        return tell(
            say("{} has {}, and all later ones stay until that delay ends; publish delays to another Topic, or use a durable "
                "Channel at feature level 3",
                " {} 有 {}，延迟结束前其后的消息都会保留；请将延迟消息发布到另一个 Topic，或在功能级别 3 下使用持久 Channel",
                channel.name, counted(channel.deferred_count, "deferred message", "条延迟消息")),
            fmt::format("peek {} {} --state deferred", topic.name, channel.name));
  }
  return false;
}

}  // namespace rq::diagnosis
