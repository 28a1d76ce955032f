#include "core/http/server.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/probe.h"
#include "core/base/utc.h"
#include "core/http/server_connection.h"

namespace rq::http {

Server::Server(io::Host& host, const ServerLimits& limits)
    : listener_(host), tls_listener_(host), shared_(std::make_unique<Shared>(host, limits)) {}
Server::~Server() = default;

void Server::listen(std::string_view address) {
  listener_.listen(address);
  listener_.enable();
}

void Server::listen_with_tls(std::string_view address) {
  tls_listener_.listen(address);
  tls_listener_.enable();
}

// --- the turn

void Server::expire(Now now) {
  Shared& s = *shared_;
  s.now = now;
  s.render_left = kRenderBytesPerTurn;
  due_ = true;
  const std::int64_t second = now.wall.ns / kSecond;
  if (second == s.date_second) return;
  s.date_second = second;
  s.date = http_date(second);
}

// Where it stands is kept between two calls: first the connection whose owner was told something goes on, then come deadlines,
// new connections, those that were held, and those with work, each until it has no more.
std::optional<Arrived> Server::next() {
  if (told_ != nullptr) {
    Connection& connection = *std::exchange(told_, nullptr);
    if (auto arrived = connection.proceed()) return tell(connection, arrived);
    if (std::exchange(working_, false)) end_work(connection);
  }
  for (Shared& s = *shared_; due_ && s.deadlines.earliest() <= s.now.mono;) {
    Connection& connection = *s.deadlines.first();
    s.deadlines.disarm(connection);
    if (auto arrived = connection.expired()) return tell(connection, arrived);
  }
  due_ = false;
  take_accepted(listener_);
  take_accepted(tls_listener_);
  while (resumed_ < slots_.bound()) {
    Connection* connection = slots_.at(resumed_++);
    if (connection == nullptr || !connection->held()) continue;
    if (auto arrived = connection->resumed()) return tell(*connection, arrived);
  }
  resumed_ = kNoSlot;
  return work();
}

std::optional<Arrived> Server::tell(Connection& connection, const std::optional<Arrived>& arrived) {
  told_ = &connection;
  return arrived;
}

// Connections with work take it, and those that got some meanwhile, until none has any.
std::optional<Arrived> Server::work() {
  while (batch_at_ < batch_.size() || !shared_->dirty.empty()) {
    if (batch_at_ == batch_.size()) {
      batch_.clear();
      batch_at_ = 0;
      batch_.swap(shared_->dirty);
    }
    Connection* connection = slots_.at(batch_[batch_at_++]);
    RQ_CHECK(connection != nullptr);
    if (auto arrived = connection->work()) {
      working_ = true;
      return tell(*connection, arrived);
    }
    end_work(*connection);
  }
  return std::nullopt;
}

void Server::end_work(Connection& connection) {
  connection.rest();
  if (connection.dead()) slots_.remove(connection.slot());
}

void Server::settle(Now now) {
  RQ_CHECK(now.mono == shared_->now.mono);
  shared_->handshakes.clear();
  render();
  listener_.settle(now);
  tls_listener_.settle(now);
}

Instant Server::next_deadline() const {
  const Shared& s = *shared_;
  const bool work = told_ != nullptr || batch_at_ < batch_.size() || !s.dirty.empty() || resumed_ != kNoSlot;
  if (work || !s.renderings.empty() || !s.urgent_renderings.empty()) return s.now.mono;
  return std::min({listener_.next_deadline(), tls_listener_.next_deadline(), s.deadlines.earliest()});
}

// One answer after the other. A slot whose connection has gone, or renders nothing any more, has nothing to say.
void Server::render() {
  Shared& s = *shared_;
  for (std::deque<std::uint32_t>* queue : {&s.urgent_renderings, &s.renderings}) {
    while (!queue->empty() && s.render_left > 0) {
      Connection* connection = slots_.at(queue->front());
      if (connection != nullptr && !connection->render()) continue;
      queue->pop_front();
    }
  }
}

// --- connections come

void Server::take_accepted(io::Listener& listener) {
  Shared& s = *shared_;
  for (const io::StreamId stream : listener.take_accepted()) {
    const bool full = slots_.size() - s.reserved - s.leaving - s.apart >= s.limits.connections_max;
    const bool over = !s.closing && full && !make_room(false);
    if (over) note_limit(stream);
    if (s.closing || (over && s.limits.reserved_max == 0)) {
      s.host.net.close(stream);
      continue;
    }
    if (over) make_reserved_room();
    if (!full) at_limit_ = false;
    const bool tls = &listener == &tls_listener_;
    slots_.add([&](std::uint32_t slot) { return std::make_unique<Connection>(s, slot, stream, over); }).start(tls);
  }
}

bool Server::make_room(bool apart) {
  Connection* idle = nullptr;
  slots_.for_each([&](Connection& connection) {
    if (connection.is_apart() != apart || !connection.between_requests()) return;
    if (idle == nullptr || connection.deadline() < idle->deadline()) idle = &connection;
  });
  if (idle == nullptr) return false;
  idle->give_way();
  return true;
}

// A connection whose request is being served goes last.
void Server::make_reserved_room() {
  if (shared_->reserved < shared_->limits.reserved_max) return;
  const auto rank = [](const Connection& connection) { return std::pair(connection.serving(), connection.number()); };
  Connection* oldest = nullptr;
  std::uint64_t open = 0;
  slots_.for_each([&](Connection& connection) {
    if (!connection.reserved() || connection.closed() || connection.leaving()) return;
    ++open;
    if (oldest == nullptr || rank(connection) < rank(*oldest)) oldest = &connection;
  });
  if (open >= shared_->limits.reserved_max) oldest->give_way();
}

void Server::note_limit(io::StreamId stream) {
  const Shared& s = *shared_;
  RQ_SOMETIMES(true, "http.connection_limit");
  if (!std::exchange(at_limit_, true))
    s.host.log.log(io::Level::warn, "http_connection_limit",
                   fmt::format("limit={} peer={}", s.limits.connections_max, s.host.net.info(stream).address));
}

// --- exchanges

Server::Connection* Server::find(ExchangeId id) const {
  Connection* connection = slots_.at(slot_of(id));
  return id != ExchangeId::none && connection != nullptr && connection->exchange() == id ? connection : nullptr;
}

Server::Connection& Server::open(ExchangeId id) const {
  Connection* connection = find(id);
  RQ_CHECK(connection != nullptr);
  return *connection;
}

Server::Connection& Server::current(ExchangeId id) const {
  RQ_CHECK(told_ != nullptr && told_->exchange() == id && id != ExchangeId::none);
  return *told_;
}

bool Server::alive(ExchangeId id) const { return find(id) != nullptr; }

const Request& Server::request(ExchangeId id) const { return open(id).request(); }
std::string Server::peer(ExchangeId id) const { return shared_->host.net.info(open(id).stream()).address; }
bool Server::reserved(ExchangeId id) const { return open(id).reserved(); }
std::uint64_t Server::failed_handshakes() const { return shared_->failed_handshakes; }
std::span<const Handshake> Server::handshakes() const { return shared_->handshakes; }
bool Server::on_tls_port(ExchangeId id) const { return open(id).on_tls_port(); }
Slice Server::body(ExchangeId id) { return open(id).body(); }
HandedOver Server::hand_over(ExchangeId id) { return open(id).hand_over(); }

Slice Server::take_part(ExchangeId id) {
  Connection* connection = find(id);
  return connection == nullptr ? Slice() : connection->take_part();
}

void Server::take_body(ExchangeId id, std::uint64_t bytes_max, std::uint64_t room_bytes) {
  current(id).take_body(bytes_max, room_bytes);
}
void Server::take_body_start(ExchangeId id, std::uint32_t bytes) { current(id).take_body_start(bytes); }
std::uint64_t Server::needed(ExchangeId id) const { return current(id).needed(); }
void Server::allow(ExchangeId id, std::uint64_t room_bytes) { current(id).allow(room_bytes); }
void Server::stream_body(ExchangeId id) { current(id).stream_body(); }
void Server::hold(ExchangeId id, std::int64_t ns) { current(id).hold(ns); }
void Server::resume() { resumed_ = 0; }
std::size_t Server::held() const { return shared_->held; }

void Server::watch_client(ExchangeId id) { open(id).watch_client(); }
bool Server::client_left(ExchangeId id) const { return open(id).client_left(); }

bool Server::set_apart(ExchangeId id, std::uint64_t most) {
  Connection& connection = open(id);
  if (connection.is_apart()) return true;
  if (shared_->apart >= most && !make_room(true)) return false;
  connection.set_apart();
  return true;
}

std::size_t Server::connections_set_apart() const { return shared_->apart; }

void Server::answer(ExchangeId id, Response response) {
  if (Connection* connection = find(id)) connection->answer(std::move(response));
}
void Server::answer(ExchangeId id, Response head, std::unique_ptr<Rendering> text, std::uint64_t source_bytes, Urgency urgency) {
  Connection* connection = find(id);
  if (connection == nullptr) return;
  connection->answer(std::move(head), std::move(text), source_bytes);
  (urgency == Urgency::first ? shared_->urgent_renderings : shared_->renderings).push_back(connection->slot());
}
void Server::answer(ExchangeId id, Response head, Slice shared) {
  if (Connection* connection = find(id)) connection->answer(std::move(head), std::move(shared));
}
bool Server::sends(const Slice& shared) const {
  for (std::uint32_t slot = 0; slot < slots_.bound(); ++slot)
    if (const Connection* connection = slots_.at(slot); connection != nullptr && connection->sends(shared)) return true;
  return false;
}
void Server::cut_readers(const Slice& shared) {
  slots_.for_each([&](Connection& connection) {
    if (connection.sends(shared)) connection.close();
  });
}
void Server::begin_answer(ExchangeId id, const Response& head, std::optional<std::uint64_t> length) {
  if (Connection* connection = find(id)) connection->begin_answer(head, length);
}
void Server::send(ExchangeId id, ConstBuf part) {
  if (Connection* connection = find(id)) connection->send(part);
}
void Server::end_answer(ExchangeId id) {
  if (Connection* connection = find(id)) connection->end_answer();
}
void Server::cut(ExchangeId id) {
  if (Connection* connection = find(id)) connection->cut();
}

// --- all of them

void Server::stop_accepting() {
  shared_->closing = true;
  listener_.close();
  tls_listener_.close();
  slots_.for_each([](Connection& connection) { connection.stop(); });
}

void Server::promise_farewell(ExchangeId id) { open(id).promise_farewell(); }

void Server::set_farewell(Response response) {
  response.close = true;
  shared_->farewell = std::move(response);
}

void Server::close_all() {
  stop_accepting();
  slots_.for_each([](Connection& connection) { connection.close(); });
}

std::size_t Server::connections() const { return slots_.size(); }
std::uint64_t Server::output_bytes() const { return shared_->output_bytes; }
std::uint64_t Server::rendered_bytes() const { return shared_->rendered_bytes; }
std::string_view Server::date() const { return shared_->date; }

void Server::check_invariants() const {
  const Shared& s = *shared_;
  RQ_CHECK(s.held <= slots_.size() && s.reserved + s.leaving + s.apart <= slots_.size());
  RQ_CHECK(slots_.size() > 0 || s.output_bytes == 0);
  s.deadlines.check_invariants();
}

}  // namespace rq::http
