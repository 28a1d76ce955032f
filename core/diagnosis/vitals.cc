// The findings about a Broker that answers and refuses nothing, and yet is sick.
#include <algorithm>

#include "core/base/slowness.h"
#include "core/diagnosis/diagnoser.h"

namespace rq::diagnosis {

std::optional<Finding> Diagnoser::judge_stall(const BrokerReport& broker) const {
  if (broker.health == nullptr || !broker.health->vitals.stalled_seconds) return std::nullopt;
  const std::uint64_t seconds = broker.health->vitals.disk_wait_seconds;
  const Text state = seconds == 0 ? say("its disk hung a moment ago", "其磁盘刚才没有响应")
                                  : say("its disk has not responded for {}, so its producers and consumers wait",
                                        "其磁盘已有 {}没有响应，它的生产者和消费者都在等待", period(seconds));
  return about(broker, kCritical, "storage_stalled",
               say("{}; check its volume and the kernel log, because a restart does not help",
                   "{}；请检查其存储卷和内核日志，重启无济于事", state),
               "brokers");
}

// The proxy judges publishes in the same way. Brokers that are all equally slow are none of them sick. One that has been idle has
// only older samples, which say nothing about how it would do now.
std::optional<Finding> Diagnoser::judge_speed(const BrokerReport& broker) const {
  constexpr std::uint64_t kSamePeriodSeconds = 20;
  const auto sync_us = [](const BrokerReport& one) {
    return one.health == nullptr
               ? 0
               : static_cast<std::int64_t>(std::min<std::uint64_t>(one.health->vitals.recent_sync_us, INT32_MAX));
  };
  if (sync_us(broker) == 0 || stalled_.contains(broker.name)) return std::nullopt;
  std::int64_t fastest_us = sync_us(broker);
  for (const BrokerReport& other : brokers_) {
    if (sync_us(other) > 0 &&
        other.health->vitals.sync_age_seconds <= broker.health->vitals.sync_age_seconds + kSamePeriodSeconds)
      fastest_us = std::min(fastest_us, sync_us(other));
  }
  if (sync_us(broker) * kMicrosecond <= slowness::threshold_ns(fastest_us * kMicrosecond)) return std::nullopt;
  return about(broker, kWarning, "broker_slow",
               say("its disk takes {} ms for a sync, and the fastest other one {} ms; check the limits and burst credits of "
                   "its volume",
                   "其磁盘同步一次需要 {} 毫秒，而最快的其他 Broker 为 {} 毫秒；请检查其存储卷的限额和突发额度",
                   sync_us(broker) / 1'000, std::max<std::int64_t>(1, fastest_us / 1'000)),
               "brokers");
}

std::optional<Finding> Diagnoser::judge_loop(const BrokerReport& broker) const {
  if (broker.health == nullptr || broker.health->vitals.advised_io_threads == 0) return std::nullopt;
  const wire::Vitals& vitals = broker.health->vitals;
  return about(broker, kWarning, "loop_saturated",
               say("its event loop is busy for {}% of the time, which delays all of its clients; set network.io_threads = {} and "
                   "restart it, so that other cores take over its sockets",
                   "其事件循环有 {}% 的时间处于繁忙状态，所有客户端都会因此变慢；请设置 network.io_threads = {} 并重启，"
                   "让其他核心接管套接字",
                   vitals.loop_busy_percent, vitals.advised_io_threads),
               "brokers");
}

std::optional<Finding> Diagnoser::judge_return(const BrokerReport& broker) const {
  if (broker.health == nullptr || !broker.health->vitals.returned_empty) return std::nullopt;
  return about(broker, kCritical, "broker_returned_empty",
               say("it has started again without its data, so any messages that it held are missing; unless you have replaced "
                   "its volume, check the mount",
                   "它重新启动后没有了原来的数据，之前保存的消息都不见了；除非更换过其存储卷，否则请检查挂载"),
               "brokers");
}

std::optional<Finding> Diagnoser::judge_timestamps(const BrokerReport& broker) const {
  if (broker.health == nullptr || broker.health->vitals.topics_ahead == 0) return std::nullopt;
  const wire::Vitals& vitals = broker.health->vitals;
  return about(broker, kWarning, "timestamps_ahead",
               say("the timestamps of {0}, such as {1}, are up to {2} ahead of its clock; until then those messages do not age, "
                   "expire or leave the disk, so check the clock and watch the free space",
                   "{0}（例如 {1}）的时间戳比其时钟最多超前 {2}；在此之前这些消息不会变旧、过期或从磁盘删除，"
                   "请检查时钟并留意可用空间",
                   counted(vitals.topics_ahead, "Topic", "个 Topic"), vitals.ahead_topic, period(vitals.ahead_seconds)),
               "brokers");
}

}  // namespace rq::diagnosis
