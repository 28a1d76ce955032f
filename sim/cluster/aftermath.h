// The time after a seed's random faults. One more fault begins, and nobody repairs it while the producers publish. So the cluster
// has to work around it, and cannot wait for it to pass.
#pragma once

#include <cstdint>

#include "sim/cluster/members.h"

namespace rq::sim::cluster {

enum class Lasting : std::uint8_t {
  none,
  broker_dead,
  broker_frozen,
  disk_hangs,
  proxies_lose_a_broker,
  discoveries_dead,
  discoveries_lose_all_brokers,  // one after another, and then the last one dies
  discoveries_disagree,          // One of them reaches only the Broker that the proxies have lost.
  volumes_throttled,             // all alike, and one publish is large
};

inline constexpr std::int64_t kAftermathNs = 50 * kSecond;

void begin_aftermath(Stage& stage, Members& members);

}  // namespace rq::sim::cluster
