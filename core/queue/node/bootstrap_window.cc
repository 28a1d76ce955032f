#include "core/queue/node/bootstrap_window.h"

#include <algorithm>
#include <utility>

namespace rq::queue {
namespace {
// With a short window, the ordinary age of an answer raises no alarm.
constexpr std::int64_t kAnswerAgeNs = 15 * kSecond;
}  // namespace

BootstrapWindow::BootstrapWindow(std::uint64_t seconds, bool extends)
    : window_ns_(static_cast<std::int64_t>(std::min<std::uint64_t>(seconds, 1ull << 33)) * kSecond), extends_(extends) {}

void BootstrapWindow::open(Now now, std::optional<WallTime> newest_message) {
  opened_ = now.mono;
  if (newest_message && newest_message->ns > 0) downtime_ns_ = std::max<std::int64_t>(0, now.wall.ns - newest_message->ns);
}

void BootstrapWindow::set_extends(bool extends, Instant now) {
  if (std::exchange(extends_, extends) == extends) return;
  complete_.reset();
  if (opened_ != Instant::never()) opened_ = now;
}

std::int64_t BootstrapWindow::extension_ns(Now now) const {
  if (!extends_) return 0;
  return complete_ ? std::clamp<std::int64_t>(now.mono - *complete_, 0, kExtensionNs) : kExtensionNs + downtime_ns_;
}

bool BootstrapWindow::extension_ended(Now now) const {
  if (!extends_ || opened_ == Instant::never()) return false;
  const std::int64_t age_ns = now.mono - complete_.value_or(opened_);
  return age_ns > kExtensionNs || (disk_short_ && age_ns > std::max(window_ns_, kAnswerAgeNs));
}

bool BootstrapWindow::awaits_answer(Now now) const {
  return extends_ && !(complete_ && now.mono - *complete_ <= kAnswerAgeNs) && !extension_ended(now);
}

}  // namespace rq::queue
