// How long a Channel's recent messages took from their timestamp to their FIN, as quantiles.
//
//  I1 Time is cut into halves of the window. A reading covers the current half and the one before it.
//  I2 A quantile differs from the sample of its rank by at most 1/64 of that sample. The largest one is exact.
//  I3 Memory grows with the number of buckets in use, of which there are fewer than 2,048.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <vector>

#include "core/base/time.h"

namespace rq::queue {

inline constexpr std::uint64_t kWholeQuantile = 1'000'000'000;  // Quantiles are counted in parts of this.

struct LatencyFigures {
  std::uint64_t count = 0;
  std::vector<std::uint64_t> values_ns;  // one for each quantile; empty without samples
  std::uint64_t value_ns(std::size_t index) const { return index < values_ns.size() ? values_ns[index] : 0; }
};

class LatencySamples {
 public:
  void add(std::uint64_t ns);
  void add(const LatencySamples& other);
  LatencyFigures figures(std::span<const std::uint64_t> quantiles) const;
  std::size_t buckets() const { return buckets_.size(); }

 private:
  struct Bucket {
    std::uint64_t middle_ns = 0, count = 0;
  };
  Bucket& bucket_at(std::uint64_t middle_ns);

  std::vector<Bucket> buckets_;  // ascending
  std::uint64_t count_ = 0, largest_ns_ = 0;
};

class LatencyWindow {
 public:
  explicit LatencyWindow(std::int64_t window_ns) : half_ns_(window_ns > 1 ? window_ns / 2 : 1) {}

  void add(std::int64_t timestamp_ns, Now now);  // A timestamp in the future counts as no latency.
  LatencySamples recent(Instant now) const;

 private:
  struct Half {
    std::int64_t number = 0;
    LatencySamples samples;
  };
  std::int64_t half_ns_;
  std::array<Half, 2> halves_;  // by the parity of their numbers
};

}  // namespace rq::queue
