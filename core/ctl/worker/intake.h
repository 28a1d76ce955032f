// How many new messages `consume --post` takes while its endpoint refuses some.
//
// An outage and a row of bad messages look alike until another message is tried, but every message that is taken may lose an
// attempt. So the intake is either open, or narrowed to single probes whose pauses grow.
//
//  I1 It narrows when unexplained refusals of new messages outnumber the answers by kRefusalsMin. An endpoint that has just
//     served many messages is granted more, so that the messages of one failing customer can pass in a row.
//  I2 A probe that is answered admits two more, so the intake widens again if the endpoint serves most messages.
//  I3 A refused message that gets through shows that the whole endpoint was short. The others go first then, and probes wait.
//  I4 No probe goes to an endpoint that cannot be reached, because that never depends on the message.
//  I5 The first kQuickProbes after the start or an answer are at most kQuickNs apart, so that a row of bad messages passes soon.
//     Later pauses grow to a minute, or a long outage would cost an attempt each second. They grow earlier if the worker holds
//     as much as it could work off before the Broker takes it back.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/time.h"

namespace rq::ctl {

class Intake {
 public:
  static constexpr std::uint64_t kRefusalsMin = 4, kGrantedMax = 64, kQuickProbes = 128;
  static constexpr std::int64_t kQuickNs = 600 * kMillisecond;  // The rest of a second is for a place and the message.
  static constexpr std::int64_t kProbeNsFirst = 50 * kMillisecond, kProbeNsMax = 60 * kSecond;

  // What the worker holds.
  struct Held {
    std::uint64_t refused = 0;
    std::uint64_t unexplained = 0;  // Nothing has shown yet that these were refused for their own sake.
    std::optional<Instant> newest_post{};
    bool nearly_full = false;
    bool too_much_work = false;  // Another message could not be worked off in time.
  };

  void taken(const Held& held, Instant now);
  void refused(bool first_time, bool reached, Instant now);
  void answered(const Held& held, bool first_time, Instant sent, Instant now);
  void mark_down(Instant now);  // until the endpoint answers a later request

  bool narrowed(const Held& held) const;
  std::uint64_t allowance(const Held& held, Instant now) const;
  bool probe_is_due(const Held& held, Instant now) const;
  Instant probe_at() const { return probe_at_; }

 private:
  void age_answers(Instant now);

  std::optional<Instant> down_since_;
  bool reachable_ = true;
  std::uint64_t deficit_ = 0;  // refusals of new messages, less the answers to new ones
  std::uint64_t earned_probes_ = 0, recent_answers_ = 0;
  std::uint64_t probes_ = 0;  // since the start or an answer
  Instant aged_at_{}, taken_at_{}, probe_at_{};
  std::int64_t probe_ns_ = kProbeNsFirst;
};

}  // namespace rq::ctl
