// Pushes the statistics to a statsd server once per interval.
//
//   starting  the snapshot from which the counters rise is taken, before any client is served
//   resting   until the next push
//   finding   the server's name is looked up, so that a new address is followed
//   dialling  a socket is opened
//   asking    the engine takes a snapshot
//   sending   the packets go out, spread over the interval less one second
//
//  I1 A push that finds no server takes no snapshot, so the next one carries the rise of both intervals.
//  I2 A server that is absent costs one warning, and never delays anything else.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/broker/stats/statsd_lines.h"
#include "core/config/config.h"
#include "core/queue/api/engine.h"

namespace rq::broker {

class StatsdPusher {
 public:
  StatsdPusher(io::Host& host, const Config& config, queue::Engine& engine);
  StatsdPusher(const StatsdPusher&) = delete;

  void begin();  // once the engine is open and the ports are known; does nothing without an address
  bool starting() const { return phase_ == Phase::starting; }
  void end();

  void on_stats(queue::StatsDone& done, Now now);
  void settle(Now now);
  Instant next_deadline() const;

 private:
  enum class Phase : std::uint8_t { off, starting, resting, finding, dialling, asking, sending };

  void on_done(io::Op& op);
  void send(Now now);
  void rest();
  std::int64_t interval_ns() const { return static_cast<std::int64_t>(config_.metrics.statsd_interval_ms) * kMillisecond; }

  io::Host& host_;
  const Config& config_;
  queue::Engine& engine_;
  std::optional<StatsdLines> lines_;
  Phase phase_ = Phase::off;
  io::Op op_;
  std::vector<std::string> addresses_;
  io::StreamId stream_ = io::StreamId::none;
  std::string packet_;  // what is unwritten of it
  Instant push_at_{}, began_{}, packet_at_{};
  bool failed_ = false;  // in this push
  bool warned_ = false;  // since the last push that succeeded
};

}  // namespace rq::broker
