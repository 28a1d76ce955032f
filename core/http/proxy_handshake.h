// Asks a forward proxy for a tunnel to a server, with CONNECT (RFC 9110 section 9.3.6) or SOCKS5 (RFC 1928 and 1929). It has no
// ports: its owner writes output() and feeds it what arrives. The proxy resolves the server's name.
//
//  I1 The outcome does not depend on how the input is split.
//  I2 At most kAnswerBytesMax are buffered.
//  I3 HTTP and TLS servers never speak first, so bytes behind the proxy's last answer are a failure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/http/forward_proxy.h"

namespace rq::http {

class ProxyHandshake {
 public:
  static constexpr std::size_t kAnswerBytesMax = 16 * 1024;

  ProxyHandshake(const ForwardProxy& proxy, std::string_view server);  // `server` is "host:port"

  std::string take_output();  // what has to be written next; empty while the proxy owes an answer
  void feed(std::string_view input);

  bool done() const { return step_ == Step::done; }
  std::string_view failure() const { return failure_; }  // a literal; empty unless it has failed

 private:
  enum class Step : std::uint8_t { connect_answer, socks_method, socks_login, socks_reply, done, failed };

  // Each takes one whole answer from the input, or returns false and waits for more.
  bool take_connect_answer();
  bool take_socks_method();
  bool take_socks_login();
  bool take_socks_reply();
  void request_socks_tunnel();
  bool fail(std::string_view why);

  const ForwardProxy proxy_;
  const std::string server_;
  Step step_ = Step::connect_answer;
  std::string input_, output_;
  std::string_view failure_;
};

}  // namespace rq::http
