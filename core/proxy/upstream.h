// One connection to a Broker: it connects, sends IDENTIFY, answers heartbeats and collects the other frames.
//
//   connecting -> identifying -> ready, and from each of them -> ended
//
//  I1 It holds its Broker's lease until close().
//  I2 Frames that arrived before the end stay in `replies`.
#pragma once

#include <string>
#include <vector>

#include "core/nsq/frame_reader.h"
#include "core/proxy/socket.h"
#include "core/proxy/tcp_context.h"

namespace rq::proxy {

struct Handshake {
  Slice bytes;  // the magic and an IDENTIFY; empty: the connection is ready at once, and its owner reads it
  std::int64_t reply_ns = 0;
  bool heartbeats = false;  // the IDENTIFY leaves them on
};

class Upstream {
 public:
  static constexpr std::int64_t kConnectNs = 2 * kSecond;
  static constexpr std::uint32_t kFrameBytesMax = 64 * 1024;

  struct Reply {
    bool error = false;
    std::string text;
  };

  Upstream(TcpContext& context, Wakeup& wakeup, wire::Producer broker, Handshake handshake, Instant now);

  void receive(Instant now);
  void flush();
  Instant next_deadline() const { return state_ == State::identifying ? reply_by_ : Instant::never(); }
  void close();

  const wire::Producer& broker() const { return broker_; }
  bool ready() const { return state_ == State::ready; }
  bool ended() const { return state_ == State::ended; }
  const std::string& cause() const { return cause_; }  // of the end
  bool garbled() const { return garbled_; }            // it ended because the Broker broke the protocol
  const Reply& greeting() const { return greeting_; }  // the reply to IDENTIFY; without text if there was none
  bool mid_frame() const { return frames_.mid_frame(); }

  Socket socket;
  std::vector<Reply> replies;  // the owner takes them
  bool mid_command = false;    // set by the owner: a NOP would end up inside a body

 private:
  enum class State : std::uint8_t { connecting, identifying, ready, ended };
  void on_frame(const nsq::Frame& frame, Instant now);
  void become_ready(Instant now);
  void time_out(const char* cause, Instant now);
  void end(std::string cause, Instant now);

  TcpContext& context_;
  const wire::Producer broker_;
  const Handshake handshake_;
  const Instant began_;
  State state_ = State::connecting;
  Instant reply_by_;
  nsq::FrameReader frames_{kFrameBytesMax};
  Reply greeting_;
  std::string cause_;
  bool garbled_ = false;
};

}  // namespace rq::proxy
