// When a Broker is slow. The proxy applies this to small publishes, and the Broker and doctor to small syncs.
//
// Each operation counts by its duration. Otherwise a disk that hangs for 2.5 s of every 3 s would look fast, because each hang is
// one operation among hundreds of quick ones.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <vector>

#include "core/base/time.h"

namespace rq::slowness {

inline constexpr std::int64_t kLeastNs = 20 * kMillisecond, kFactor = 5;

// What takes longer than this is slow, beside a Broker that takes `fastest_ns`.
constexpr std::int64_t threshold_ns(std::int64_t fastest_ns) { return std::max(kLeastNs, kFactor * fastest_ns); }

// The operations that have ended in one second.
class Second {
 public:
  void add(std::int64_t ns) {
    Bucket& bucket =
        buckets_[std::min<std::size_t>(std::bit_width(static_cast<std::uint64_t>(ns / kMicrosecond)), buckets_.size() - 1)];
    ++bucket.count;
    bucket.sum_ns += ns;
    sum_ns_ += ns;
  }
  bool empty() const { return sum_ns_ == 0; }

  // Half of the time went into operations that took about this long, or longer.
  std::int64_t median_ns() const {
    std::int64_t below_ns = 0;
    for (const Bucket& bucket : buckets_) {
      below_ns += bucket.sum_ns;
      if (2 * below_ns > sum_ns_) return bucket.sum_ns / bucket.count;
    }
    return 0;
  }

 private:
  struct Bucket {
    std::int64_t count = 0, sum_ns = 0;
  };
  std::array<Bucket, 26> buckets_{};  // by powers of two
  std::int64_t sum_ns_ = 0;
};

// A second also stands for the hang that ended in it. That has a limit, so that one long hang does not outweigh all else.
constexpr std::int64_t weight_of(std::int64_t median_ns) { return kSecond + std::min(median_ns, 3 * kSecond); }

inline std::int64_t median_of_seconds(std::vector<std::int64_t> medians_ns) {
  std::sort(medians_ns.begin(), medians_ns.end());
  std::int64_t above = 0;
  for (const std::int64_t ns : medians_ns) above += weight_of(ns);
  for (const std::int64_t ns : medians_ns) {
    above -= 2 * weight_of(ns);
    if (above <= 0) return ns;
  }
  return 0;
}

// A large commit shows no progress until it ends, so a time limit grows with its size.
inline constexpr std::int64_t kLongestCommitNs = 60 * kSecond;
constexpr std::int64_t limit_for_commit(std::int64_t limit_ns, std::uint64_t bytes) {
  const auto kib = static_cast<std::int64_t>(std::min<std::uint64_t>(bytes >> 10, 1 << 20));
  return std::min(kLongestCommitNs, limit_ns + kib * 4 * kSecond / 1'024);
}

}  // namespace rq::slowness
