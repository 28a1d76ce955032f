#include "core/proxy/client_connection.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "core/nsq/error_log.h"

namespace rq::proxy {

void ClientConnection::receive(Instant now) {
  if (std::exchange(written_seen_, socket.written()) != socket.written() || socket.unsent() == 0) progress_at_ = now;
  Slice data = socket.take();
  if (data.empty() || !taking()) return;
  unanswered_ = 0;
  // A publish keeps its slices until it is answered, and a few bytes must not pin a whole receive chunk for that long.
  parser.push(data.size() < data.pinned_bytes() / 2 ? Slice::copy_of(data.bytes()) : std::move(data));
}

Slice ClientConnection::head() const {
  const std::string_view line = parser.line();
  const auto size = static_cast<std::uint32_t>(line.size() + 5);
  Chunk* chunk = new_chunk(size);
  std::memcpy(chunk->data(), line.data(), line.size());
  chunk->data()[line.size()] = std::byte{'\n'};
  store32(chunk->data() + line.size() + 1, static_cast<std::uint32_t>(parser.size()));
  return {chunk, chunk->data(), size};
}

void ClientConnection::start_heartbeats(std::int64_t interval_ms, Instant now) {
  heartbeat_ns_ = (interval_ms == 0 ? kDefaultHeartbeatMs : std::clamp<std::int64_t>(interval_ms, 1, INT32_MAX)) * kMillisecond;
  heartbeat_at_ = interval_ms < 0 ? Instant::never() : now + heartbeat_ns_;
}

void ClientConnection::log_closing_error(std::string_view error) const {
  nsq::log_closing_error(context_.host, context_.host.net.info(socket.stream()).address, error);
}

void ClientConnection::stop_taking() {
  if (taking()) state_ = State::discarding;
  parser.clear();
}

void ClientConnection::end() {
  stop_taking();
  state_ = State::ending;
  heartbeat_at_ = Instant::never();
}

void ClientConnection::queue_output() {
  if (output_.empty()) return;
  socket.send(Slice::copy_of(bytes_of(output_)));
  output_.clear();
}

void ClientConnection::flush(bool wants_input, Instant now) {
  if (socket.closed()) return;
  if (now >= heartbeat_at_) {
    heartbeat_at_ = now + heartbeat_ns_;
    ++unanswered_;
    respond(nsq::kHeartbeat);
  }
  queue_output();
  if (ending() && (socket.unsent() == 0 || socket.write_failed())) {
    linger_until_ = std::min(linger_until_, now + kLingerNs);
    if (socket.input_ended() || now >= linger_until_) return socket.close();
    socket.end_output();
  }
  if (now >= write_deadline()) return socket.close();
  socket.flush();
  if (!taking() || (wants_input && !parser.has_input())) socket.read(context_.chunks);
}

Instant ClientConnection::write_deadline() const {
  return socket.unsent() == 0 || socket.write_failed() ? Instant::never() : progress_at_ + kWriteNs;
}

Instant ClientConnection::next_deadline() const {
  return socket.closed() ? Instant::never() : std::min({heartbeat_at_, linger_until_, write_deadline()});
}

}  // namespace rq::proxy
