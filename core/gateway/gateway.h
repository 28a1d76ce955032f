// The program rustqueue-proxy in its Gateway mode: a stable address for Kodo's producers, and Kodo's view of the statistics.
//
//  I1 Publishes and statistics share one byte budget.
//  I2 At shutdown, sessions finish as soon as the listeners close. Kodo fails over, so waiting longer would gain nothing.
#pragma once

#include <optional>
#include <string>

#include "core/gateway/http_ports.h"
#include "core/gateway/session.h"
#include "core/proxy/proxy.h"

namespace rq::gateway {

// The standard proxy's defaults, with the Gateway's limits.
proxy::Options default_options();

class Gateway final : public io::Program {
 public:
  Gateway(io::Host& host, proxy::Options options);

  void start(Now now) override;
  void request_stop() override { shutdown_.request(); }
  const io::End* ended() const override { return ended_ ? &*ended_ : nullptr; }
  void expire(Now now) override;
  void settle(Now now) override;
  Instant next_deadline() const override;

  const proxy::Inventory& inventory() const { return inventory_; }
  const proxy::TcpPort<Session>& tcp() const { return tcp_; }
  std::uint64_t budget_used() const { return budget_.used(); }

 private:
  std::string metrics_text() const;
  void take_step(proxy::Shutdown::Step step);
  void look_after_end();

  io::Host& host_;
  const proxy::Options options_;
  proxy::Inventory inventory_;
  proxy::Sources sources_;
  ByteBudget budget_;
  proxy::Balancer balancer_;  // It ejects no Broker, because Kodo depends on the Gateway's own list and timeouts.
  proxy::TcpPort<Session> tcp_;
  HttpPorts http_;
  proxy::Shutdown shutdown_;
  bool serving_ = false;
  std::optional<io::End> ended_;
};

}  // namespace rq::gateway
