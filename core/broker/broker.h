// The Broker: one shard that owns the queue engine, the NSQ listener with its sessions, and the HTTP server; it opens, drains
// and stops them in order.
//
//   starting  both ports are bound, then the data directory is opened; HTTP serves meanwhile
//   serving   TCP accepts
//   stopping  request_stop(): publishes refused, deliveries stopped, sessions end, the engine is flushed
//   ended     ended() says how: the process ends with that
//
//  I1 A wrong thing on one connection never reaches another one.
//  I2 After a storage fault the process ends within 250 ms.
//  I3 An idle connection costs nothing per turn: it is one entry in a heap of deadlines.
#pragma once

#include <memory>
#include <string>

#include "core/base/byte_budget.h"
#include "core/broker/engine_options.h"
#include "core/broker/node/counters.h"
#include "core/broker/node/server_view.h"
#include "core/config/config.h"
#include "core/http/server.h"
#include "core/io/program.h"
#include "core/wire/access_state.h"

namespace rq::broker {

class LiveFeeds;

class Broker final : public io::Program, public ServerView {
 public:
  Broker(io::Host& host, io::Turn& turn, Config config, const Process& process = {});
  ~Broker() override;
  Broker(const Broker&) = delete;
  Broker& operator=(const Broker&) = delete;

  bool serving() const;  // directory open, TCP accepting

  // Refuses publishes, and with `freeze` stops deliveries. Memory only.
  void set_drain(bool enabled, bool freeze) override;
  void hand_over() override;
  bool starting() const override;
  bool behind_nsqd() const override;
  bool draining() const;
  bool frozen() const;

  // True when nothing is queued or on its way: no pending answer, no unsent output, engine quiet.
  bool quiet() const;
  void check_invariants() const;

  // io::Program
  void start(Now now) override;
  void request_stop() override;
  const io::End* ended() const override;
  void expire(Now now) override;
  void settle(Now now) override;
  Instant next_deadline() const override;

  // What it is made of, and its figures, for its process and for tests.
  const Config& config() const;
  queue::Engine& engine();
  LiveFeeds& live_feeds();
  const BrokerCounters& counters() const;
  ByteBudget& node_budget();
  const http::Server& http_server() const;
  std::uint64_t tcp_connections() const;
  bool has_client(std::string_view client_id) const;
  std::uint64_t websocket_connections() const;
  bool disk_pressure() const;
  wire::AccessState access_state() const;
  std::uint64_t publish_bytes_in_flight() const;
  std::uint64_t receive_bytes_held() const;  // of chunks of the pool, whoever keeps them: what was received and is not let go yet
  std::uint16_t tcp_port() const;            // the actual one, for tests that listen on port 0

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace rq::broker
