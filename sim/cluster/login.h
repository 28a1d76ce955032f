// What a client does between its IDENTIFY and its first command: it reads the reply, and goes through TLS and AUTH.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "sim/kit/link.h"

namespace rq::sim::cluster {

struct Credentials {
  bool tls = false;
  // Each Login keeps its secret, so the use count tells when all clients have changed to a new one.
  std::shared_ptr<const std::string> secret{};
  std::string token{};
  bool void_by_now = false;  // They must open nothing.

  bool any() const { return tls || secret != nullptr; }
  std::string identify() const;  // for a client that has no other wishes
};

class Login {
 public:
  Login() = default;  // It is done, for a client that sends no IDENTIFY.
  explicit Login(const Credentials& credentials) : step_(Step::identify), tls_(credentials.tls), secret_(credentials.secret) {}

  bool run(Link& link, Instant now);  // True once it is done. An error closes the link.
  bool done() const { return step_ == Step::done; }
  bool is_outdated(const Credentials& credentials) const { return secret_ != nullptr && secret_ != credentials.secret; }
  const std::string& error() const { return error_; }

 private:
  enum class Step : std::uint8_t { identify, handshake, tls, auth, done };
  Step step_ = Step::done;
  bool tls_ = false;
  std::shared_ptr<const std::string> secret_;
  std::string error_;
};

}  // namespace rq::sim::cluster
