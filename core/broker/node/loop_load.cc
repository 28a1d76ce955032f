#include "core/broker/node/loop_load.h"

#include <algorithm>
#include <utility>

namespace rq::broker {

void LoopLoad::look(Instant now) {
  const bool first = period_began_ == Instant::never();
  if (!first && now - period_began_ < kPeriodNs) return;
  const LoopTime after = time(), before = std::exchange(before_, after);
  const Instant began = std::exchange(period_began_, now);
  if (first) return;
  const auto period_us = static_cast<std::uint64_t>((now - began) / kMicrosecond);
  busy_percent_ = std::min<std::uint64_t>(100, 100 * (after.total_us() - before.total_us()) / period_us);
  kernel_percent_ = 100 * (after.kernel_us - before.kernel_us) / period_us;
}

// Network threads take over the calls on sockets, so they help only a loop that spends much of its time in the kernel. They also
// need cores beside those of the loop and of the disk's workers. With two of them the loop is the limit again.
std::uint64_t LoopLoad::advised_io_threads() const {
  constexpr std::uint64_t kBusyPercent = 80, kKernelPercent = 25, kTakenCores = 2, kUsefulThreads = 2;
  if (io_threads_ > 0 || cores_ <= kTakenCores || busy_percent_ < kBusyPercent || kernel_percent_ < kKernelPercent) return 0;
  return std::min(cores_ - kTakenCores, kUsefulThreads);
}

}  // namespace rq::broker
