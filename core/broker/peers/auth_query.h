// One question to the auth servers over HTTP, in nsqd's words: the addresses in cyclic order from a random one until one gives
// a definite answer.
//
//  I1 Each address has its own limits: min(auth_timeout_ms, 2 s) to connect, auth_timeout_ms in all. An answer is at most
//     auth_response_bytes. Redirects are failures.
//  I2 It lives until no Op of it is in flight; over() says when.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/broker/peers/auth_grants.h"
#include "core/config/config.h"
#include "core/http/client.h"
#include "core/http/url.h"

namespace rq::broker {

struct AuthQuestion {
  std::string remote_ip;  // without port
  bool tls = false;
  std::string common_name;  // of the client's certificate
  std::string secret;
};

enum class AuthVerdict : std::uint8_t {
  granted,
  denied,      // a server said no: 401, 403, or nothing granted
  failed,      // no server could say
  overloaded,  // memory is short; an AuthQuery never says this
};

// The query string: the parameters that nsqd sends, in its order, and then the secret again as `auth_secret`, the name that auth
// servers of existing RustQueue installations read.
std::string auth_parameters(const AuthQuestion& question);

class AuthQuery {
 public:
  AuthQuery(io::Host& host, const Config& config, AuthQuestion question);

  void settle(Now now);  // starts what can be started
  void expire(Now now) { client_.expire(now); }
  Instant next_deadline() const { return client_.next_deadline(); }

  bool over() const { return over_ && client_.at_rest(); }
  AuthVerdict verdict() const { return verdict_; }
  const AuthGrants::Ref& grants() const { return grants_; }
  const AuthQuestion& question() const { return question_; }

 private:
  void next_address(Now now);
  void on_response(int status, std::string_view body);
  void on_failure(std::string_view why);  // of this address

  io::Host& host_;
  http::Client client_;
  const Config& config_;
  AuthQuestion question_;
  std::size_t first_ = 0, tried_ = 0;  // addresses
  std::string address_;                // of the latest request
  bool over_ = false;
  AuthVerdict verdict_ = AuthVerdict::failed;
  AuthGrants::Ref grants_;
};

}  // namespace rq::broker
