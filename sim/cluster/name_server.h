// A process's way to its name server, which can fall silent. Every call with a host name then waits for its deadline.
#pragma once

#include "core/base/host_port.h"
#include "core/io/net_filter.h"

namespace rq::sim::cluster {

class NameServer final : public io::NetFilter {
 public:
  NameServer(io::Host& inner, const bool& silent) : NetFilter(inner.net), host(in(inner)), silent_(silent) {}

  void connect(io::Op& op, std::string_view address, Instant deadline) override {
    NetFilter::connect(op, waits(address) ? kNowhere : address, deadline);
  }
  void look_up(io::Op& op, std::string_view address, Instant deadline, std::vector<std::string>& out) override {
    waits(address) ? NetFilter::connect(op, kNowhere, deadline) : NetFilter::look_up(op, address, deadline, out);
  }

  io::Host host;  // for the process

 private:
  static constexpr std::string_view kNowhere = "192.0.2.1:53";  // No simulated process has this address.
  bool waits(std::string_view address) const { return silent_ && !is_ipv4(host_of(address)); }

  const bool& silent_;
};

}  // namespace rq::sim::cluster
