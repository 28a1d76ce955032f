// The start of a connection, after the magic: IDENTIFY, then TLS and AUTH as far as the credentials ask for them.
//
//  I1 With a CA, a server that does not offer TLS is a failure. The secret then never travels in clear text.
#pragma once

#include <string>
#include <string_view>

#include "bench/load/link.h"
#include "bench/load/options.h"
#include "core/nsq/frame_reader.h"

namespace rq::load {

class Greeting {
 public:
  Greeting(std::string_view address, const Credentials& credentials);

  // `identity`: the members of IDENTIFY that describe the client. Each connection of the owner begins anew.
  void begin(Link& link, std::string_view identity);
  // Takes every frame until done() or error(). A TLS handshake must end by `deadline`.
  void on_frame(const nsq::Frame& frame, Link& link, Instant deadline);

  bool begun() const { return state_ != State::idle; }
  bool done() const { return state_ == State::done; }
  const std::string& error() const { return error_; }  // about the server, such as "it does not offer TLS"

 private:
  enum class State : std::uint8_t { idle, identify, tls, auth, done };  // Those in the middle wait for that reply.
  void on_reply(std::string_view reply, Link& link, Instant deadline);

  const std::string secret_;
  const io::TlsClientOptions tls_;  // without roots: no TLS
  State state_ = State::idle;
  bool auth_required_ = false;
  std::string error_;
};

}  // namespace rq::load
