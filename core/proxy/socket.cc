#include "core/proxy/socket.h"

#include <algorithm>
#include <boost/container/static_vector.hpp>

namespace rq::proxy {

Socket::Socket(io::Host& host, Wakeup& wakeup, io::StreamId stream) : host_(host), wakeup_(wakeup), stream_(stream) {
  io::bind<&Socket::on_connect>(connect_, this);
  io::bind<&Socket::on_read>(read_, this);
  io::bind<&Socket::on_write>(write_, this);
}

void Socket::connect(std::string_view address, Instant deadline) { host_.net.connect(connect_, address, deadline); }

void Socket::serve_tls(const std::vector<Slice>& received, Instant deadline) {
  std::vector<ConstBuf> leftover;
  leftover.reserve(received.size());
  for (const Slice& slice : received) leftover.push_back(slice.bytes());
  tls_ = true;
  host_.net.start_tls(connect_, stream_, leftover, io::ClientCertificate::as_configured, deadline);
}

void Socket::open_tls(const std::string& server_name, Instant deadline) {
  tls_ = true;
  host_.net.start_tls_client(connect_, stream_, {.server_name = server_name}, deadline);
}

void Socket::on_connect(io::Op& op) {
  wakeup_.set();
  if (op.error) {
    input_end_ = op.error;
    return;
  }
  if (tls_) return;
  stream_ = op.stream();
  if (closed_) host_.net.close(stream_);
}

void Socket::read(ChunkPool& chunks) {
  if (closed_ || connecting() || read_.in_flight || input_ended() || !received_.empty()) return;
  host_.net.read_some(read_, stream_, chunks);
}

void Socket::on_read(io::ReadOp& op) {
  wakeup_.set();
  Slice data = std::move(op.data);
  if (op.error) input_end_ = op.error;
  if (!closed_) received_ = std::move(data);
}

void Socket::send(Slice bytes) {
  queued_ += bytes.size();
  if (!bytes.empty() && !write_failed_ && !closed_) output_.push_back(std::move(bytes));
}

void Socket::flush() {
  if (closed_ || connecting() || write_failed_ || write_.in_flight) return;
  if (output_.empty()) {
    if (end_wanted_ && !std::exchange(output_ended_, true)) host_.net.shutdown_write(stream_);
    return;
  }
  boost::container::static_vector<ConstBuf, 256> pieces;
  std::size_t room = kWriteBytesMax;
  for (const Slice& slice : output_) {
    if (room == 0 || pieces.size() == pieces.capacity()) break;
    pieces.push_back(slice.bytes().first(std::min<std::size_t>(room, slice.size())));
    room -= pieces.back().size();
  }
  offered_ = written_ + (kWriteBytesMax - room);
  host_.net.write_some(write_, stream_, {pieces.data(), pieces.size()});
}

void Socket::on_write(io::Op& op) {
  wakeup_.set();
  if (closed_) return output_.clear();
  if (op.error) {
    write_failed_ = true;
    if (!tls_) offered_ = written_;  // With TLS, the first records of a failed write may have left.
    return output_.clear();
  }
  offered_ = written_ += op.value;
  auto left = static_cast<std::uint32_t>(op.value);
  auto first = output_.begin();
  for (; left > 0 && left >= first->size(); ++first) left -= first->size();
  if (left > 0) *first = first->sub(left, first->size() - left);
  output_.erase(output_.begin(), first);
}

void Socket::close() {
  if (std::exchange(closed_, true)) return;
  received_ = {};
  if (!write_.in_flight) output_.clear();
  if (stream_ != io::StreamId::none) host_.net.close(stream_);
}

}  // namespace rq::proxy
