// The connection: reading, framing, deadlines. What becomes of a body stands in server_body.cc, how answers are written in
// server_output.cc, and how TLS begins in server_tls.cc.
#include "core/http/server_connection.h"

#include <utility>

#include "core/base/check.h"
#include "core/base/probe.h"

namespace rq::http {

Server::Connection::Connection(Shared& shared, std::uint32_t slot, io::StreamId stream, bool reserved)
    : shared_(shared), slot_(slot), stream_(stream), number_(++shared.accepted), reserved_(reserved) {
  if (reserved_) ++shared_.reserved;
  io::bind<&Connection::on_read>(read_, this);
  io::bind<&Connection::on_write>(write_, this);
  io::bind<&Connection::on_handshake>(handshake_, this);
}

Server::Connection::~Connection() {
  if (leaving_) --shared_.leaving;
  if (apart_) --shared_.apart;
  if (reserved_ && !leaving_) --shared_.reserved;
  if (armed()) shared_.deadlines.disarm(*this);
}

void Server::Connection::start(bool on_tls_port) {
  on_tls_port_ = on_tls_port;
  arm(reserved_ ? kReservedHeadTimeoutNs : kHeadTimeoutNs);
  read_more();
}

// --- completions: only recorded here, so that work() runs with this turn's time

void Server::Connection::on_read(io::Op& op) {
  if (phase_ != Phase::closed) {
    if (op.error.code == io::Errc::eof) {
      peer_done_ = true;
    } else if (op.error) {
      lost_ = true;
    } else {
      input_ = std::move(read_.data);
    }
  }
  read_.data = Slice();
  mark_dirty();
}

void Server::Connection::on_write(io::Op& op) {
  if (op.error) {
    lost_ = true;
  } else {
    if (writes_shared_) {
      const auto written = static_cast<std::uint32_t>(op.value);
      shared_body_ = shared_body_.sub(written, shared_body_.size() - written);
    } else {
      sent_ += op.value;
    }
    write_done_ = true;
  }
  mark_dirty();
}

void Server::Connection::mark_dirty() {
  if (dirty_) return;
  dirty_ = true;
  shared_.dirty.push_back(slot_);
}

// --- the ways in

std::optional<Arrived> Server::Connection::work() {
  if (phase_ != Phase::closed && lost_) close();
  if (!handshake_.in_flight && std::exchange(stops_when_secured_, false)) stop();
  return go_on();
}

std::optional<Arrived> Server::Connection::go_on() {
  if (phase_ == Phase::closed || gone_ != ExchangeId::none) return take_gone();
  if (std::exchange(write_done_, false)) {
    flush();
    if (auto sent = flushed()) return sent;
  }
  return take_input();
}

// What the owner left undecided takes its course.
std::optional<Arrived> Server::Connection::proceed() {
  if (phase_ != Phase::asked) return go_on();
  if (asked_ == What::head) return drop_body();
  gone_ = std::exchange(exchange_, ExchangeId::none);
  respond(refusal_response(status_));
  return take_gone();
}

std::optional<Arrived> Server::Connection::expired() {
  RQ_CHECK(!armed());
  switch (phase_) {
    case Phase::held:
      --shared_.held;
      return ask(What::late, 503);
    case Phase::body:
    case Phase::parts:
    case Phase::discard:
      RQ_SOMETIMES(true, "http.body_timed_out");
      return bad_body(408);
    case Phase::head:
      // A client that began a request is told; one that is merely idle is not.
      if (parser_.started()) return bad_head(408);
      reserved_ ? give_way() : close();
      return take_gone();
    case Phase::giving:
    case Phase::writing:
    case Phase::linger:
      close();
      return take_gone();
    case Phase::asked:
    case Phase::whole:
    case Phase::closed:
      break;
  }
  RQ_CHECK(false);
  return std::nullopt;
}

std::optional<Arrived> Server::Connection::resumed() {
  RQ_CHECK(phase_ == Phase::held);
  --shared_.held;
  disarm();
  return ask(What::head);
}

// --- deadlines

void Server::Connection::arm(std::int64_t timeout_ns) {
  disarm();
  shared_.deadlines.arm(*this, shared_.now.mono + timeout_ns, timeout_ns);
}
void Server::Connection::disarm() {
  if (armed()) shared_.deadlines.disarm(*this);
}

// --- input

void Server::Connection::read_more() {
  if (read_.in_flight || handshake_.in_flight || peer_done_) return;
  shared_.host.net.read_some(read_, stream_, shared_.pool);
}

// Each round uses up input, tells the owner something, or leaves the phases that read.
std::optional<Arrived> Server::Connection::take_input() {
  while (reads()) {
    if (phase_ == Phase::linger) input_ = Slice();
    if (phase_ == Phase::parts && body_.size() > 0) return std::nullopt;  // the owner has not taken it yet
    if (phase_ == Phase::body && body_.overflow()) return bad_body(413);
    if ((phase_ == Phase::body || phase_ == Phase::parts) && complete()) return whole();
    if (input_.empty()) {
      if (peer_done_) return cut_short();
      read_more();
      return std::nullopt;
    }
    if (!heard_) {
      take_first_byte();
      continue;
    }
    if (phase_ == Phase::body && parser_.request().chunked && needed() > room_) return ask(What::room, 413);
    if (auto told = take_piece()) return told;
  }
  // A client that has sent its next request already is still there.
  if (phase_ == Phase::whole && watches_client_ && input_.empty()) peer_done_ ? close() : read_more();
  return take_gone();
}

std::optional<Arrived> Server::Connection::take_piece() {
  const bool was_started = parser_.started();
  BodySink& sink = phase_ == Phase::discard ? static_cast<BodySink&>(discard_) : body_;
  const auto used = static_cast<std::uint32_t>(parser_.feed(input_.bytes(), sink));
  input_ = input_.sub(used, input_.size() - used);
  if (parser_.stage() == RequestParser::Stage::failed) {
    RQ_SOMETIMES(true, "http.malformed_request");
    if (phase_ == Phase::head) return bad_head(parser_.failure_status());
    return bad_body(phase_ == Phase::body && body_.overflow() ? 413 : 400);
  }
  RQ_CHECK(used > 0);
  if (phase_ == Phase::head) {
    if (parser_.stage() != RequestParser::Stage::head) {
      disarm();
      open_exchange();
      return ask(What::head);
    }
    if (parser_.started() && !was_started && served_) arm(kHeadTimeoutNs);
  } else if (phase_ == Phase::parts && body_.size() > 0) {
    disarm();
    return Arrived{What::part, exchange_};
  } else if (phase_ == Phase::discard && (complete() || discard_.bytes > kDiscardBytesMax)) {
    if (!early_) return whole();
    respond(std::move(*early_));
  }
  return std::nullopt;
}

// The peer has finished writing, and a whole request is not there.
std::optional<Arrived> Server::Connection::cut_short() {
  if (phase_ == Phase::head && parser_.started()) return bad_head(400);
  if (phase_ != Phase::head && phase_ != Phase::linger) return bad_body(400);
  close();
  return take_gone();
}

std::optional<Arrived> Server::Connection::bad_head(int status) {
  open_exchange();
  return ask(What::bad_head, status);
}

// What cannot be taken apart ends the connection; a body that nobody wanted changes nothing about an answer that is there.
std::optional<Arrived> Server::Connection::bad_body(int status) {
  if (!early_) return ask(What::bad_body, status);
  early_->close = true;
  respond(std::move(*early_));
  return std::nullopt;
}

// --- what the owner is told

void Server::Connection::open_exchange() {
  RQ_CHECK(exchange_ == ExchangeId::none && gone_ == ExchangeId::none);
  if (++shared_.exchanges == 0) ++shared_.exchanges;
  exchange_ = static_cast<ExchangeId>(std::uint64_t{shared_.exchanges} << 32 | slot_);
}

Arrived Server::Connection::ask(What what, int status) {
  RQ_CHECK(exchange_ != ExchangeId::none);
  phase_ = Phase::asked;
  asked_ = what;
  status_ = status;
  return {what, exchange_, what == What::bad_head || what == What::bad_body ? status : 0};
}

Arrived Server::Connection::whole() {
  RQ_CHECK(exchange_ != ExchangeId::none && parser_.has_head());
  disarm();
  phase_ = Phase::whole;
  watches_client_ = false;
  return {What::request, exchange_};
}

std::optional<Arrived> Server::Connection::take_gone() {
  if (gone_ == ExchangeId::none) return std::nullopt;
  return Arrived{What::gone, std::exchange(gone_, ExchangeId::none)};
}

// --- what it decides

void Server::Connection::hold(std::int64_t ns) {
  RQ_CHECK(phase_ == Phase::asked && (asked_ == What::head || asked_ == What::late));
  phase_ = Phase::held;
  ++shared_.held;
  arm(ns);
}

void Server::Connection::watch_client() {
  RQ_CHECK(phase_ == Phase::whole);
  watches_client_ = true;
  mark_dirty();
}

bool Server::Connection::client_left() const { return input_.empty() && shared_.host.net.peer_closed(stream_); }

void Server::Connection::set_apart() {
  RQ_CHECK(!apart_ && !reserved_ && !leaving_);
  apart_ = true;
  ++shared_.apart;
}

// This connection ends without touching the stream.
HandedOver Server::Connection::hand_over() {
  RQ_CHECK(phase_ == Phase::whole || (phase_ == Phase::asked && asked_ == What::head));
  RQ_CHECK(!read_.in_flight && !write_.in_flight && pending_.empty() && sending_.empty());
  HandedOver out{stream_, input_.empty() ? Slice() : Slice::copy_of(input_.bytes())};
  exchange_ = ExchangeId::none;
  phase_ = Phase::closed;
  input_ = Slice();
  mark_dirty();
  return out;
}

// --- the end

void Server::Connection::stop() {
  // With TLS 1.3 a client sends its request before the server has finished the handshake, so it needs the farewell too.
  if (phase_ == Phase::head && handshake_.in_flight) {
    stops_when_secured_ = true;
    return arm(kLingerNs);
  }
  const bool idle = phase_ == Phase::head && !parser_.started() && input_.empty();
  if (idle && can_respond() && (owes_farewell_ || (!served_ && shared_.farewell.close))) return respond(shared_.farewell);
  if (idle || phase_ == Phase::linger) close();
}

void Server::Connection::give_way() {
  RQ_CHECK(!leaving_);
  leaving_ = true;
  ++shared_.leaving;
  if (reserved_) --shared_.reserved;
  if (std::exchange(apart_, false)) --shared_.apart;
  const bool long_idle = between_requests() && deadline() - shared_.now.mono <= kIdleTimeoutNs - kLongIdleNs;
  if (phase_ == Phase::head && !long_idle && can_respond()) {
    Response refusal = error_response(503, "E_CONNECTION_LIMIT", "too many connections");
    refusal.headers.add("Retry-After", "1");
    refusal.close = true;
    respond(std::move(refusal));
  }
  if (phase_ == Phase::writing) {
    write_until_ = shared_.now.mono + kLingerNs;
    return arm(kLingerNs);
  }
  if (phase_ != Phase::linger || shared_.leaving > kLeavingMax) close();
}

void Server::Connection::cut() {
  exchange_ = ExchangeId::none;
  close();
}

void Server::Connection::close() {
  if (phase_ == Phase::closed) return;
  if (phase_ == Phase::held) --shared_.held;
  if (exchange_ != ExchangeId::none) gone_ = std::exchange(exchange_, ExchangeId::none);
  phase_ = Phase::closed;
  disarm();
  end_rendering();
  drop_rest();
  shared_.output_bytes -= sending_.size() + pending_.size();
  // Bytes of a write on its way stay until it was delivered.
  if (!write_.in_flight) sending_.clear();
  pending_.clear();
  sent_ = 0;
  input_ = Slice();
  body_ = {};
  parser_.reset();
  shared_.host.net.close(stream_);
  mark_dirty();
  RQ_CHECK(!armed() && exchange_ == ExchangeId::none);
}

}  // namespace rq::http
