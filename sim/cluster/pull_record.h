// What the workers that pull through the proxies have seen together.
//
//  PU1 (timing) No message waits beside an idle receive, while its Broker, that proxy and the way between them are healthy. Where
//      the proxy has to poll, one round of that is added.
//  PU2 A finish that got its 200 is final: no receive that is sent afterwards gets that message.
//  PU6 (timing) With healthy, watched Brokers and hops under 2 ms, no 204 overlooks a message published before its receive.
//  PU7 (timing) While all Brokers are healthy, no receive gets 503, also if they have no room for another watch.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/cluster/stage.h"

namespace rq::sim::cluster {

std::uint64_t broker_of_id(const std::string& message_id);

class PullRecord {
 public:
  static constexpr std::int64_t kWakeNs = 1'500 * kMillisecond, kPollRoundNs = kSecond;
  static constexpr std::int64_t kWakeBesideTroubleNs = 10 * kSecond;  // A receive may first be sent to Brokers that hang.
  // A watch on a silent Broker takes 25 s to fail, and then the Broker rests.
  static constexpr std::int64_t kRecoveryNs = 30 * kSecond;

  explicit PullRecord(Stage& stage) : stage_(stage) {}

  // --- the ends of a receive
  void waited(std::uint64_t proxy, Instant from, bool got_nothing);  // 200 or 204
  void turned_down(std::uint64_t proxy, Instant from);               // 503
  void gave_up() { gave_up_at_ = stage_.world.now(); }               // Anything but 200 or 204.

  void received(const std::string& channel, const std::string& id, const std::string& body, bool first_attempt, Instant asked_at);
  void finished(const std::string& id) { finished_at_.emplace(id, stage_.world.now()); }

 private:
  struct Wait {
    std::uint64_t proxy;
    Instant from, until;
  };
  bool reaches_all(std::uint64_t proxy, Instant since) const;
  void judge_wait(std::uint64_t broker, Instant acknowledged_at, Instant asked_at);
  void judge_empty_receive(Instant acknowledged_at, Instant asked_at);

  Stage& stage_;
  std::vector<Wait> long_waits_, empty_receives_;
  Instant gave_up_at_{};
  std::map<std::string, Instant> finished_at_;  // by id
};

}  // namespace rq::sim::cluster
