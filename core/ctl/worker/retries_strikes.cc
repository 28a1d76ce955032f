// Which refusals count against their message.
#include <algorithm>
#include <bit>

#include "core/ctl/worker/retries.h"

namespace rq::ctl {
namespace {
constexpr std::int64_t kTogetherNs = 250 * kMillisecond;  // Connections that break within this time may have one cause.
}  // namespace

// After a pause, a rate limit lets a message through whichever it is, so the witness must follow closely. A list that is half
// full cannot wait for that, for example if the Broker is far away.
void Retries::find_witnessed(std::optional<Number> witness, Instant now) {
  constexpr std::int64_t kJustAfterNs = 40 * kMillisecond;
  static_assert(kJustAfterNs < Intake::kProbeNsFirst);
  const bool paused = now - refused_at_ > (percent_full() >= 50 ? kSecond : kJustAfterNs);
  for (auto& [number, entry] : entries_) {
    if (entry.witness != Witness::wanted) continue;
    if (paused && !entry.open) {
      entry.witness = Witness::none;
    } else if (witness) {
      entry.witness = Witness::open;
      entry.witness_number = *witness;
    }
  }
}

bool Retries::believes_witnesses() const { return std::popcount(served_) > 8 || futile_retries_ >= 128; }

// A list that is nearly full has few probes left, so the next one replaces a witness that was refused. Otherwise no witness could
// succeed where good and bad messages alternate, because the retries follow a success.
void Retries::hear_witness(Number witness, bool succeeded) {
  const bool counts = succeeded && believes_witnesses();
  const Witness otherwise = !succeeded && percent_full() >= 75 ? Witness::wanted : Witness::none;
  for (auto& [number, entry] : entries_) {
    if (number >= witness) break;
    if (entry.witness != Witness::open || entry.witness_number != witness) continue;
    entry.witness = counts && entry.open ? Witness::succeeded : otherwise;
    if (counts && !entry.open) ++entry.strikes;
  }
}

// A crash breaks the requests beside its cause too, so one strike of that kind is expected.
void Retries::doubt_strikes(const Entry& answered) {
  if (answered.busy_refusals == 0 && answered.strikes < 2) return;
  strikes_needed_ = std::min(strikes_needed_ + 1 + kStrikesPerError * answered.strikes, kStrikesMax);
  for (auto& [number, entry] : entries_)
    if (entry.strikes > 0 && entry.busy_refusals > 0 && !entry.singled_out_before) --entry.strikes;
}

void Retries::note_crash(Entry& entry, Instant now) {
  turns_ = 1;
  entry.unjudged_crash = now;
  if (entry.witness == Witness::succeeded) entry.witness = Witness::wanted;  // It says nothing about the time of the crash.
  if (entry.singled_out_before) known_crash_at_ = now;
  const auto together = [&](Instant crash) { return crash > entry.sent_at && now - crash < kTogetherNs; };
  entry.broke_alone = !together(std::exchange(crashed_at_, now));
  for (auto& [number, other] : entries_)
    if (&other != &entry && other.unjudged_crash && together(*other.unjudged_crash)) other.broke_alone = false;
}

void Retries::judge_crashes(const Entry& answered, bool succeeded) {
  if (refused_ == 0) return;
  for (auto& [number, entry] : entries_) {
    const std::optional<Instant> crash = std::exchange(entry.unjudged_crash, std::nullopt);
    if (!crash || entry.open) continue;
    if (answered.sent_at < *crash) {  // A request has survived, so the witness decides as for any refusal.
      entry.suspect = entry.has_turn;
      continue;
    }
    entry.witness = Witness::none;
    const bool cause_known = known_crash_at_ + kTogetherNs > *crash;
    if (!entry.broke_alone && cause_known) entry.suspect = entry.has_turn;
    if (!entry.broke_alone && !cause_known) ++entry.shared_crashes;
    if (entry.broke_alone && succeeded) ++entry.strikes;
  }
}

// Crashes need one strike less, because no rate limit causes them.
bool Retries::is_singled_out(const Entry& entry) const {
  return entry.strikes + (entry.busy_refusals == 0 ? 1 : 0) >= strikes_needed_;
}

// Another post before the verdict would cost the endpoint a request, and prove nothing.
bool Retries::awaits_verdict(const Entry& entry) const {
  return entry.witness == Witness::open || (entry.unjudged_crash && open_ > 0);
}

}  // namespace rq::ctl
