// How busy the event loop is, and whether network threads would relieve it.
#pragma once

#include <cstdint>

#include "core/base/time.h"

namespace rq::broker {

struct LoopTime {
  std::uint64_t user_us = 0, kernel_us = 0;  // the CPU time of the loop's thread since its start
  std::uint64_t total_us() const { return user_us + kernel_us; }
};

class LoopLoad {
 public:
  static constexpr std::int64_t kPeriodNs = 10 * kSecond;

  // Without `read` the loop counts as idle.
  LoopLoad(LoopTime (*read)(), std::uint64_t cores, std::uint64_t io_threads)
      : read_(read), cores_(cores), io_threads_(io_threads) {}

  void look(Instant now);  // in every turn

  LoopTime time() const { return read_ == nullptr ? LoopTime{} : read_(); }
  std::uint64_t busy_percent() const { return busy_percent_; }  // in the last period
  std::uint64_t advised_io_threads() const;                     // 0 if they would not help

 private:
  LoopTime (*read_)();
  const std::uint64_t cores_, io_threads_;
  Instant period_began_ = Instant::never();
  LoopTime before_{};
  std::uint64_t busy_percent_ = 0, kernel_percent_ = 0;
};

}  // namespace rq::broker
