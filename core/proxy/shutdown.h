// The steps that the proxy and the Gateway take after SIGTERM, each at its time.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>

#include "core/base/time.h"

namespace rq::proxy {

class Shutdown {
 public:
  enum class Step : std::uint8_t {
    linger,  // report unready, but accept connections until Kubernetes has had time to remove the endpoint
    refuse,  // close the listeners
    finish,  // TCP sessions take no further command, and close after their responses
    cut,     // the grace period is over
  };

  // All times count from the signal. Lingering takes at most half of the grace period.
  Shutdown(std::int64_t linger_ns, std::int64_t finish_ns, std::int64_t grace_ns) {
    linger_ns = std::min(linger_ns, grace_ns / 2);
    after_ns_ = {0, linger_ns, std::max(linger_ns, finish_ns), grace_ns};
  }

  void request() { requested_ = true; }
  bool requested() const { return requested_; }
  bool has_taken(Step step) const { return taken_ > static_cast<std::size_t>(step); }

  // The next step, if it is due.
  std::optional<Step> take(Instant now) {
    if (requested_ && taken_ == 0) began_ = now;
    if (now < next_deadline()) return std::nullopt;
    return static_cast<Step>(taken_++);
  }
  Instant next_deadline() const {
    return requested_ && taken_ < after_ns_.size() ? began_ + after_ns_[taken_] : Instant::never();
  }

 private:
  std::array<std::int64_t, 4> after_ns_{};  // by Step
  std::size_t taken_ = 0;
  bool requested_ = false;
  Instant began_;
};

}  // namespace rq::proxy
