// Whether each owner of a Channel is read. The sums over all owners hide one that is not.
#include <algorithm>

#include "core/diagnosis/diagnoser.h"
#include "core/diagnosis/http_flow.h"
#include "core/diagnosis/nsq_flow.h"

namespace rq::diagnosis {
namespace {

constexpr std::uint64_t kFsyncWaitPercentMin = 33;

// The owners that have one symptom.
struct Affected {
  std::vector<std::string_view> owners;
  std::uint64_t waiting = 0, seconds = 0;

  void add(const Share& share) {
    owners.push_back(share.owner);
    waiting += share.counts->waiting();
    seconds = std::max(seconds, share.waited_seconds);
  }
  Text backlog() const {
    return say("it has {0} on {1}, up to {2} old", "{1} 上有 {0}已等待最长 {2}", counted(waiting, "waiting message", "条消息"),
               listed(owners), period(seconds));
  }
};

}  // namespace

void Diagnoser::judge_proxied(const Topic& topic, const Channel& channel) {
  if (brokers_.size() < 2) return;
  std::vector<std::string_view> owners;
  std::uint64_t consumers = 0;
  for (std::size_t i = 0; i < channel.owners.size(); ++i) {
    consumers += channel.shares[i]->proxied_clients;
    if (channel.shares[i]->proxied_clients > 0) owners.push_back(channel.owners[i]);
  }
  if (owners.empty()) return;
  report("consumer_via_proxy", topic.name, channel.name, channel.waiting,
         say("{0} on {1} came through the proxy, which connects each to only one Broker; give consumers the address of discovery "
             "as their nsqlookupd address",
             "{1} 上有 {0}经代理连接，每个连接只能读到一个 Broker；请将发现服务的地址设为消费者的 nsqlookupd 地址",
             counted(consumers, "consumer", "个消费者"), listed(owners)),
         {fmt::format("clients {} {}", topic.name, channel.name)});
}

bool Diagnoser::judge_readers(const Topic& topic, const Channel& channel, std::span<const Share> shares, const Flow& flow) {
  const NsqFlow* nsq = flow.nsq();
  Affected unread, unready;
  bool any_consumer = false;
  for (const Share& share : shares) {
    const wire::ChannelCounts& counts = *share.counts;
    any_consumer = any_consumer || counts.client_count > 0;
    if (share.paused || !share.serves || counts.waiting() == 0 || !counts.limited_by.empty()) continue;
    if (flow.is_unread(share)) unread.add(share);
    if (nsq && nsq->lacks_rdy(share) && share.waited_seconds >= nsq->unready_seconds_min()) unready.add(share);
  }
  const bool some_unread = any_consumer && !unread.owners.empty(), some_unready = !unready.owners.empty();
  if (!some_unread && !some_unready) return false;
  const std::string show_consumers = fmt::format("clients {} {}", topic.name, channel.name);
  if (some_unread && flow.http())
    report(
        "owner_unread", topic.name, channel.name, unread.waiting,
        say("{}, and its HTTP workers do not ask there; point them at the proxy, check that the proxy reaches that Broker, and "
            "that the Broker has queue.http_consumers and accepts their token",
            "{}，但 HTTP 消费者没有向那里请求消息；请让它们连接代理，并确认代理能连接该 Broker，"
            "且该 Broker 已开启 queue.http_consumers 并接受它们的令牌",
            unread.backlog()),
        {show_consumers, {}, unread.seconds});
  else if (some_unread)
    report("owner_unread", topic.name, channel.name, unread.waiting,
           say("{}, and no consumer there; give its consumers the address of discovery as their nsqlookupd address, and check "
               "that they can reach every Broker",
               "{}，但那里没有消费者；请将发现服务的地址设为消费者的 nsqlookupd 地址，并确认它们能连接每个 Broker",
               unread.backlog()),
           {show_consumers, {}, unread.seconds});
  // A client that backs off also tries one connection at a time.
  const Text backoff = say(", or turn off their backoff if it is that high already", "；若已达到，请关闭客户端的退避");
  if (some_unready)
    report("owner_unready", topic.name, channel.name, unready.waiting,
           say("{}, and its consumers have RDY 0 there but not elsewhere; raise their max_in_flight to {} or more "
               "(--parallel for `rustqueuectl consume`){}",
               "{}，消费者只在那里的 RDY 为 0；请将其 max_in_flight 提高到至少 {}（`rustqueuectl consume` 用 `--parallel`）{}",
               unready.backlog(), topic.owners.size() + topic.missing.owners.size(), channel.requeued > 0 ? backoff : Text{}),
           {show_consumers, {}, unready.seconds});
  return true;
}

bool Diagnoser::judge_pace(const Topic& topic, const Channel& channel, std::span<const Share> shares, const Flow& flow) {
  Affected stalled, syncing;
  std::uint64_t percent = 0;
  for (const Share& share : shares) {
    const wire::ChannelCounts& counts = *share.counts;
    if (share.paused || !share.serves || !counts.rates) continue;
    if (counts.waiting() == 0 || share.waited_seconds < options_.grace_seconds) continue;
    if (flow.stands_still(share)) {
      stalled.add(share);
    } else if (flow.nsq() && counts.rates->finished > 0 && counts.rates->fsync_wait_percent >= kFsyncWaitPercentMin) {
      syncing.add(share);
      percent = std::max(percent, counts.rates->fsync_wait_percent);
    }
  }
  const std::string show_consumers = fmt::format("clients {} {}", topic.name, channel.name);
  if (!stalled.owners.empty()) {
    const bool idle = flow.http() && flow.http()->holds_nothing();
    const Text cause =
        idle ? idle_workers_text(topic, channel) : say("its consumers finish nothing there", "消费者在那里没有完成任何消息");
    report("backlog_stalled", topic.name, channel.name, stalled.waiting, say("{}, and {}", "{}，{}", stalled.backlog(), cause),
           {show_consumers, {}, stalled.seconds});
  } else if (!syncing.owners.empty()) {
    report("consumers_wait_for_fsync", topic.name, channel.name, syncing.waiting,
           say("{}, and its consumers wait for the fsync of their own FINs {} % of the time; raise their max_in_flight, or raise "
               "queue.unsynced_finishes{} to 64 or more, which lets a crash repeat that many more messages",
               "{}，消费者有 {}% 的时间在等待自己的 FIN 落盘；请提高其 max_in_flight，"
               "或将 queue.unsynced_finishes{}提高到至少 64，崩溃后最多会多重复这么多条消息",
               syncing.backlog(), percent,
               options_.kubernetes ? say(" in queue.brokerConfig", "（位于 queue.brokerConfig）") : say("", " ")),
           {show_consumers, {}, syncing.seconds});
  }
  return !stalled.owners.empty() || !syncing.owners.empty();
}

}  // namespace rq::diagnosis
