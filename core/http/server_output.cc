// How a connection of the server writes its answers: whole, rendered over several turns, or as the owner gives them.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/probe.h"
#include "core/http/server_connection.h"

namespace rq::http {

void Server::Connection::arm_write() {
  disarm();
  shared_.deadlines.arm(*this, std::min(shared_.now.mono + kWriteTimeoutNs, write_until_), kWriteTimeoutNs);
}

void Server::Connection::allow_time(std::uint64_t bytes) {
  write_until_ = write_until_ + static_cast<std::int64_t>(bytes) * kSecond / kWriteBytesPerSecondMin;
}

// --- whole answers

void Server::Connection::answer(Response response) {
  const bool unread = phase_ == Phase::discard || (phase_ == Phase::asked && asked_ == What::head && !complete());
  if (!unread || response.close || !droppable()) return respond(std::move(response));
  exchange_ = ExchangeId::none;
  early_ = std::move(response);
  if (phase_ != Phase::discard) begin_discard();
}

void Server::Connection::answer(Response head, Slice shared) {
  shared_body_ = std::move(shared);
  respond(std::move(head));
}

ResponseFraming Server::Connection::framing_of(const Response& response) {
  const bool known = parser_.has_head();
  ResponseFraming framing;
  framing.version = known ? parser_.request().version : 11;
  framing.keep_alive = complete() && parser_.request().keep_alive && !shared_.closing && !body_.overflow() && !reserved_;
  framing.date = shared_.date;
  framing.head = known && parser_.request().method == "HEAD";
  close_after_ = response.close || !framing.keep_alive;
  return framing;
}

void Server::Connection::respond(Response response) {
  disarm();
  exchange_ = ExchangeId::none;
  ResponseFraming framing = framing_of(response);
  for (const std::string& piece : rest_) framing.rest_bytes += piece.size();
  framing.rest_bytes += shared_body_.size();
  std::string bytes;
  write_response(bytes, response, framing);
  if (framing.head) {
    drop_rest();
    shared_body_ = Slice();
  }
  body_ = {};
  early_.reset();
  phase_ = Phase::writing;
  write_until_ = shared_.now.mono + kWriteTimeoutNs;
  allow_time(bytes.size() + (framing.head ? 0 : framing.rest_bytes));
  queue_bytes(std::move(bytes));
  arm_write();
}

// --- rendered ones

void Server::Connection::answer(Response head, std::unique_ptr<Rendering> text, std::uint64_t source_bytes) {
  RQ_CHECK(text != nullptr && rendering_ == nullptr && phase_ != Phase::giving);
  disarm();
  exchange_ = ExchangeId::none;
  phase_ = Phase::whole;
  early_ = std::move(head);
  rendering_ = std::move(text);
  source_bytes_ = source_bytes;
  shared_.output_bytes += source_bytes;
}

bool Server::Connection::render() {
  if (rendering_ == nullptr) return true;
  std::string part = rendering_->next(shared_.render_left);
  shared_.render_left -= std::min(part.size(), shared_.render_left);
  shared_.rendered_bytes += part.size();
  shared_.output_bytes += part.size();
  rest_.push_back(std::move(part));
  if (!rendering_->done()) return false;
  end_rendering();
  if (rest_.size() == 1) {  // one write for a small one
    shared_.output_bytes -= rest_.front().size();
    early_->body = std::move(rest_.front());
    rest_.clear();
  }
  respond(std::move(*early_));
  return true;
}

void Server::Connection::end_rendering() {
  rendering_.reset();
  shared_.output_bytes -= std::exchange(source_bytes_, 0);
}

// --- those that the owner gives piece by piece

void Server::Connection::begin_answer(const Response& head, std::optional<std::uint64_t> length) {
  using Length = ResponseFraming::Length;
  RQ_CHECK(head.body.empty() && phase_ != Phase::giving);
  const ExchangeId id = exchange_;
  ResponseFraming framing = framing_of(head);
  length_ = length ? Length::counted : framing.version >= 11 ? Length::chunked : Length::until_close;
  if (length_ == Length::until_close) {
    framing.keep_alive = false;
    close_after_ = true;
  }
  framing.length = length_;
  framing.rest_bytes = left_ = length.value_or(0);
  std::string bytes;
  write_response(bytes, head, framing);
  disarm();
  body_ = {};
  early_.reset();
  phase_ = Phase::giving;
  write_until_ = shared_.now.mono + kWriteTimeoutNs;
  allow_time(bytes.size());
  queue_bytes(std::move(bytes));
  arm_write();
  if (!framing.head && has_body(head.status)) return;
  // The head is all of it.
  phase_ = Phase::writing;
  exchange_ = ExchangeId::none;
  gone_ = id;
  mark_dirty();
}

void Server::Connection::send(ConstBuf part) {
  using Length = ResponseFraming::Length;
  RQ_CHECK(phase_ == Phase::giving && (length_ != Length::counted || part.size() <= left_));
  if (part.empty()) return;
  if (length_ == Length::counted) left_ -= part.size();
  std::string bytes = length_ == Length::chunked ? fmt::format("{:x}\r\n", part.size()) : std::string();
  bytes += text_of(part);
  if (length_ == Length::chunked) bytes += "\r\n";
  if (!write_.in_flight) write_until_ = shared_.now.mono + kWriteTimeoutNs;
  allow_time(bytes.size());
  queue_bytes(std::move(bytes));
  arm_write();
}

void Server::Connection::end_answer() {
  using Length = ResponseFraming::Length;
  RQ_CHECK(phase_ == Phase::giving);
  exchange_ = ExchangeId::none;
  if (length_ == Length::counted && left_ > 0) return close();
  phase_ = Phase::writing;
  if (length_ == Length::chunked) queue_bytes("0\r\n\r\n");
  if (write_.in_flight) return arm_write();
  write_done_ = true;  // nothing is left to wait for
  mark_dirty();
}

// --- the way to the network

void Server::Connection::queue_bytes(std::string bytes) {
  shared_.output_bytes += bytes.size();
  if (pending_.empty()) {
    pending_ = std::move(bytes);
  } else {
    pending_ += bytes;
  }
  flush();
}

void Server::Connection::flush() {
  if (write_.in_flight) return;
  if (sent_ == sending_.size()) {
    shared_.output_bytes -= sending_.size();
    sent_ = 0;
    sending_.clear();
    if (sending_.capacity() > 4'096) std::string().swap(sending_);
    std::swap(sending_, pending_);
    if (sending_.empty() && phase_ == Phase::writing && rest_at_ < rest_.size()) sending_ = std::move(rest_[rest_at_++]);
    if (sending_.empty() && shared_body_.empty()) return;
  }
  writes_shared_ = sending_.empty();
  const ConstBuf rest = writes_shared_ ? shared_body_.bytes() : bytes_of(sending_).subspan(sent_);
  shared_.host.net.write_some(write_, stream_, std::span(&rest, 1));
}

// A write has ended, and what waited behind it is on its way.
std::optional<Arrived> Server::Connection::flushed() {
  if (phase_ != Phase::writing && phase_ != Phase::giving) return std::nullopt;
  if (write_.in_flight) {
    arm_write();
    return std::nullopt;
  }
  if (phase_ == Phase::giving) {
    disarm();
    return Arrived{What::sent, exchange_};
  }
  written();
  return std::nullopt;
}

void Server::Connection::drop_rest() {
  for (; rest_at_ < rest_.size(); ++rest_at_) shared_.output_bytes -= rest_[rest_at_].size();
  rest_ = {};
  rest_at_ = 0;
}

// The answer is out. The next request, or the end.
void Server::Connection::written() {
  RQ_CHECK(!write_.in_flight && pending_.empty() && exchange_ == ExchangeId::none);
  drop_rest();
  const bool rest = !complete() || !input_.empty();
  const bool stopping = shared_.closing && input_.empty();  // since the answer was made
  if (!close_after_ && stopping && owes_farewell_) {
    parser_.reset();
    return respond(shared_.farewell);
  }
  if (!close_after_ && !stopping) {
    parser_.reset();
    served_ = true;
    phase_ = Phase::head;
    return arm(kIdleTimeoutNs);
  }
  if (!rest || peer_done_ || (leaving_ && shared_.leaving > kLeavingMax)) return close();
  // Bytes that nobody reads would turn the close into a reset, which may overtake the answer.
  RQ_SOMETIMES(true, "http.lingering_close");
  phase_ = Phase::linger;
  shared_.host.net.shutdown_write(stream_);
  arm(kLingerNs);
}

}  // namespace rq::http
