// Watches of other proxies, which take all or nearly all of the first Broker's room for requests that wait. The proxies of the
// seed then have to poll that Broker.
#pragma once

#include <memory>
#include <vector>

#include "sim/cluster/stage.h"
#include "sim/kit/link.h"

namespace rq::sim::cluster {

class Crowd final : public io::Shard {
 public:
  static constexpr std::int64_t kWatchesMax = 48;  // half of that Broker's limits.max_connections

  Crowd(Stage& stage, io::Host& host) : host_(host), watches_(static_cast<std::size_t>(stage.plan.crowd)) {}

  void expire(Now) override {}
  void settle(Now now) override;
  Instant next_deadline() const override;

 private:
  struct Watch {
    std::unique_ptr<Link> link;
    Instant opens_at{};
  };

  io::Host& host_;
  std::vector<Watch> watches_;
};

}  // namespace rq::sim::cluster
