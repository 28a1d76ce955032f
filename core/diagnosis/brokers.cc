// The findings about a Broker's state.
#include <algorithm>
#include <bit>

#include "core/diagnosis/diagnoser.h"
#include "core/diagnosis/words.h"

namespace rq::diagnosis {
namespace {

// A journal may take half of the free space. The advice leaves most of that to compaction and redrives.
Text room_for_journal(const wire::Health& health) {
  constexpr std::uint64_t kLeastBytes = 64 << 10, kDefaultBytes = 64 << 20, kFreeParts = 8;
  const std::uint64_t free = health.volume.available_bytes;
  const std::uint64_t bytes = std::clamp(std::bit_floor(free / kFreeParts), kLeastBytes, kDefaultBytes);
  if (!health.journal_without_room && (bytes == kDefaultBytes || health.volume.total_bytes == 0)) return {};
  return say("; so that the journal fits, {}set storage.journal_bytes to {} before the restart",
             "；为了容纳日志，请在重启前{}将 storage.journal_bytes 设为 {}",
             free < 4 * bytes ? say("free 1 MiB and ", "释放 1 MiB 并") : Text{}, bytes);
}

}  // namespace

// A silent Broker may be cut off only from us, so silence alone proves no outage. The fix only shows the state, because a rollout
// or a backup may have drained the Brokers on purpose.
std::optional<Finding> Diagnoser::judge_outage() const {
  std::vector<std::string_view> refusing, silent;
  for (const BrokerReport& broker : brokers_) {
    if (broker.health != nullptr && broker.health->publish_ready) return std::nullopt;
    (broker.health == nullptr ? silent : refusing).push_back(broker.name);
  }
  if (refusing.empty()) return std::nullopt;
  const Text state = silent.empty() ? say("no Broker accepts publishes: they are refused by {}", "{} 拒绝发布", listed(refusing))
                                    : say("publishes are refused by {}, and there is no response from {}",
                                          "{} 拒绝发布，{} 没有应答", listed(refusing), listed(silent));
  const Text remark = options_.kubernetes && brokers_.size() == 1
                          ? say("; with one Broker, every rollout causes this until the Broker is back",
                                "；只有一个 Broker 时，每次滚动更新都会如此，直到它恢复服务")
                          : Text{};
  return about({.name = "cluster"}, kCritical, "publishes_refused",
               say("{}; the causes follow{}", "{}，原因见下文{}", state, remark), options_.kubernetes ? "status" : "brokers");
}

// While some Broker reports no such trouble, the others may only be cut off from a discovery that still serves its clients.
std::optional<Finding> Diagnoser::judge_discovery() const {
  std::vector<std::string_view> cut_off;
  bool all = true;
  for (const BrokerReport& broker : brokers_) {
    if (broker.health == nullptr) continue;
    if (broker.health->discovery_unreachable) cut_off.push_back(broker.name);
    all &= broker.health->discovery_unreachable;
  }
  if (cut_off.empty()) return std::nullopt;
  return about({.name = "cluster"}, all ? kCritical : kWarning, "discovery_unreachable",
               say("discovery does not respond to or poll {}; if it is down, start it, because new consumers and proxies find no "
                   "Broker; otherwise see `broker_poll_failed` in its log, and `owners_unknown` in a Broker's",
                   "发现服务没有应答或轮询 {}；如果它已停止，请启动它，因为新的消费者和新的代理找不到 Broker；"
                   "否则请查看其日志中的 `broker_poll_failed` 和 Broker 日志中的 `owners_unknown`",
                   listed(cut_off)),
               options_.kubernetes ? "status" : "");
}

// Names the Channel with the most delayed messages on this Broker, because each may keep it for weeks.
static Text delays_held_by(std::string_view broker, std::span<const wire::MergedTopic> topics) {
  std::uint64_t all = 0, most = 0;
  std::string where;
  for (const wire::MergedTopic& topic : topics) {
    const auto owner = std::ranges::find(topic.owners, broker);
    if (owner == topic.owners.end()) continue;
    for (const wire::ChannelCounts& channel : topic.shares[static_cast<std::size_t>(owner - topic.owners.begin())]->channels) {
      all += channel.deferred_count;
      if (channel.deferred_count <= most) continue;
      most = channel.deferred_count;
      where = fmt::format("{}/{}", topic.name, channel.name);
    }
  }
  if (all == 0) return {};
  return say(", and waits for {} ({} in {})", "，目前在等待 {}（其中 {} 条在 {}）",
             counted(all, "deferred message", "条延迟消息"), grouped(most), where);
}

std::optional<Finding> Diagnoser::judge_broker(const BrokerReport& broker) const {
  const std::string show_pods = options_.kubernetes ? "brokers" : "";
  if (broker.health == nullptr) {
    const Text place =
        broker.node.empty() ? Text{} : say("it is not responding on Node {}", "它在节点 {} 上没有应答", broker.node);
    return about(broker, kCritical, "broker_unreachable", quoting(place, broker.error), show_pods);
  }
  const wire::Health& health = *broker.health;
  if (!health.storage_healthy)
    return about(broker, kCritical, "storage_unhealthy",
                 say("its storage has failed; its log says how", "其存储发生故障，详情见其日志"), show_pods);
  const std::string undrain = fmt::format("{} {} disable", options_.kubernetes ? "maintenance" : "drain", broker.name);
  if (health.frozen)
    return about(broker, kCritical, "broker_frozen",
                 say("it is frozen: it accepts no publishes and delivers no messages", "它既不接受发布，也不投递消息"),
                 options_.kubernetes ? "rollout status" : undrain);
  if (health.draining && broker.name == options_.leaving)
    return about(broker, kWarning, "broker_draining",
                 say("a scale-down removes it once it is empty{}; to keep it, label its Node again or raise maxBrokers or "
                     "queue.replicas",
                     "缩容会在它排空后将其移除{}；如需保留它，请重新为其节点添加标签，或调高 `maxBrokers` 或 `queue.replicas`",
                     delays_held_by(broker.name, topics_)),
                 "status");
  if (health.draining)
    return about(broker, kWarning, "broker_draining",
                 say("it is draining: it delivers its backlog but accepts no publishes", "它继续投递积压的消息，但不接受发布"),
                 undrain);
  const bool explained = health.disk_pressure || !health.fences_ready;  // by judge_disk() or judge_fences()
  if (!explained && (!health.process_ready || !health.publish_ready || !health.consume_ready))
    return about(
        broker, kCritical, "broker_not_ready",
        say("it is not ready to serve clients; its /v1/health says why", "它还不能为客户端提供服务，原因见其 /v1/health"),
        show_pods);
  return std::nullopt;
}

std::optional<Finding> Diagnoser::judge_fences(const BrokerReport& broker) const {
  if (broker.health == nullptr || broker.health->fences_ready) return std::nullopt;
  return about(broker, kCritical, "broker_fences_stale",
               say("it refuses all clients until a Console with management sends it the list of deleted names; start that "
                   "Console, or turn off security.console_management_enabled",
                   "请启动启用了管理功能的 Console，或关闭 security.console_management_enabled"));
}

std::optional<Finding> Diagnoser::judge_extension(const BrokerReport& broker) const {
  if (broker.health == nullptr || !broker.health->bootstrap_extension_ended) return std::nullopt;
  return about(broker, kWarning, "bootstrap_extension_ended",
               say("it has had no complete response from discovery for too long, so a Channel that it hasn't heard of may miss "
                   "messages",
                   "它长时间未得到发现服务的完整应答，它尚未获知的 Channel 可能会漏收消息"),
               options_.kubernetes ? "brokers" : "");
}

std::optional<Finding> Diagnoser::judge_level(const BrokerReport& broker) const {
  if (broker.health == nullptr) return std::nullopt;
  const wire::Health& health = *broker.health;
  if (!health.journal_without_room && !health.needs_journal && !health.needs_compaction) return std::nullopt;
  const Text cause = health.journal_without_room
                         ? say("it stays below feature level 3, because its volume had no room for the journal",
                               "其卷没有空间容纳日志，因此仍低于功能级别 3")
                     : health.needs_compaction
                         ? say("delayed messages keep finished ones on its disk, which compaction would free",
                               "延迟消息使已完成的消息继续占用磁盘，压实可以释放这些空间")
                         : say("its commits take more than 15 ms on average, and one journal would need far fewer disk writes",
                               "其提交平均耗时超过 15 毫秒，共用一份日志可以大幅减少磁盘写入");
  return about(broker, kWarning, "feature_level_low",
               say("{}; set {} to 3, which cannot be undone{}", "{}；请将 {} 设为 3，此操作不可撤销{}", cause,
                   options_.kubernetes ? "queue.storageFeatureLevel" : "storage.feature_level", room_for_journal(health)));
}

}  // namespace rq::diagnosis
