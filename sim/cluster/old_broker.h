// Makes one Broker look like 0.15.0 to a proxy. It garbles the names of the newer header and parameters in the proxy's requests,
// so the Broker ignores the header and refuses the parameters, as that release does.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "core/io/net_filter.h"

namespace rq::sim::cluster {

class OldBroker final : public io::NetFilter {
 public:
  // `ip` says where that Broker is now.
  OldBroker(io::Host& inner, std::function<std::string()> ip) : NetFilter(inner.net), host(in(inner)), ip_(std::move(ip)) {}

  void write_some(io::Op& op, io::StreamId stream, std::span<const ConstBuf> pieces) override;

  io::Host host;  // for the proxy

 private:
  struct Write {
    std::string request, garbled;
    ConstBuf piece{};
  };

  const std::function<std::string()> ip_;
  std::map<io::StreamId, Write> writes_;  // the latest of each stream, which may still be under way
};

}  // namespace rq::sim::cluster
