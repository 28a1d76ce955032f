// Warns of lookups that carry a credential. Discovery needs none and has no TLS, so a secret has crossed the network in clear
// text.
#pragma once

#include <string>

#include "core/http/server.h"

namespace rq::discovery {

class SecretWatch {
 public:
  static constexpr std::int64_t kPauseNs = 60 * kSecond;  // Consumers repeat their lookups for ever.

  void inspect(io::Host& host, const http::Server& server, http::ExchangeId id) {
    const http::Request& request = server.request(id);
    if (!request.target.starts_with("/lookup") || request.header("Authorization").empty() || host.clock.now() < warn_at_) return;
    warn_at_ = host.clock.now() + kPauseNs;
    host.log.log(
        io::Level::warn, "secret_in_lookup",
        "peer=" + server.peer(id) + R"( reason="it was sent in clear text; in go-nsq, set LookupdAuthorization to false")");
  }

 private:
  Instant warn_at_{};
};

}  // namespace rq::discovery
