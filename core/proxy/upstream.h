// One connection to a Broker: it connects, repeats its client's handshake, answers heartbeats and collects the other frames.
//
//   connecting -> identifying -> (securing) -> (authenticating) -> ready, and from each of them -> ended
//
//  I1 It holds its Broker's lease until close().
//  I2 Frames that arrived before the end stay in `replies`.
//  I3 The secret goes only to a Broker that requires AUTH and agrees to be followed. If the client has TLS, neither the secret
//     nor a publish is sent without it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/nsq/frame_reader.h"
#include "core/nsq/rejections.h"
#include "core/proxy/socket.h"
#include "core/proxy/tcp_context.h"

namespace rq::proxy {

struct Handshake {
  Slice bytes;  // the magic and an IDENTIFY; empty: the connection is ready at once, and its owner reads it
  std::int64_t reply_ns = 0;
  bool heartbeats = false;  // the IDENTIFY leaves them on
  bool tls = false;
  std::optional<bool> auth_required{};  // as the client was told, which every Broker has to match
  Slice auth{};                         // the client's AUTH with its secret
  std::int64_t auth_ns = 0;
};

class Upstream {
 public:
  static constexpr std::int64_t kConnectNs = 2 * kSecond, kTlsNs = 5 * kSecond;
  static constexpr std::uint32_t kFrameBytesMax = 64 * 1024;

  struct Reply {
    bool error = false;
    std::string text;
    nsq::Subcode subcode = nsq::Subcode::none;  // of an error that answers a publish
    std::uint16_t home = 0;                     // likewise
  };

  enum class End : std::uint8_t {
    failed,       // Only this counts against the Broker.
    mismatch,     // It differs from the client's first Broker in TLS or AUTH, or does not agree to be followed.
    denied,       // It does not accept the secret.
    auth_failed,  // It could not check the secret.
  };

  Upstream(TcpContext& context, Wakeup& wakeup, wire::Producer broker, Handshake handshake, Instant now);

  void authenticate(const Handshake& handshake, Instant now);  // on a connection that is ready and idle
  void receive(Instant now);
  void flush();
  Instant next_deadline() const { return state_ < State::ready ? reply_by_ : Instant::never(); }
  void close();

  const wire::Producer& broker() const { return broker_; }
  bool ready() const { return state_ == State::ready; }
  bool ended() const { return state_ == State::ended; }
  const std::string& cause() const { return cause_; }  // of the end
  std::string refusal() const;                         // that cause, as the reason why a client is turned away
  End how() const { return how_; }
  bool garbled() const { return garbled_; }            // it ended because the Broker broke the protocol
  const Reply& greeting() const { return greeting_; }  // the reply to IDENTIFY; without text if there was none
  const Reply& auth_reply() const { return auth_reply_; }
  bool followed() const { return followed_; }            // The Broker has agreed to that.
  bool auth_required() const { return auth_required_; }  // by its greeting
  bool mid_frame() const { return frames_.mid_frame(); }

  Socket socket;
  std::vector<Reply> replies;  // the owner takes them
  bool mid_command = false;    // set by the owner: a NOP would end up inside a body

 private:
  enum class State : std::uint8_t { connecting, identifying, securing, authenticating, ready, ended };
  void on_frame(const nsq::Frame& frame, Instant now);
  void on_greeting(Instant now);
  void on_auth_reply(Instant now);
  void send_auth(Instant now);
  void become_ready(Instant now);
  void time_out(const char* cause, Instant now);
  void end(std::string cause, Instant now, End how = End::failed);

  TcpContext& context_;
  const wire::Producer broker_;
  Handshake handshake_;
  Instant began_;
  State state_ = State::connecting;
  Instant reply_by_ = Instant::never();
  nsq::FrameReader frames_{kFrameBytesMax};
  Reply greeting_, auth_reply_;
  std::string cause_;
  End how_ = End::failed;
  bool garbled_ = false, followed_ = false, auth_required_ = false;
  std::optional<TlsHandshakes::Running> tls_dial_;  // from the connect to the end of the TLS handshake
};

}  // namespace rq::proxy
