// What a Broker is made of. Its life (broker_life.cc) is a row of phases; its turn (broker.cc) runs the machines.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/byte_budget.h"
#include "core/broker/broker.h"
#include "core/broker/clients/live_feeds.h"
#include "core/broker/clients/session_table.h"
#include "core/broker/engine_options.h"
#include "core/broker/http/http_api.h"
#include "core/broker/node/disk_guard.h"
#include "core/broker/node/scheduler.h"
#include "core/broker/node/topics_file.h"
#include "core/broker/node/users_file.h"
#include "core/broker/node/vitals_watch.h"
#include "core/broker/peers/lookup_registration.h"
#include "core/broker/peers/owner_follower.h"
#include "core/broker/stats/statsd_pusher.h"
#include "core/io/listener.h"
#include "core/migration/migration.h"

namespace rq::broker {

struct Broker::Impl {
  enum class Phase : std::uint8_t {
    idle,
    binding,
    importing,
    opening,
    catching_up,
    measuring,
    serving,
    stopping,
    flushing,
    ended
  };

  Impl(io::Host& host_, io::Turn& turn, Config config_, const Process& process, ServerView& broker)
      : host(host_),
        config(std::move(config_)),
        node_budget(config.limits.node_publish_inflight_bytes),
        disk(host.disk, turn),
        engine_host{host.clock, host.waker, disk, host.net, host.offload, host.log, host.random, host.chaos},
        engine(engine_host, engine_options(config, process, host.clock.wall())),
        vitals(host.log, disk, engine, {process.loop_time, process.cores, config.network.io_threads}),
        topics_file(host, config, process.topics_parser, engine),
        scheduler(host.log, config, engine, gates, node_budget, counters),
        guard(host, config.storage),
        tokens(host, config.security),
        users_file(host, config.security.users_file, process.users_parser),
        access(host, access_settings(config)),
        audit(host.log),
        listener(host),
        auth(host, config),
        lookups(host, config, pool),
        owners(host, config, engine),
        statsd(host, config, engine),
        env{host, turn, config, engine, pool, node_budget, counters, gates, auth, access, dirty, identify_limits(config)},
        sessions(env),
        feeds(host, config, engine, pool, counters, gates, auth),
        pulls(config, engine, gates, counters),
        api({host,        config,
             engine,      node_budget,
             counters,    gates,
             guard,       vitals,
             topics_file, scheduler,
             tokens,      users_file,
             auth,        access,
             audit,       lookups,
             owners,      sessions,
             feeds,       pulls,
             broker,      host.clock.wall().ns / kSecond}),
        write_back(process.write_back) {}

  static access::Watch::Settings access_settings(const Config& config);

  // --- life
  bool step(Now now);  // true when the phase changed
  void step_import(Now now);
  void step_catch_up(Now now);
  void begin_measuring();
  void begin_stop(Now now);
  std::vector<std::pair<const char*, const io::Listener*>> listeners() const;  // those in use, with their protocols
  void step_stop(Now now);
  Instant receipts_awaited_until();
  void close_http_port();
  std::int64_t grace_ns() const { return static_cast<std::int64_t>(config.shutdown.grace_seconds) * kSecond; }
  void check_fault(Now now);
  void look_at_volume(Now now);
  void tell_dead_letters();
  void tell_discards(Now at);
  void end(int status, std::string why);
  // --- the turn
  void accept_connections(Now now);
  void run_machines(Now now);
  void route(Now now);
  bool apply_users(Now now);  // true when they have changed
  void count_storage_errors(const queue::Events& events);
  void gates_changed() {
    sessions.for_each([](Session& session) { session.gates_changed(); });
    feeds.gates_changed(now);
  }

  io::Host& host;
  Config config;
  ChunkPool pool;  // outlives everything that may hold a slice
  Gates gates;
  BrokerCounters counters;
  ByteBudget node_budget;
  WatchedDisk disk;
  io::Host engine_host;  // with that disk
  queue::Engine engine;
  VitalsWatch vitals;
  TopicsFile topics_file;
  Scheduler scheduler;
  std::optional<migration::Migration> from_nsqd;  // with storage.nsqd_data_path
  DiskGuard guard;
  TokenClasses tokens;
  UsersFile users_file;
  access::Watch access;
  AuditLog audit;
  io::Listener listener;
  AuthService auth;
  LookupRegistration lookups;
  OwnerFollower owners;
  StatsdPusher statsd;
  std::vector<std::uint32_t> dirty;
  SessionEnv env;
  SessionTable sessions;
  LiveFeeds feeds;
  Pulls pulls;
  HttpApi api;
  http::Server& http_server = api.server();
  decltype(Process::write_back) write_back;
  io::Op writing_back;

  Phase phase = Phase::idle;
  std::optional<io::End> ended;
  std::uint64_t released = 0;       // in flight when the flush began, without a saved lease
  std::uint64_t letters_told = 0;   // dead letters of which the log knows
  std::uint64_t discards_told = 0;  // likewise, messages that a TTL has discarded
  Instant tell_discards_at{};
  bool stop_requested = false;
  std::string start_failure;  // One that follows the opening takes the way of a stop, which saves the restored leases again.
  Instant cut_at = Instant::never(), grace_at = Instant::never(), fault_exit_at = Instant::never();
  Instant stop_began_at{};
  Instant receipts_until = Instant::never();  // when the stop next asks whether it still waits for HTTP workers
  queue::Events routing;
  Now now;  // of the latest turn
};

}  // namespace rq::broker
