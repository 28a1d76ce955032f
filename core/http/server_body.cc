// What becomes of a request's body: gathered, given in parts, or dropped.
#include "core/base/check.h"
#include "core/http/server_connection.h"

namespace rq::http {

void Server::Connection::take_body(std::uint64_t bytes_max, std::uint64_t room_bytes) {
  RQ_CHECK(phase_ == Phase::asked && asked_ == What::head && bytes_max <= UINT32_MAX);
  body_ = BodyBuffer(static_cast<std::uint32_t>(bytes_max), parser_.request().content_length);
  room_ = room_bytes;
  begin_body(Phase::body);
}

void Server::Connection::take_body_start(std::uint32_t bytes) {
  RQ_CHECK(phase_ == Phase::asked && asked_ == What::head);
  body_ = BodyBuffer::truncating(bytes);
  room_ = bytes;
  begin_body(Phase::body);
}

void Server::Connection::stream_body() {
  RQ_CHECK(phase_ == Phase::asked && asked_ == What::head);
  body_ = BodyBuffer(shared_.pool.chunk_bytes(), std::nullopt);  // what one read can give
  begin_body(Phase::parts);
}

void Server::Connection::begin_body(Phase phase) {
  phase_ = phase;
  if (complete() || body_.overflow()) return;
  if (parser_.request().expect_continue) queue_bytes("HTTP/1.1 100 Continue\r\n\r\n");
  arm(shared_.limits.body_ns);
}

void Server::Connection::allow(std::uint64_t room_bytes) {
  RQ_CHECK(phase_ == Phase::asked && asked_ == What::room);
  room_ = room_bytes;
  phase_ = Phase::body;
}

Slice Server::Connection::take_part() {
  if (phase_ != Phase::parts || body_.size() == 0) return {};
  Slice part = body_.take();
  if (!complete()) arm(shared_.limits.body_ns);
  mark_dirty();
  return part;
}

// The rest of a body that is short, or may be, can be read and forgotten, so that the connection goes on behind the answer.
bool Server::Connection::droppable() const {
  const Request& request = parser_.request();
  return !request.expect_continue && request.content_length.value_or(0) <= kDiscardBytesMax;
}

void Server::Connection::begin_discard() {
  phase_ = Phase::discard;
  discard_.bytes = 0;
  arm(shared_.limits.body_ns);
}

std::optional<Arrived> Server::Connection::drop_body() {
  if (complete() || !droppable()) return whole();
  begin_discard();
  return take_input();
}

}  // namespace rq::http
