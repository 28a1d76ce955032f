// Kodo's processes: a publisher that its owner restarts as the manual says, one that is never restarted and loses one refresh,
// and the monitor. The seed's ordinary consumers stand for Kodo's.
//
//  JK6 Once the Service has selected Kodo mode for the grace period, no publish goes directly to a Broker, provided that at most
//     one refresh of the publisher has failed meanwhile.
#pragma once

#include <deque>
#include <optional>

#include "sim/cluster/stage.h"
#include "sim/operator/kodo_publisher.h"
#include "sim/operator/traffic.h"

namespace rq::sim::ops {

class KodoWorkload {
 public:
  explicit KodoWorkload(Site& site);

  void start();
  void restart_publisher();
  void burst();
  void stop();
  bool stopped() const;  // no publish is under way, and no process is left
  void look();           // every few seconds

 private:
  struct Publisher {
    Actor<KodoPublisher> actor;
    bool stopping = false, ended = false;
    std::uint64_t failures_at_switch = 0;  // of refreshes
  };
  void add_publisher();
  void on_route(bool kodo);

  Site& site_;
  SimDisk& disk_;
  const cluster::Plan monitor_plan_{};
  cluster::Stage monitor_stage_;
  Process* monitor_ = nullptr;
  std::deque<Publisher> publishers_;  // the first is never restarted
  std::optional<Instant> switched_;   // when the Service began to select Kodo mode
};

}  // namespace rq::sim::ops
