// What the workers that pull through the proxies have seen together.
//
//  PU1 (timing) No message waits beside an idle receive, while its Broker, that proxy and the way between them are healthy.
//  PU2 A finish that got its 200 is final: no receive that is sent afterwards gets that message.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/cluster/stage.h"

namespace rq::sim::cluster {

class PullRecord {
 public:
  static constexpr std::int64_t kWakeNs = 1'500 * kMillisecond;
  static constexpr std::int64_t kWakeBesideTroubleNs = 10 * kSecond;  // A receive may first be sent to Brokers that hang.
  // A watch on a silent Broker takes 25 s to fail, and then the Broker rests.
  static constexpr std::int64_t kRecoveryNs = 30 * kSecond;

  explicit PullRecord(Stage& stage) : stage_(stage) {}

  void waited(std::uint64_t proxy, Instant from, Instant until);  // A receive has ended with 200 or 204.
  void received(const std::string& channel, const std::string& id, const std::string& body, bool first_attempt, Instant asked_at);
  void finished(const std::string& id) { finished_at_.emplace(id, stage_.world.now()); }

 private:
  struct Wait {
    std::uint64_t proxy;
    Instant from, until;
  };
  void judge_wait(std::uint64_t broker, Instant acknowledged_at);

  Stage& stage_;
  std::vector<Wait> long_waits_;
  std::map<std::string, Instant> finished_at_;  // by id
};

}  // namespace rq::sim::cluster
