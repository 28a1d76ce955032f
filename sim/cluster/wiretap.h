// Looks at everything that a proxy writes. HTTPS clients send a header by which it recognises what is sent on their behalf.
//
//  CS3 No request of an HTTPS client, and none that the proxy makes with its credentials, leaves the proxy in clear text.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/text.h"
#include "core/io/net_filter.h"
#include "sim/cluster/stage.h"

namespace rq::sim::cluster {

class Wiretap final : public io::NetFilter {
 public:
  using Headers = std::vector<std::pair<std::string, std::string>>;
  static Headers marked(Headers headers, bool https) {
    if (https) headers.emplace_back("User-Agent", kHttpsAgent);
    return headers;
  }

  Wiretap(io::Host& inner, Stage& stage) : NetFilter(inner.net), host(in(inner)), stage_(stage) {}

  void write_some(io::Op& op, io::StreamId stream, std::span<const ConstBuf> pieces) override {
    const std::string_view head = text_of(pieces.front());
    if (head.find(std::string("\r\nUser-Agent: ") + kHttpsAgent) != std::string_view::npos) {
      const io::PeerInfo peer = info(stream);
      if (!peer.tls && !peer.address.empty())
        stage_.fail("CS3: the proxy sends this in clear text for an HTTPS client: " +
                    std::string(head.substr(0, head.find('\r'))));
    }
    NetFilter::write_some(op, stream, pieces);
  }

  io::Host host;  // for the proxy

 private:
  static constexpr const char* kHttpsAgent = "over-https";

  Stage& stage_;
};

}  // namespace rq::sim::cluster
