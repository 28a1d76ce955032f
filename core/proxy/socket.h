// One TCP connection of a session, with a queue of bytes to write. Completions only record their result and wake the session.
//
//  I1 At most one received slice waits for take(). The next read is submitted only after that.
//  I2 A failed write does not end the input: the peer's last frames can still be read.
//  I3 offered() is an upper bound of what the peer can ever receive once close() was called.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "core/io/ports.h"

namespace rq::proxy {

// Puts a session on the list of those that have to run in this turn.
class Wakeup {
 public:
  Wakeup(std::vector<std::uint32_t>& due, std::uint32_t slot) : due_(due), slot_(slot) {}
  void set() {
    if (!std::exchange(set_, true)) due_.push_back(slot_);
  }
  void reset() { set_ = false; }

 private:
  std::vector<std::uint32_t>& due_;
  const std::uint32_t slot_;
  bool set_ = false;
};

class Socket {
 public:
  // Limits how far offered() can be ahead of written().
  static constexpr std::size_t kWriteBytesMax = 1024 * 1024;

  // Without `stream`, call connect().
  Socket(io::Host& host, Wakeup& wakeup, io::StreamId stream = io::StreamId::none);

  void connect(std::string_view address, Instant deadline);
  // TLS begins on a quiet() socket. A failed handshake ends the input.
  void serve_tls(const std::vector<Slice>& received, Instant deadline);
  void open_tls(const std::string& server_name, Instant deadline);
  bool quiet() const { return !reading() && unsent() == 0; }
  bool has_tls() const { return tls_; }
  bool connecting() const { return connect_.in_flight; }  // or in the handshake of TLS
  io::StreamId stream() const { return stream_; }

  // --- input
  void read(ChunkPool& chunks);  // does nothing while a read is running or the input has ended
  Slice take() { return std::move(received_); }
  bool reading() const { return read_.in_flight; }
  bool input_ended() const { return static_cast<bool>(input_end_); }
  const io::Error& input_end() const { return input_end_; }  // eof, or why the connect or a read failed
  bool broken() const { return input_ended() && input_end_.code != io::Errc::eof; }

  // --- output; the three counters are offsets in the stream
  void send(Slice bytes);
  void end_output() { end_wanted_ = true; }  // a half-close, after everything that was sent
  void flush();
  std::uint64_t queued() const { return queued_; }
  std::uint64_t offered() const { return offered_; }  // written, or part of the running write
  std::uint64_t written() const { return written_; }
  std::uint64_t unsent() const { return queued_ - written_; }
  bool write_failed() const { return write_failed_; }

  void close();
  bool closed() const { return closed_; }
  bool can_be_destroyed() const { return closed_ && !connect_.in_flight && !read_.in_flight && !write_.in_flight; }

 private:
  void on_connect(io::Op& op);
  void on_read(io::ReadOp& op);
  void on_write(io::Op& op);

  io::Host& host_;
  Wakeup& wakeup_;
  io::StreamId stream_;
  io::Op connect_, write_;
  io::ReadOp read_;
  Slice received_;
  std::vector<Slice> output_;
  std::uint64_t queued_ = 0, offered_ = 0, written_ = 0;
  io::Error input_end_;
  bool write_failed_ = false, end_wanted_ = false, output_ended_ = false, closed_ = false, tls_ = false;
};

}  // namespace rq::proxy
