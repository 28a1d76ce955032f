// The program rustqueue-proxy: producers that know one address reach whichever Broker takes publishes.
//
//  I1 After SIGTERM it reports unready, but accepts connections until Kubernetes has had time to remove its endpoint.
//  I2 Existing connections may continue for the grace period. Shortly before its end, TCP sessions stop taking
//     commands, so that every publish they forwarded is answered before they close.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/http/url.h"
#include "core/io/program.h"
#include "core/proxy/brokers/inventory.h"
#include "core/proxy/checks.h"
#include "core/proxy/dialer.h"
#include "core/proxy/forwarder.h"
#include "core/proxy/session.h"
#include "core/proxy/shutdown.h"
#include "core/proxy/sources.h"
#include "core/proxy/tcp_port.h"

namespace rq::proxy {

struct Options {
  std::vector<http::Url> discoveries;
  std::string tcp_address = ":4150", http_address = ":4151";
  std::string https_address;  // empty: none
  TcpLimits tcp;
  ForwardLimits forwards;
  std::int64_t grace_ns = 30 * kSecond;
  std::int64_t linger_ns = 0;  // the first part of the grace, in which it is unready but still accepts connections
};

class Proxy final : public io::Program {
 public:
  Proxy(io::Host& host, Options options);
  ~Proxy() override { dialer_.abandon(); }

  void start(Now now) override;
  void request_stop() override { shutdown_.request(); }
  const io::End* ended() const override { return ended_ ? &*ended_ : nullptr; }
  void expire(Now now) override;
  void settle(Now now) override;
  Instant next_deadline() const override;

  const Inventory& inventory() const { return inventory_; }
  const Balancer& balancer() const { return balancer_; }
  const TcpPort<Session>& tcp() const { return tcp_; }
  std::uint64_t retry_budget_used() const { return retry_budget_.used(); }
  const Forwarder& forwarder() const { return forwarder_; }
  wire::ProxyStatus status(Instant now) const;

 private:
  void take_lists(Now now);
  http::Response own_response(const http::Target& target, Instant now) const;
  std::string metrics_text(Instant now) const;
  void take_step(Shutdown::Step step);
  void note_listeners();
  void look_after_end();

  io::Host& host_;
  const Options options_;
  Inventory inventory_;
  Sources sources_;
  AddressBook addresses_;
  Dialer dialer_;
  io::Host dialing_host_;  // for everything that connects to Brokers
  Balancer balancer_;
  Checks checks_;
  ByteBudget retry_budget_;
  TcpPort<Session> tcp_;
  Forwarder forwarder_;
  Shutdown shutdown_;
  Instant started_at_;
  bool serving_ = false;
  std::optional<io::End> ended_;
};

}  // namespace rq::proxy
