// The settings that a new Topic may still copy from its other owners: the delivery policy and the pause.
//
//  I1 Each is decided once, by two equal complete answers that are kStableNs apart, and never after a local setting.
#pragma once

#include <optional>

#include "core/queue/engine.h"

namespace rq::queue {

class Inheritance {
 public:
  static constexpr std::int64_t kStableNs = 10 * kSecond;

  bool policy_pending = false, pause_pending = false;
  bool pending() const { return policy_pending || pause_pending; }

  // Takes what a complete answer says. True once it has said the same for long enough.
  bool stable(const AgreedSettings& settings, Instant dated, Instant now) {
    if (since_ && settings == seen_) return dated - *since_ >= kStableNs;
    seen_ = settings;
    since_ = now;
    return false;
  }

 private:
  AgreedSettings seen_;
  std::optional<Instant> since_;
};

}  // namespace rq::queue
