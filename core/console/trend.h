// What the cluster did in the last minutes: one sample a cycle, in a ring.
//
//  I1 Rates cover the Brokers that are in both of two samples. When one came, went or restarted, the sample is a gap.
//  I2 A counter that went back has the rate 0.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>

namespace rq::console {

struct Counters {
  std::uint64_t publish_messages = 0, delivered_messages = 0, finished_messages = 0, publish_bytes = 0;
  std::uint64_t requeued_messages = 0, dead_letter_messages = 0;  // A timeout requeues its message too.
};

struct Levels {
  std::uint64_t depth = 0, waiting = 0, in_flight = 0, deferred = 0;
  std::uint64_t disk_used = 0;        // thousandths of a percent
  std::uint64_t missing_waiting = 0;  // what silent Brokers reported last
  std::uint64_t waiting_letters = 0;  // the dead letters in `waiting` and `missing_waiting`
};

struct Sample {
  std::int64_t at_ms = 0;
  std::uint64_t publish = 0, deliver = 0, finish = 0, publish_bytes = 0;  // thousandths a second
  std::uint64_t requeued = 0, dead_letters = 0;                           // since the sample before
  Levels levels;
  bool gap = false;
  bool partial = false;  // a Broker did not answer: levels are at least that
};

class Trend {
 public:
  explicit Trend(std::size_t samples_max) : samples_max_(samples_max) {}

  using ByProcess = std::map<std::uint64_t, Counters>;  // A Broker that has restarted has another key.
  void add(std::int64_t at_ms, ByProcess counters, const Levels& levels, bool partial);
  const std::deque<Sample>& samples() const { return samples_; }  // oldest first

 private:
  struct Baseline {
    std::int64_t at_ms;
    ByProcess counters;
  };
  const std::size_t samples_max_;
  std::deque<Sample> samples_;
  std::optional<Baseline> before_;
};

}  // namespace rq::console
