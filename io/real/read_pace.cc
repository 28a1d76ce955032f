#include "io/real/read_pace.h"

#include <algorithm>
#include <utility>

namespace rq::real {
namespace {

constexpr std::int64_t kPacePeriodNs = 50 * kMillisecond;
constexpr double kHarmlessBytesPerSecond = 16e6;
constexpr std::uint64_t kHarmlessReadBytes = 32 << 10;  // A due message does not wait behind the reads of a backlog.
constexpr double kDecrease = 0.75, kIncreasePerSecond = 0.1;

double seconds_of(std::int64_t ns) { return static_cast<double>(ns) / kSecond; }

}  // namespace

void ReadPace::note_commit(Instant began, Instant ended) {
  const std::lock_guard lock(mutex_);
  last_commit_ = ended;
  commits_ns_.push_back(ended - began);
  if (ended - period_began_ >= kPacePeriodNs) end_period(ended);
}

Instant ReadPace::note_read(std::uint64_t bytes, Instant now) {
  const std::lock_guard lock(mutex_);
  bytes_ += bytes;
  if (limit_ == 0 || now >= last_commit_ + kMemoryNs) return now;
  const Instant turn = std::max(paid_until_, now);
  paid_until_ = std::min(turn + static_cast<std::int64_t>(static_cast<double>(bytes) / limit_ * kSecond), now + kMemoryNs);
  return bytes <= kHarmlessReadBytes ? now : turn;
}

void ReadPace::end_period(Instant now) {
  const std::int64_t period_ns = now - std::exchange(period_began_, now);
  const double rate = static_cast<double>(std::exchange(bytes_, 0)) / seconds_of(period_ns);
  std::ranges::sort(commits_ns_);
  const std::int64_t median_ns = commits_ns_[commits_ns_.size() / 2];
  commits_ns_.clear();
  const bool reading = rate >= kHarmlessBytesPerSecond;
  if (!reading || median_ns < usual_ns_) usual_ns_ += (median_ns - usual_ns_) / 4;
  if (!reading || median_ns <= usual_ns_ + std::max(usual_ns_ / 2, kMillisecond / 2)) {
    in_vain_ns_ = 0;
    limit_ *= 1 + kIncreasePerSecond * seconds_of(period_ns);
    if (limit_ > peak_ * 3 / 2) limit_ = peak_ = 0;
    return;
  }
  peak_ = std::max(peak_, rate);
  const double wanted = kDecrease * (limit_ > 0 ? limit_ : rate);
  limit_ = std::max({wanted, peak_ / 2, kHarmlessBytesPerSecond});  // I2
  if (wanted < limit_) in_vain_ns_ += period_ns;
  if (in_vain_ns_ < kMemoryNs / 2) return;
  usual_ns_ = median_ns;  // I3
  limit_ = peak_ = 0;
  in_vain_ns_ = 0;
}

}  // namespace rq::real
