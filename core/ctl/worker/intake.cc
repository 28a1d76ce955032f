#include "core/ctl/worker/intake.h"

#include <algorithm>

namespace rq::ctl {

void Intake::taken(const Held& held, Instant now) {
  taken_at_ = now;
  if (!narrowed(held)) return;
  if (earned_probes_ > 0) return void(--earned_probes_);
  const bool quick = ++probes_ < kQuickProbes && !held.too_much_work;
  probe_ns_ = std::min(probe_ns_ + probe_ns_ / 3, quick ? kQuickNs : kProbeNsMax);
  probe_at_ = now + probe_ns_;
}

void Intake::refused(bool first_time, bool reached, Instant now) {
  reachable_ = reached;
  if (!reached) mark_down(now);
  if (!first_time) return;
  age_answers(now);
  ++deficit_;
  probe_at_ = probe_ns_ > kQuickNs ? now + probe_ns_ : std::min(now + probe_ns_, taken_at_ + kQuickNs);
}

void Intake::answered(const Held& held, bool first_time, Instant sent, Instant now) {
  if (!down_since_ || sent >= *down_since_) {
    down_since_.reset();
    reachable_ = true;
  }
  probes_ = 0;
  if (first_time) {
    age_answers(now);
    ++recent_answers_;
    if (deficit_ > 0) --deficit_;
    earned_probes_ = !narrowed(held) ? 0 : held.nearly_full ? 1 : earned_probes_ + 2;
    probe_ns_ = kProbeNsFirst;
    probe_at_ = std::min(probe_at_, now + probe_ns_);
  } else {
    recent_answers_ = earned_probes_ = 0;
    if (!held.too_much_work) probe_ns_ = std::min(probe_ns_, kQuickNs);
    probe_at_ = now + probe_ns_;
  }
  deficit_ = std::min(deficit_, held.refused);
}

void Intake::mark_down(Instant now) { down_since_ = down_since_.value_or(now); }

// Only recent answers count, so that the endpoint can soon work off what was taken on the strength of them.
void Intake::age_answers(Instant now) {
  constexpr std::int64_t kHalfLifeNs = 30 * kSecond;
  const std::int64_t halvings = (now - aged_at_) / kHalfLifeNs;
  recent_answers_ >>= std::min<std::int64_t>(halvings, 63);
  aged_at_ = aged_at_ + halvings * kHalfLifeNs;
}

bool Intake::narrowed(const Held& held) const {
  return down_since_ || held.nearly_full ||
         std::min(deficit_, held.unexplained) >= kRefusalsMin + std::min(recent_answers_ / 2, kGrantedMax);
}

bool Intake::probe_is_due(const Held& held, Instant now) const {
  const bool quick = probes_ < kQuickProbes && !held.too_much_work;
  return quick && narrowed(held) && reachable_ && now >= std::max(probe_at_, taken_at_ + kQuickNs);
}

std::uint64_t Intake::allowance(const Held& held, Instant now) const {
  if (!narrowed(held)) return UINT64_MAX;
  if (held.refused == 0 && held.newest_post < down_since_) return 1;  // It has nothing to try the endpoint with.
  if (!reachable_) return 0;
  return std::max<std::uint64_t>(earned_probes_, now >= probe_at_ ? 1 : 0);
}

}  // namespace rq::ctl
