// A model of a pynsq Writer whose application pipelines publishes, and publishes again from the callback of a failed one. It
// connects to a proxy or straight to a Broker, with pynsq's user agent or with one of its own.
//
//  I1 An error frame fails every pending publish. The connection stays open until the peer closes it.
//  I2 A response goes to the oldest pending publish, whichever one it was sent for. An OK for another one is a finding.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "sim/cluster/steady_producer.h"
#include "sim/kit/nsq_wire.h"

namespace rq::sim::cluster {

class PyProducer final : public Workload {
 public:
  PyProducer(Stage& stage, io::Host& host, std::uint32_t number);

  void expire(Now) override {}
  void settle(Now now) override;
  Instant next_deadline() const override;
  bool idle() const override { return pending_.empty(); }

 private:
  struct Pending {
    std::uint64_t number = 0;  // among the publishes of its connection
    std::vector<std::string> bodies;
  };
  void connect(Instant now);
  void on_frame(const Frame& frame);
  void publish(Bursts::Publish publish);

  Stage& stage_;
  io::Host& host_;
  const std::string name_;
  Random random_;
  Bursts bursts_;
  std::unique_ptr<Link> link_;
  Login login_;
  std::deque<Pending> pending_;
  std::uint64_t sent_ = 0, answered_ = 0;  // on this connection
  bool identified_ = false, republished_ = false;
  Instant connect_at_{}, read_by_{};
};

}  // namespace rq::sim::cluster
