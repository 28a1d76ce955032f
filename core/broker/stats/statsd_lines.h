// Turns snapshots of the statistics into statsd packets, with the names and types that nsqd uses.
//
//  I1 A counter is its rise since the snapshot before. The Broker's counters survive restarts, so the first snapshot only sets
//     where they start. A Topic or Channel that was created again counts from 0.
//  I2 A packet holds whole lines. It exceeds the configured size only if a single line does.
//  I3 Lines are made as packets are taken, so a push needs memory for its snapshot and not for its text.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/config/config.h"
#include "core/queue/api/stats.h"

namespace rq::broker {

// The configured prefix with the Broker's address for each "%s", and with a final dot unless it is empty.
std::string statsd_prefix(const Config& config);

class StatsdLines {
 public:
  explicit StatsdLines(const Config& config);

  void start_from(std::vector<queue::TopicStats> topics);
  void begin(std::vector<queue::TopicStats> topics);  // The snapshot before must be done().
  bool done() const { return rows_done_ == rows_ && text_.empty(); }
  std::string take_packet();

  // A row is a Topic, a Channel, or the figures of memory.
  std::uint64_t rows() const { return rows_; }
  std::uint64_t rows_done() const { return rows_done_; }

 private:
  struct Counted {
    std::uint64_t born = 0;  // falls only when the name is created again
    std::uint64_t messages = 0, bytes = 0, requeues = 0, timeouts = 0;
  };
  Counted rise(const std::string& name, const Counted& now);
  void add_row();
  void add_topic(const queue::TopicStats& topic);
  void add_channel(const queue::TopicStats& topic, const queue::ChannelStats& channel);
  void add_latency(const std::string& name, const queue::LatencyFigures& figures);
  void add_memory();
  void add(std::string_view name, std::string_view figure, std::uint64_t value, char type);

  const Config::Metrics& settings_;
  const std::string prefix_;
  const std::vector<std::uint64_t> quantiles_;
  std::map<std::string, Counted> before_, latest_;  // by "topic" or "topic:channel"
  std::vector<queue::TopicStats> topics_;
  std::size_t topic_ = 0, row_of_topic_ = 0;  // The Topic itself is row 0.
  std::uint64_t rows_ = 0, rows_done_ = 0;
  std::string text_;  // lines that are in no packet yet
};

}  // namespace rq::broker
