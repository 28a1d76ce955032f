// The client's side of a session: its input for the parser, the frames sent to it, heartbeats, and an orderly end.
//
//   taking -> discarding (responses are still owed) -> ending (flush, half-close, wait for the client's close) -> closed
//
//  I1 Heartbeats follow this connection's own clock, whatever happens to the Broker connections behind it.
//  I2 Input is discarded, not left unread, once no more commands are taken. A client that is blocked in a write could not
//     otherwise get to its responses, and a close with unread input would reset the connection.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/nsq/command_parser.h"
#include "core/nsq/frames.h"
#include "core/proxy/socket.h"
#include "core/proxy/tcp_context.h"

namespace rq::proxy {

class ClientConnection {
 public:
  static constexpr std::int64_t kHandshakeNs = 5 * kSecond;
  static constexpr std::int64_t kDefaultHeartbeatMs = 30'000;
  static constexpr std::int64_t kWriteNs = 60 * kSecond;  // without progress
  static constexpr std::int64_t kLingerNs = 3 * kSecond;
  static constexpr std::uint64_t kOutputBytesMax = 64 * 1024;     // of unsent responses; beyond it no command is read
  static constexpr std::uint32_t kControlBodyBytesMax = 1 << 20;  // of IDENTIFY and AUTH

  ClientConnection(TcpContext& context, Wakeup& wakeup, io::StreamId stream)
      : socket(context.host, wakeup, stream), context_(context) {}

  void receive(Instant now);
  bool has_magic() { return parser.take_prefix(magic_, nsq::kMagic.size()); }
  const std::string& magic() const { return magic_; }
  Slice head() const;  // the parser's line and size, as they were sent
  bool congested() const { return !socket.write_failed() && socket.unsent() + output_.size() > kOutputBytesMax; }

  void respond(std::string_view text) { nsq::put_frame(output_, nsq::FrameType::response, text); }
  void refuse(std::string_view text) { nsq::put_frame(output_, nsq::FrameType::error, text); }

  // As in IDENTIFY: -1 turns them off, and 0 is the default.
  void start_heartbeats(std::int64_t interval_ms, Instant now);
  std::uint32_t unanswered_heartbeats() const { return unanswered_; }
  void excuse_silence() { unanswered_ = 0; }

  void log_closing_error(std::string_view error) const;
  void stop_taking();
  bool taking() const { return state_ == State::taking; }
  void end();
  bool ending() const { return state_ == State::ending; }

  void queue_output();  // hands the frames to the socket; flush() does that too
  void flush(bool wants_input, Instant now);
  Instant next_deadline() const;

  Socket socket;
  nsq::CommandParser parser;

 private:
  enum class State : std::uint8_t { taking, discarding, ending };
  Instant write_deadline() const;

  TcpContext& context_;
  State state_ = State::taking;
  std::string magic_, output_;
  std::int64_t heartbeat_ns_ = 0;
  std::uint32_t unanswered_ = 0;
  std::uint64_t written_seen_ = 0;
  Instant heartbeat_at_ = Instant::never(), progress_at_, linger_until_ = Instant::never();
};

}  // namespace rq::proxy
