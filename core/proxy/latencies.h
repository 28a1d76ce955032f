// How long one Broker has recently taken for small publishes: a median for each second that had any.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/time.h"

namespace rq::proxy {

std::int64_t upper_median(std::vector<std::int64_t> values);  // of at least one

class Latencies {
 public:
  static constexpr std::int64_t kSpellNs = 10 * kSecond, kKeptNs = 60 * kSecond;
  static constexpr std::int64_t kCurrentNs = 5 * kSecond;  // A spell that ended earlier says nothing about the present.
  static constexpr std::size_t kSpellSecondsMin = 5, kMedianSecondsMin = 3;

  // The shortest recent time that covers kSpellNs and has kSpellSecondsMin seconds with publishes.
  struct Spell {
    Instant since;
    std::int64_t least_ns = 0;  // Its first second, its last one and three quarters of all took at least this.
  };

  void add(std::int64_t ns) { latest_ns_[count_++ % latest_ns_.size()] = ns; }
  void end_second(Instant now);

  std::optional<Spell> spell(Instant now) const;
  std::optional<std::int64_t> median_since(Instant since) const;

 private:
  struct Second {
    Instant end;
    std::int64_t median_ns = 0;
  };

  std::array<std::int64_t, 32> latest_ns_{};  // of the running second
  std::size_t count_ = 0;
  std::vector<Second> seconds_;  // the oldest first
};

}  // namespace rq::proxy
