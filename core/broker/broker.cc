#include "core/broker/broker.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/broker/broker_impl.h"

namespace rq::broker {
namespace {
constexpr std::size_t kSessionsMax = 1 << 24;  // slots in a waiter id
// Of the machines in one turn. Each takes what came since the turn before, which is bounded; one that goes on for ever is a bug,
// and would keep every deadline from being looked at.
constexpr int kRoundsMax = 1 << 20;
}  // namespace

access::Watch::Settings Broker::Impl::access_settings(const Config& config) {
  return {.connections_max = std::min<std::uint64_t>(config.limits.max_connections, kSessionsMax),
          .limit_key = "limits.max_connections",
          .certificate_key = "security.tls.certificate_file",
          .checks_credentials = true,
          .host = config.node.broadcast_address};
}

// --- the turn

// What clients are about to hear. Refusals without an event are counted where they are made.
void Broker::Impl::count_storage_errors(const queue::Events& events) {
  const auto count = [this](const queue::Outcome& outcome) {
    if (outcome.code == queue::Code::storage) ++counters.storage_errors;
  };
  for (const auto& done : events.published) count(done.outcome);
  for (const auto& done : events.subscribed) count(done.outcome);
  for (const auto& done : events.commands) count(done.outcome);
  for (const auto& done : events.admin) count(done.outcome);
  for (const auto& done : events.managed) count(done.outcome);
  for (const auto& done : events.stats) count(done.outcome);
  for (const auto& done : events.scrubbed) count(done.outcome);
  for (const auto& done : events.peeked) count(done.outcome);
  for (const auto& done : events.found) count(done.outcome);
  for (const auto& done : events.transferred) count(done.outcome);
  for (const auto& done : events.cancelled) count(done.outcome);
}

void Broker::Impl::accept_connections(Now at) {
  const auto count = [this](access::Watch::Holders& holders) {
    sessions.for_each([&](const Session& session) { ++holders[session.origin()]; });
  };
  const auto open = [this] { return sessions.size() + http_server.connections_set_apart(); };
  for (const io::StreamId stream : listener.take_accepted()) {
    if (phase == Phase::serving && access.has_room(stream, open(), count, at.mono)) {
      ++counters.tcp_connections_total;
      sessions.add(stream, at);
    } else {
      host.net.close(stream);
    }
  }
  if (phase == Phase::serving) access.tick(listener, open(), at);
}

void Broker::Impl::route(Now at) {
  engine.advance(at);
  if (engine.events().empty()) return;
  std::swap(routing, engine.events());
  if (engine.fault() != nullptr) count_storage_errors(routing);
  sessions.route(routing, at);
  feeds.route(routing, at);
  pulls.route(routing, at);
  api.answer_pulls(at);
  const auto answer = [this](auto& list) {
    for (auto& done : list)
      if (waiter_kind(done.waiter) == WaiterKind::http) api.on_done(done);
  };
  const auto answer_migration = [this](const auto& list) {
    for (const auto& done : list)
      if (waiter_kind(done.waiter) == WaiterKind::migration) from_nsqd->on_answer(done.outcome);
  };
  if (phase == Phase::catching_up) {
    answer_migration(routing.published);
    answer_migration(routing.admin);
  }
  answer(routing.published);
  for (const queue::PublishDone& done : routing.published)
    if (waiter_kind(done.waiter) == WaiterKind::tick) scheduler.on_done(done, at);
  answer(routing.admin);
  answer(routing.managed);
  for (queue::StatsDone& done : routing.stats) {
    if (waiter_kind(done.waiter) == WaiterKind::lookup) {
      drop_provisional(done.topics);
      lookups.on_stats(done, at);
    } else if (waiter_kind(done.waiter) == WaiterKind::statsd) {
      statsd.on_stats(done, at);
    } else {
      scheduler.add_ticks(done.topics);
      pulls.add_workers(done.topics, at);
      api.on_done(done);
    }
  }
  answer(routing.scrubbed);
  answer(routing.peeked);
  answer(routing.found);
  answer(routing.transferred);
  answer(routing.cancelled);
  routing.clear();
}

// Machines until none has anything left to do; their effects on files go out with the engine's submit().
void Broker::Impl::run_machines(Now at) {
  // This comes first, so that no registry shows a new home without the ticks that it owes.
  if (phase == Phase::serving && topics_file.take_change()) scheduler.on_reload(at);
  int rounds = 0;
  do {
    do {
      ++rounds;
      RQ_CHECK(rounds < kRoundsMax);
      route(at);
      for (AuthAnswer& answer : auth.take_answers(at)) {
        if (LiveFeed::owns(answer.slot)) {
          feeds.on_auth(std::move(answer), at);
        } else {
          sessions.on_auth(std::move(answer), at);
        }
      }
    } while (sessions.resume(at) || feeds.resume(at) || !engine.events().empty());
    pulls.settle(at);
    api.settle(at);
    sessions.flush(at);
    feeds.flush(at);
    lookups.settle(at, engine);
    owners.settle(at);
    statsd.settle(at);
    if (phase == Phase::catching_up) from_nsqd->settle(at);
    if (phase == Phase::serving) scheduler.settle(at);
    engine.advance(at);
    auth.settle(at);
  } while (!dirty.empty() || feeds.has_work() || !engine.events().empty() || auth.has_answers());
}

// It runs when no answer to AUTH is on its way, so every lease of the old users is with its holder.
bool Broker::Impl::apply_users(Now at) {
  auto changed = users_file.take_change();
  if (!changed) return false;
  RQ_CHECK(!auth.has_answers());
  auth.users().replace(std::move(*changed), config.queue.dead_letter_suffix);
  sessions.for_each([&](Session& session) { session.on_users_changed(at); });
  feeds.for_each([&](LiveFeed& feed) { feed.on_users_changed(at); });
  return true;
}

// --- the outside

Broker::Broker(io::Host& host, io::Turn& turn, Config config, const Process& process)
    : impl_(std::make_unique<Impl>(host, turn, std::move(config), process, *this)) {}

Broker::~Broker() = default;

void Broker::start(Now now) {
  RQ_CHECK(impl_->phase == Impl::Phase::idle);
  impl_->phase = Impl::Phase::binding;
  impl_->topics_file.begin();
  impl_->users_file.begin();
  impl_->tokens.begin();
  impl_->tokens.settle(now);
  const Config::Network& network = impl_->config.network;
  impl_->listener.listen(network.tcp_address);
  if (network.http_address != kNoListener) impl_->http_server.listen(network.http_address);
  if (network.https_address) impl_->http_server.listen_with_tls(*network.https_address);
}

void Broker::request_stop() { impl_->stop_requested = true; }
const io::End* Broker::ended() const { return impl_->ended ? &*impl_->ended : nullptr; }
bool Broker::serving() const { return impl_->phase == Impl::Phase::serving; }

void Broker::set_drain(bool enabled, bool freeze) {
  if (enabled != draining() || (enabled && freeze) != frozen())
    impl_->host.log.log(io::Level::info, "drain", fmt::format("enabled={} freeze_deliveries={}", enabled, enabled && freeze));
  impl_->gates.draining = enabled;
  impl_->gates.frozen = enabled && freeze;
  impl_->engine.set_frozen(frozen());
  impl_->engine.set_draining(enabled);
  if (!enabled) impl_->gates.handed_over = false;
  impl_->gates_changed();
}
void Broker::hand_over() { impl_->gates.handed_over = true; }
bool Broker::draining() const { return impl_->gates.draining; }
bool Broker::frozen() const { return impl_->gates.frozen; }

bool Broker::quiet() const {
  bool quiet =
      impl_->dirty.empty() && !impl_->feeds.has_work() && impl_->node_budget.used_by_publishes() == 0 && impl_->engine.quiet();
  std::as_const(impl_->sessions).for_each([&](const Session& session) { quiet = quiet && session.quiet(); });
  return quiet;
}

void Broker::check_invariants() const {
  impl_->engine.check_invariants();
  std::uint64_t held = impl_->api.budget_used();
  std::as_const(impl_->sessions).for_each([&](const Session& session) { held += session.budget_used(); });
  RQ_CHECK(held <= impl_->node_budget.used());
  impl_->http_server.check_invariants();
  impl_->pulls.check_invariants();
  impl_->scheduler.check_invariants();
}

void Broker::expire(Now now) {
  Impl& m = *impl_;
  m.now = now;
  if (m.phase == Impl::Phase::ended) return;
  m.feeds.begin_turn(now);
  if (!starting()) m.vitals.expire(now);
  m.sessions.expire(now);
  m.feeds.expire(now);
  m.pulls.expire(now);
  m.api.expire(now);
  m.auth.expire(now);
  m.lookups.expire(now);
  m.owners.expire(now);
  m.engine.expire(now);
}

void Broker::settle(Now now) {
  Impl& m = *impl_;
  m.now = now;
  m.feeds.begin_turn(now);
  m.accept_connections(now);
  do {
    if (m.phase == Impl::Phase::ended) return;
    m.run_machines(now);
  } while (m.apply_users(now) || m.step(now));
  if (m.guard.ready(now))
    m.guard.settle(now, m.engine.metrics().appended_bytes, m.engine.reserve_missing(), answered_charges(m.counters));
  m.tokens.settle(now);
  m.topics_file.settle(now);
  m.users_file.settle(now);
  m.listener.settle(now);
  m.engine.submit(now);
}

Instant Broker::next_deadline() const {
  const Impl& m = *impl_;
  if (m.phase == Impl::Phase::ended || m.phase == Impl::Phase::idle) return Instant::never();
  if (m.feeds.has_work()) return m.now.mono;
  Instant earliest = std::min(m.sessions.next_deadline(), m.api.next_deadline());
  earliest = std::min(earliest, m.engine.next_deadline(m.now));
  earliest = std::min(earliest, m.auth.next_deadline());
  earliest = std::min(earliest, m.lookups.next_deadline());
  earliest = std::min(earliest, m.owners.next_deadline());
  earliest = std::min(earliest, m.statsd.next_deadline());
  earliest = std::min(earliest, m.feeds.next_deadline());
  earliest = std::min(earliest, m.pulls.next_deadline());
  earliest = std::min(earliest, m.guard.next_deadline());
  earliest = std::min(earliest, m.vitals.next_deadline());
  earliest = std::min(earliest, m.tokens.next_deadline());
  earliest = std::min(earliest, m.topics_file.next_deadline());
  if (serving()) earliest = std::min(earliest, m.scheduler.next_deadline(m.now));
  earliest = std::min(earliest, m.users_file.next_deadline());
  earliest = std::min(earliest, m.listener.next_deadline());
  earliest = std::min(earliest, m.fault_exit_at);
  earliest = std::min(earliest, m.receipts_until);
  return std::min(earliest, std::min(m.cut_at, m.grace_at));
}

bool Broker::behind_nsqd() const { return impl_->from_nsqd && impl_->from_nsqd->incomplete(); }
bool Broker::starting() const { return impl_->phase < Impl::Phase::serving; }
const Config& Broker::config() const { return impl_->config; }
queue::Engine& Broker::engine() { return impl_->engine; }
LiveFeeds& Broker::live_feeds() { return impl_->feeds; }
const BrokerCounters& Broker::counters() const { return impl_->counters; }
ByteBudget& Broker::node_budget() { return impl_->node_budget; }
const http::Server& Broker::http_server() const { return impl_->http_server; }
std::uint64_t Broker::tcp_connections() const { return impl_->sessions.size(); }
bool Broker::has_client(std::string_view client_id) const {
  bool found = false;
  impl_->sessions.for_each([&](const Session& session) { found = found || session.row().client_id == client_id; });
  return found;
}
std::uint64_t Broker::websocket_connections() const { return impl_->feeds.connections(); }
bool Broker::disk_pressure() const { return impl_->gates.disk_pressure; }
wire::AccessState Broker::access_state() const { return impl_->api.access_state(); }
std::uint64_t Broker::publish_bytes_in_flight() const { return impl_->node_budget.used_by_publishes(); }
std::uint64_t Broker::receive_bytes_held() const { return impl_->pool.outstanding() * impl_->pool.chunk_bytes(); }
std::uint16_t Broker::tcp_port() const { return impl_->listener.port(); }

}  // namespace rq::broker
