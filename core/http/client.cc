#include "core/http/client.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "core/base/check.h"
#include "core/http/client_call.h"
#include "core/http/client_connection.h"

namespace rq::http {
namespace {

constexpr std::uint32_t slot_of(CallId id) { return static_cast<std::uint32_t>(id); }

// What could end its line early, or is no request at all.
bool is_askable(const Call& call) {
  const auto visible = [](char c) { return static_cast<unsigned char>(c) > ' ' && c != '\x7f'; };
  return is_token(call.method) && !call.target.empty() && std::ranges::all_of(call.target, visible);
}

void time_out(ClientCall& call) {
  if (call.connection != nullptr) call.connection->drop();
  call.fail(kTimedOut);
}

}  // namespace

struct Client::Shared {
  io::Host& host;
  ChunkPool chunks{};
  std::deque<CallEvent> events{};
  std::vector<ClientConnection*> touched{};
};

Client::Client(io::Host& host, const ClientLimits& limits) : limits_(limits), shared_(new Shared{host}) {
  RQ_CHECK(limits_.connections_max > 0 && limits_.connections_by_origin_max > 0);
}

Client::~Client() = default;

// ---- the turn

void Client::expire(Now now) {
  while (deadlines_.earliest() <= now.mono) {
    ClientCall& call = *deadlines_.first();
    deadlines_.disarm(call);
    watch(call, now);
    if (call.due() > now.mono) continue;  // it moved on since
    deadlines_.disarm(call);
    time_out(call);
  }
  while (idle_.earliest() <= now.mono) {
    ClientConnection& connection = *idle_.first();
    take_from_idle(connection);
    connection.close();
  }
}

std::optional<CallEvent> Client::next() {
  forget(std::exchange(over_, CallId::none));
  auto& events = shared_->events;
  while (!events.empty()) {
    const CallEvent event = events.front();
    events.pop_front();
    if (find(event.id) == nullptr) continue;  // cancelled
    if (event.what == CallEvent::What::end || event.what == CallEvent::What::failed) over_ = event.id;
    return event;
  }
  return std::nullopt;
}

void Client::settle(Now now) {
  forget(std::exchange(over_, CallId::none));
  auto& touched = shared_->touched;
  for (std::size_t i = 0; i < touched.size(); ++i) look_after(*touched[i], now);
  if (std::exchange(asked_, false) || !touched.empty()) assign();
  bool any_over = false;
  for (ClientConnection* connection : touched) {
    connection->settle();
    if (ClientCall* call = connection->call()) watch(*call, now);
    any_over = any_over || connection->over();
  }
  touched.clear();
  if (any_over) bury();
}

Instant Client::next_deadline() const {
  if (asked_ || !shared_->touched.empty() || !shared_->events.empty()) return Instant{};
  return std::min(deadlines_.earliest(), idle_.earliest());
}

// ---- calls

CallId Client::start(Call call, Now now) {
  if (free_.empty()) {
    free_.push_back(static_cast<std::uint32_t>(calls_.size()));
    calls_.emplace_back();
    generations_.push_back(0);
  }
  const std::uint32_t slot = free_.back();
  free_.pop_back();
  const CallId id{std::uint64_t{++generations_[slot]} << 32 | slot};
  const bool askable = is_askable(call);
  if (!askable) call = {};
  ClientPool& pool = pool_of(call.origin);
  ++pool.users;
  calls_[slot] = std::make_unique<ClientCall>(id, pool, std::move(call), limits_.head_bytes_max, shared_->events, now);
  if (!askable || calls() > limits_.calls_max) {
    calls_[slot]->fail(askable ? "too many calls" : "not a request");
    return id;
  }
  waiting_.push_back(id);
  asked_ = true;
  watch(*calls_[slot], now);
  return id;
}

ClientCall* Client::find(CallId id) const {
  const std::uint32_t slot = slot_of(id);
  ClientCall* call = slot < calls_.size() ? calls_[slot].get() : nullptr;
  return call != nullptr && call->id() == id ? call : nullptr;
}

ClientCall& Client::current(CallId id) const {
  ClientCall* call = find(id);
  RQ_CHECK(call != nullptr);
  return *call;
}

const ResponseHead& Client::head(CallId id) const { return current(id).head(); }
Instant Client::connected_at(CallId id) const { return current(id).connected_at(); }
Slice Client::body(CallId id) { return current(id).take_body(); }

void Client::send(CallId id, Slice part) {
  ClientCall* call = find(id);
  if (call == nullptr || call->over()) return;
  call->send(std::move(part));
  if (call->connection != nullptr) call->connection->touch();
}

void Client::end_request(CallId id) {
  ClientCall* call = find(id);
  if (call == nullptr || call->over()) return;
  const bool whole = call->end_request();
  if (call->connection != nullptr && !whole) call->connection->drop();
  if (!whole) return call->fail("the request was cut short");
  if (call->connection != nullptr) call->connection->touch();
}

Slice Client::take_part(CallId id) {
  ClientCall* call = find(id);
  if (call == nullptr) return {};
  if (call->connection != nullptr) call->connection->touch();
  return call->take_part();
}

void Client::cancel(CallId id) {
  ClientCall* call = find(id);
  if (call == nullptr) return;
  if (call->connection != nullptr) call->connection->drop();
  forget(id);
}

void Client::withdraw(CallId id, std::int64_t ns, Now now) {
  ClientCall* call = find(id);
  if (call == nullptr || call->over()) return;
  if (call->connection == nullptr || (!call->sent_all() && !call->connection->writing())) return time_out(*call);
  call->withdraw(now.mono + ns);
  call->connection->touch();
}

void Client::stop_repeating(CallId id) {
  if (ClientCall* call = find(id)) call->stop_repeating();
}

void Client::time_out_if_silent(CallId id, Instant since) {
  ClientCall* call = find(id);
  if (call != nullptr && !call->over() && call->silent_since(since)) time_out(*call);
}

void Client::forget(CallId id) {
  ClientCall* call = find(id);
  if (call == nullptr) return;
  RQ_CHECK(call->connection == nullptr);
  if (call->armed()) deadlines_.disarm(*call);
  leave(call->pool());
  calls_[slot_of(id)].reset();
  free_.push_back(slot_of(id));
}

// Limits only ever move a deadline back while it is armed, or bring one that is earlier; it is looked at again when it comes.
void Client::watch(ClientCall& call, Now now) {
  call.watch(now);
  const Instant due = call.due();
  if (call.armed() && call.deadline() <= due) return;
  if (call.armed()) deadlines_.disarm(call);
  if (due != Instant::never()) deadlines_.arm(call, due, due - now.mono);
}

// ---- connections

ClientPool& Client::pool_of(const Origin& origin) {
  const auto [first, last] = pools_.equal_range(origin.address);
  for (auto at = first; at != last; ++at)
    if (at->second->origin == origin) return *at->second;
  return *pools_.emplace(origin.address, std::make_unique<ClientPool>(ClientPool{origin, limits_.handshakes_by_origin_max}))
              ->second;
}

void Client::leave(ClientPool& pool) {
  if (--pool.users > 0) return;
  const auto [first, last] = pools_.equal_range(pool.origin.address);
  pools_.erase(std::find_if(first, last, [&](const auto& entry) { return entry.second.get() == &pool; }));
}

// What became of a connection in this turn.
void Client::look_after(ClientConnection& connection, Now now) {
  if (ClientCall* call = find(connection.take_returned()); call != nullptr && !call->over()) {
    call->start_again(now);
    watch(*call, now);
    waiting_.insert(waiting_.begin(), call->id());
  }
  if (connection.closed()) {
    if (connection.connecting()) return;  // given up; it is there until the port lets go of it
    if (connection.idle) take_from_idle(connection);
    if (!std::exchange(connection.counted, false)) return;
    --connection.pool().open;
    --open_;
  } else if (connection.call() == nullptr && !connection.idle) {
    connection.idle = true;
    connection.pool().idle.push_back(&connection);
    idle_.arm(connection, now.mono + limits_.idle_ns, limits_.idle_ns);
  }
}

void Client::take_from_idle(ClientConnection& connection) {
  RQ_CHECK(std::exchange(connection.idle, false));
  std::erase(connection.pool().idle, &connection);
  idle_.disarm(connection);
}

// Those that cannot have a connection yet keep their places.
void Client::assign() {
  std::size_t left = 0;
  for (const CallId id : waiting_) {
    ClientCall* call = find(id);
    if (call == nullptr || call->over()) continue;
    if (ClientConnection* connection = connection_for(call->pool(), call->again())) {
      connection->carry(*call);
    } else {
      waiting_[left++] = id;
    }
  }
  waiting_.resize(left);
}

// An idle one, or a new one as far as the bounds allow; null when there is none. `fresh`: only a new one will do.
ClientConnection* Client::connection_for(ClientPool& pool, bool fresh) {
  const auto give_up = [this](ClientConnection& connection) {
    connection.close();
    look_after(connection, {});
  };
  if (!pool.idle.empty() && !fresh) {
    ClientConnection* connection = pool.idle.back();
    take_from_idle(*connection);
    return connection;
  }
  if (pool.open >= limits_.connections_by_origin_max) {
    if (pool.idle.empty()) return nullptr;
    give_up(*pool.idle.front());
  }
  if (open_ >= limits_.connections_max) {
    if (idle_.empty()) return nullptr;
    give_up(*idle_.first());
  }
  connections_.push_back(std::make_unique<ClientConnection>(shared_->host, shared_->chunks, shared_->touched, pool));
  ++pool.users;
  ++pool.open;
  ++open_;
  return connections_.back().get();
}

void Client::bury() {
  std::erase_if(connections_, [this](const std::unique_ptr<ClientConnection>& connection) {
    if (!connection->over()) return false;
    leave(connection->pool());
    return true;
  });
}

void Client::close_all() {
  for (const auto& call : calls_)
    if (call != nullptr) cancel(call->id());
  for (const auto& connection : connections_)
    if (!connection->closed()) connection->close();
}

void Client::check_invariants() const {
  std::size_t open = 0, idle = 0, users = 0;
  for (const auto& connection : connections_) {
    open += connection->counted ? 1 : 0;
    idle += connection->idle ? 1 : 0;
    RQ_CHECK(!connection->idle || connection->call() == nullptr);
    RQ_CHECK(connection->call() == nullptr || connection->call()->connection == connection.get());
  }
  for (const auto& [address, pool] : pools_) {
    RQ_CHECK(pool->open <= limits_.connections_by_origin_max && pool->origin.address == address);
    RQ_CHECK(pool->handshakes <= pool->handshakes_max && (pool->unsecured.empty() || pool->handshakes == pool->handshakes_max));
    users += pool->users;
  }
  RQ_CHECK(open == open_ && open_ <= limits_.connections_max && idle == idle_.size());
  RQ_CHECK(users == calls() + connections_.size());
  idle_.check_invariants();
  deadlines_.check_invariants();
}

}  // namespace rq::http
