// The phases of a Broker, from binding its ports to its end.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "core/base/json_writer.h"
#include "core/base/probe.h"
#include "core/broker/broker_impl.h"
#include "core/broker/migration_options.h"

namespace rq::broker {
namespace {
using MigrationState = migration::Migration::State;
constexpr std::int64_t kFaultExitNs = 200 * kMillisecond;  // I2: well before 250 ms, and long enough to answer who waits
constexpr std::int64_t kCutBeforeGraceNs = 250 * kMillisecond;
// Outside Kubernetes a Broker may be the only one, so nobody can publish while it stops. `docker stop` also kills it after 10 s.
constexpr std::int64_t kLeaseWaitNs = 5 * kSecond;
constexpr std::int64_t kLastResponsesNs = kSecond;  // behind that wait, for the responses that are on their way

const io::Listener* first_failed(const std::vector<std::pair<const char*, const io::Listener*>>& listeners) {
  for (const auto& [protocol, listener] : listeners)
    if (listener->failed()) return listener;
  return nullptr;
}
}  // namespace

void Broker::Impl::end(int status, std::string why) {
  if (phase == Phase::ended) return;
  phase = Phase::ended;
  ended = io::End{status, std::move(why)};
  guard.end();
  tokens.end();
  users_file.end();
  audit.summarise(Instant::never());
  topics_file.end();
  lookups.end();
  owners.end();
  statsd.end();
  listener.close();
  std::string fields = fmt::format("released={}", released);
  if (!ended->reason.empty()) fields += " reason=" + json_quoted(ended->reason);
  host.log.log(status == 0 ? io::Level::info : io::Level::error, "stopped", fields);
}

void Broker::Impl::check_fault(Now at) {
  const storage::Fault* fault = engine.fault();
  if (fault == nullptr) return;
  if (phase == Phase::opening || phase == Phase::catching_up || phase == Phase::flushing) return end(1, fault->message());
  if (fault_exit_at == Instant::never()) {
    RQ_SOMETIMES(true, "broker.storage_fault");
    fault_exit_at = at.mono + kFaultExitNs;
    feeds.end_all(live_end::kShutdown, at);
  }
  if (at.mono >= fault_exit_at) end(1, "storage fault: " + fault->message());
}

// A stop gives the import the grace period to remove what it has written.
void Broker::Impl::step_import(Now at) {
  if (from_nsqd) {
    if (stop_requested && grace_at == Instant::never()) grace_at = at.mono + grace_ns();
    if (stop_requested) from_nsqd->interrupt();
    from_nsqd->settle(at);
    const MigrationState state = from_nsqd->state();
    if (state == MigrationState::failed) return end(1, from_nsqd->failure());
    if (state == MigrationState::interrupted || at.mono >= grace_at) return end(0, "the import was interrupted");
    if (state == MigrationState::working) return;
  }
  phase = Phase::opening;
  engine.set_volume_room({.known = false});
  engine.open();
}

// The next start may repeat the last batch of a catch-up that was cut short. So a stop gives it the grace period to finish.
void Broker::Impl::step_catch_up(Now at) {
  // A write that has found the volume full is repeated only after a reading of the free space.
  if (guard.take_reading() && !guard.failed()) engine.hold_reserve(at, guard.usage().available, false);
  const bool working = from_nsqd->state() == MigrationState::working;
  if (!stop_requested) {
    if (!working) begin_measuring();
    return;
  }
  if (grace_at == Instant::never()) grace_at = at.mono + grace_ns();
  if (!working || at.mono >= grace_at) begin_stop(at);
}

void Broker::Impl::begin_measuring() {
  phase = Phase::measuring;
  guard.begin();
  statsd.begin();
  if (write_back == nullptr) return;
  writing_back.done = [](io::Op&) noexcept {};
  host.offload.run(writing_back, write_back, &config.storage.data_path);
}

void Broker::Impl::begin_stop(Now at) {
  phase = Phase::stopping;
  RQ_SOMETIMES(sessions.size() > 0, "broker.stopped_with_connections");
  gates.stopping = true;
  topics_file.end();
  listener.close();
  lookups.end();
  owners.end();
  statsd.end();
  stop_began_at = at.mono;
  pulls.begin_stop(grace_ns(), at);
  http_server.set_farewell(HttpApi::closing());
  pulls.newest_delivery() ? api.take_only_receipts(true) : close_http_port();
  engine.end_scrub();
  gates_changed();
  grace_at = at.mono + grace_ns();
  cut_at = at.mono + std::max<std::int64_t>(0, grace_ns() - kCutBeforeGraceNs);
  if (!engine.is_a_home()) return;
  // No other Broker takes the publishes that wait for a home. HTTP jobs keep their leases, and running NSQ jobs repeat.
  cut_at = std::min(cut_at, at.mono + kLeaseWaitNs);
  grace_at = std::min(grace_at, cut_at + kLastResponsesNs);
}

void Broker::Impl::close_http_port() {
  api.take_only_receipts(false);
  receipts_until = Instant::never();
  http_server.stop_accepting();
}

// A job that is already older than the grace period is unlikely to end within it. Its lease is saved instead.
Instant Broker::Impl::receipts_awaited_until() {
  const std::optional<Instant> newest = pulls.newest_delivery();
  if (!newest) return stop_began_at;
  return std::min(*newest + grace_ns(), config.in_pod ? Instant::never() : stop_began_at + kLeaseWaitNs);
}

// The HTTP port takes receipts for as long as the stop waits for a job, also for one of an NSQ consumer.
void Broker::Impl::step_stop(Now at) {
  if (api.takes_only_receipts()) {
    const Instant until = receipts_awaited_until();
    receipts_until = until > at.mono ? until : Instant::never();
    const bool waits_for_jobs = sessions.size() > 0 || until > at.mono;
    if (!pulls.newest_delivery() || !waits_for_jobs || at.mono >= cut_at) close_http_port();
    // The leases are saved last, so a client that has stopped reading or sending must not use up the time until the kill.
    if (pulls.newest_delivery() && !waits_for_jobs && !config.in_pod) {
      grace_at = std::min(grace_at, std::max(at.mono, stop_began_at + kLeaseWaitNs) + kLastResponsesNs);
      cut_at = std::min(cut_at, grace_at + -kCutBeforeGraceNs);
    }
  }
  if (at.mono >= cut_at) {
    cut_at = Instant::never();
    sessions.for_each([](Session& session) { session.cut(); });
    feeds.cut_all();
  }
  const bool others_done = sessions.size() == 0 && feeds.size() == 0 && node_budget.used() == 0;
  const bool finished = others_done && !api.takes_only_receipts() && http_server.connections() == 0;
  if (!finished && at.mono < grace_at) return;
  if (!finished) {
    host.log.log(io::Level::warn, "grace_expired",
                 fmt::format("tcp={} http={} websocket={}", sessions.size(), http_server.connections(), feeds.size()));
  }
  http_server.close_all();
  phase = Phase::flushing;
  grace_at = cut_at = Instant::never();
  released = engine.metrics().in_flight_messages;
  std::vector<storage::SavedLease> leases = pulls.release_all(at);
  for (const storage::SavedLease& lease : leases) released -= lease.jobs.size();
  engine.stop(std::move(leases));
}

std::vector<std::pair<const char*, const io::Listener*>> Broker::Impl::listeners() const {
  std::vector<std::pair<const char*, const io::Listener*>> out{{"TCP", &listener}};
  if (config.network.http_address != kNoListener) out.emplace_back("HTTP", &http_server.listener());
  if (config.network.https_address) out.emplace_back("HTTPS", &http_server.tls_listener());
  return out;
}

bool Broker::Impl::step(Now at) {
  const Phase before = phase;
  if (phase == Phase::ended || phase == Phase::idle) return false;
  const bool overdue = engine.write_overdue();
  guard.set_write_overdue(overdue, at);
  gates.disk_pressure = guard.pressure() || overdue;
  gates.disk_starved = guard.starved();
  gates.disk_key = guard.key();
  gates.charges_max = guard.charges_max();
  check_fault(at);
  if (stop_requested && config.throwaway && grace_ns() == 0) end(0, "");  // Nothing is worth a flush.
  switch (phase) {
    case Phase::binding:
      if (const auto all = listeners(); const io::Listener* failed = first_failed(all)) {
        end(1, failed->failure());
      } else if (stop_requested) {
        end(0, "");
      } else if (!topics_file.error().empty()) {
        end(1, topics_file.error());
      } else if (!users_file.error().empty()) {
        end(1, users_file.error());
      } else if (!tokens.failure().empty()) {
        end(1, tokens.failure());
      } else if (std::ranges::all_of(all, [](const auto& each) { return each.second->listening(); }) && topics_file.known() &&
                 users_file.known() && tokens.known()) {
        phase = Phase::importing;
        if (config.network.advertised_tcp_port == 0) config.network.advertised_tcp_port = listener.port();
        if (config.network.advertised_http_port == 0) config.network.advertised_http_port = http_server.port();
        if (config.storage.nsqd_data_path) from_nsqd.emplace(host, migration_options(config, *config.storage.nsqd_data_path));
      }
      break;
    case Phase::importing:
      step_import(at);
      break;
    case Phase::opening:
      if (stop_requested && grace_at == Instant::never()) grace_at = at.mono + grace_ns();
      if (engine.state() == queue::EngineState::open) {
        phase = Phase::catching_up;
        scheduler.begin(at);
        grace_at = Instant::never();
        if (stop_requested || !from_nsqd || from_nsqd->state() != MigrationState::behind) {
          begin_measuring();
        } else {
          guard.begin();
          from_nsqd->catch_up(engine, make_waiter(WaiterKind::migration, 0));
        }
      } else if (at.mono >= grace_at) {
        // An opening that a stop finds under way may end within the grace, so that the directory is closed as usual. Otherwise
        // nothing was answered yet, and what an opening has changed a later one finds as after a crash.
        end(0, "the opening was cut short");
      }
      break;
    case Phase::catching_up:
      step_catch_up(at);
      break;
    case Phase::measuring:
      if (guard.known() && guard.failed()) {
        start_failure = fmt::format("cannot read the free space of {}", config.storage.data_path);
        begin_stop(at);
      } else if (stop_requested) {
        begin_stop(at);
      } else if (guard.known() && !statsd.starting() && !writing_back.in_flight) {
        phase = Phase::serving;
        vitals.expire(at);
        listener.enable();
        lookups.begin(config.network.advertised_tcp_port, config.network.advertised_http_port);
        owners.begin();
        host.log.log(io::Level::info, "serving",
                     fmt::format("node_id={} tcp={} http={} format=7 topics={}", config.node.id, listener.port(),
                                 http_server.port(), engine.recovered_topics()));
        for (const auto& [protocol, each] : listeners())
          if (config.logs_listeners)
            host.log.log(io::Level::info, "listening",
                         fmt::format("protocol={} address={}", protocol, rq::json_quoted(each->local_address())));
        if (!engine.fences_ready())
          host.log.log(io::Level::info, "waiting_for_console",
                       R"(reason="management is enabled, so the Broker is not ready until the Console has sent its fences")");
      }
      break;
    case Phase::serving:
      if (guard.take_reading()) look_at_volume(at);
      if (stop_requested) begin_stop(at);
      break;
    case Phase::stopping:
      step_stop(at);
      break;
    case Phase::flushing:
      if (engine.state() == queue::EngineState::stopped && !owners.reading()) end(start_failure.empty() ? 0 : 1, start_failure);
      break;
    case Phase::idle:
    case Phase::ended:
      break;
  }
  return phase != before;
}

// Moves are counted once a second and not told one by one: a Topic whose consumers all fail moves thousands.
void Broker::Impl::tell_dead_letters() {
  const std::uint64_t moved = engine.metrics().dead_letter_messages;
  if (moved == letters_told) return;
  constexpr std::size_t kNamesMax = 8;
  std::vector<std::string> sources = engine.take_letter_sources();
  if (sources.size() > kNamesMax) {
    sources.resize(kNamesMax);
    sources.emplace_back("...");
  }
  host.log.log(io::Level::warn, "dead_letters",
               fmt::format("moved={} since_start={} channels=\"{}\"", moved - letters_told, moved, fmt::join(sources, ",")));
  letters_told = moved;
}

// Discards are normal for a TTL Topic, so they get one line a minute.
void Broker::Impl::tell_discards(Now at) {
  const std::uint64_t discarded = engine.metrics().ttl_discarded_messages;
  if (discarded == discards_told || at.mono < tell_discards_at) return;
  host.log.log(io::Level::info, "ttl_discard", fmt::format("messages={} since_start={}", discarded - discards_told, discarded));
  discards_told = discarded;
  tell_discards_at = at.mono + 60 * kSecond;
}

void Broker::Impl::look_at_volume(Now at) {
  audit.summarise(at.mono);
  tell_dead_letters();
  tell_discards(at);
  const std::uint64_t lacking = bytes_short(beside_reserve(guard.usage(), engine.reserve_missing()), config.storage);
  const bool disk_short = guard.pressure() || lacking > 0;
  if (guard.lacks_redrives()) guard.recall_redrives(engine.redriven_tail_bytes());
  engine.set_volume_room(guard.room_for_copies(config.queue.max_message_bytes));
  owners.on_volume(disk_short, gates.draining && !gates.frozen, at);
  const std::uint64_t reserve = std::min(queue::kReserveBytes, config.storage.max_reserve_bytes);
  const std::uint64_t missing = engine.reserve_missing();
  if (!guard.failed()) engine.hold_reserve(at, guard.usage().available, guard.room_for_reserve(reserve));
  guard.set_aside(engine.reserve_missing() - missing);
  // A failed reading says nothing about the space.
  if (disk_short && !guard.failed()) engine.release_space(lacking + 1, at, guard.pressure());
  if (guard.eviction_due(at)) engine.evict_oldest(at, at.mono - guard.pressure_since());
}

}  // namespace rq::broker
