// How long one Broker has recently taken for small publishes: a median for each second that had any.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/slowness.h"

namespace rq::proxy {

class Latencies {
 public:
  static constexpr std::int64_t kSpellNs = 10 * kSecond, kKeptNs = 60 * kSecond;
  static constexpr std::int64_t kCurrentNs = 5 * kSecond;  // A spell that ended earlier says nothing about the present.
  static constexpr std::size_t kSpellSecondsMin = 5, kMedianSecondsMin = 3, kBaselineSeconds = 10;

  void add(std::int64_t ns) { running_.add(ns); }
  void end_second(Instant now);

  // The start of a spell of at least kSpellNs that goes on, and for two thirds of which publishes took longer than `ns`.
  std::optional<Instant> spell_above(std::int64_t ns, Instant now) const;
  std::optional<std::int64_t> median_since(Instant since) const;
  // The time that other Brokers are compared with. A few publishes can be quick by luck, so this is the median since then, or
  // that of the last kBaselineSeconds with work if it's higher.
  std::optional<std::int64_t> baseline_since(Instant since) const;
  bool worked_throughout(Instant since, Instant now) const;  // in the first third of that time, and in the last

 private:
  struct Ended {
    Instant end;
    std::int64_t median_ns = 0;
  };

  slowness::Second running_;
  std::vector<Ended> seconds_;  // the oldest first
};

}  // namespace rq::proxy
