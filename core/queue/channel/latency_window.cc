#include "core/queue/channel/latency_window.h"

#include <algorithm>
#include <bit>

namespace rq::queue {
namespace {

// A bucket holds the values that agree in their six highest bits.
std::uint64_t bucket_middle(std::uint64_t ns) {
  const int dropped = static_cast<int>(std::bit_width(ns)) - 6;
  return dropped <= 0 ? ns : (ns >> dropped << dropped) + (std::uint64_t{1} << (dropped - 1));
}

}  // namespace

LatencySamples::Bucket& LatencySamples::bucket_at(std::uint64_t middle_ns) {
  const auto at = std::ranges::lower_bound(buckets_, middle_ns, {}, &Bucket::middle_ns);
  return at != buckets_.end() && at->middle_ns == middle_ns ? *at : *buckets_.insert(at, {middle_ns, 0});
}

void LatencySamples::add(std::uint64_t ns) {
  ++bucket_at(bucket_middle(ns)).count;
  ++count_;
  largest_ns_ = std::max(largest_ns_, ns);
}

void LatencySamples::add(const LatencySamples& other) {
  for (const Bucket& bucket : other.buckets_) bucket_at(bucket.middle_ns).count += bucket.count;
  count_ += other.count_;
  largest_ns_ = std::max(largest_ns_, other.largest_ns_);
}

LatencyFigures LatencySamples::figures(std::span<const std::uint64_t> quantiles) const {
  __extension__ using Wide = unsigned __int128;
  LatencyFigures out{count_, {}};
  if (count_ == 0) return out;
  for (const std::uint64_t quantile : quantiles) {
    const auto rank = static_cast<std::uint64_t>((Wide{count_} * quantile + kWholeQuantile - 1) / kWholeQuantile);
    if (rank >= count_) {
      out.values_ns.push_back(largest_ns_);
      continue;
    }
    auto at = buckets_.begin();
    for (std::uint64_t seen = at->count; seen < rank; seen += at->count) ++at;
    out.values_ns.push_back(std::min(at->middle_ns, largest_ns_));
  }
  return out;
}

void LatencyWindow::add(std::int64_t timestamp_ns, Now now) {
  const std::int64_t number = now.mono.ns / half_ns_;
  Half& half = halves_[static_cast<std::size_t>(number & 1)];
  if (half.number != number) half = {number, {}};
  const auto age = static_cast<std::uint64_t>(now.wall.ns) - static_cast<std::uint64_t>(timestamp_ns);
  half.samples.add(timestamp_ns < now.wall.ns ? age : 0);
}

LatencySamples LatencyWindow::recent(Instant now) const {
  LatencySamples out;
  for (const Half& half : halves_)
    if (half.number + 1 >= now.ns / half_ns_) out.add(half.samples);
  return out;
}

}  // namespace rq::queue
