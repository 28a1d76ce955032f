// Whether the endpoint of `consume --post` is down, and how many messages the worker may take meanwhile.
//
//  I1 An outage begins with a refusal. It ends when the endpoint answers a request that was sent after that refusal.
//  I2 During an outage the worker takes no message while it holds one to try the endpoint with. Without one it takes one.
//  I3 A refusal from an endpoint that was reached may concern only that message, as when a function crashes on it or its
//     tenant is over a limit. Such a message must not stop the others, so the worker then tries one more, after pauses that
//     grow quickly.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "core/base/time.h"

namespace rq::ctl {

class Outage {
 public:
  static constexpr std::int64_t kProbeNsFirst = kSecond, kProbeNsMax = 600 * kSecond, kProbeGrowth = 4;

  bool lasts() const { return since_.has_value(); }
  bool covers(Instant sent) const { return since_ && sent >= *since_; }
  Instant probe_at() const { return probe_at_; }

  void begin(Instant now) {
    if (lasts()) return;
    since_ = now;
    probe_ns_ = kProbeNsFirst;
  }
  void doubt(Instant now) {
    if (lasts()) probe_at_ = std::min(probe_at_, now + probe_ns_);
  }
  // True if the outage ends with it.
  bool answered(Instant sent) {
    if (!covers(sent)) return false;
    since_.reset();
    probe_at_ = Instant::never();
    return true;
  }
  void message_taken(Instant now) {
    if (now < probe_at_) return;
    probe_ns_ = std::min(probe_ns_ * kProbeGrowth, kProbeNsMax);
    probe_at_ = now + probe_ns_;
  }
  std::uint64_t intake(bool holds_a_message, Instant now) const {
    if (!lasts()) return UINT64_MAX;
    return !holds_a_message || now >= probe_at_ ? 1 : 0;
  }

 private:
  std::optional<Instant> since_;
  Instant probe_at_ = Instant::never();
  std::int64_t probe_ns_ = kProbeNsFirst;
};

}  // namespace rq::ctl
