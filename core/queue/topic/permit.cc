#include "core/queue/topic/permit.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/probe.h"

namespace rq::queue {

// Until the first review, the others must assume the worst.
Permit::Permit(const Subject& subject)
    : topic_(subject.topic),
      node_id_(subject.node_id),
      home_(subject.home),
      has_moved_(subject.has_moved),
      claim_{.channel = std::string(subject.channel), .holds = true} {}

void Permit::grant() {
  step_ = at_home() ? Step::running : Step::waiting;
  has_given_up_ = !at_home();
  has_asked_ = has_lost_patience_ = false;
  claim_.ticket = 0;
  claim_.holds = at_home();
  obstacle_ = {};
}

void Permit::begin_part(bool is_last) {
  is_in_last_part_ = is_last;
  step_ = Step::waiting;
  has_asked_ = has_given_up_ = false;
  ask_at_ = {};
  claim_.ticket = 0;
}

void Permit::review(const Work& work, const OtherShares& shares, Now now) {
  if (!at_home()) ask(work, now);
  const Others others = look_at(shares.of(topic_), now.mono);
  advance(others, shares, now.mono);
  note_progress(work, others, now.mono);
  claim_.holds = !has_given_up_ && (step_ != Step::waiting || work.in_flight);
  RQ_CHECK(step_ == Step::waiting || at_home() || claim_.ticket != 0);  // I2
}

// The first ticket is the age of the backlog. A later one must not go before the backlogs of the others.
void Permit::ask(const Work& work, Now now) {
  if (!has_asked_) has_given_up_ = false;  // That was grant().
  if (!work.has_jobs && !work.in_flight) {
    if (step_ == Step::running) ask_at_ = now.mono + kAskAgainNs;
    claim_.ticket = 0;
    has_given_up_ = false;
  } else if (claim_.ticket == 0 && !has_given_up_ && now.mono >= ask_at_) {
    claim_.ticket = static_cast<std::uint64_t>(std::max<std::int64_t>(1, (has_asked_ ? now.wall : work.last_publish).ms()));
  }
  has_asked_ = true;
}

Permit::Others Permit::look_at(std::span<const wire::Share> shares, Instant now) {
  Others others;
  for (const wire::Share& other : shares) {
    const auto claim = std::ranges::find(other.claims, claim_.channel, &wire::Claim::channel);
    if (other.home != home_ || claim == other.claims.end()) {
      others.disagrees = other.node_id;
      continue;
    }
    if (claim->holds) others.holds = other.node_id;
    if (claim->beat != 0 && std::exchange(beats_[other.node_id], claim->beat) != claim->beat) others.has_finished_a_job = true;
    if (claim->ticket == 0) continue;
    others.asks = true;
    if (at_home() || std::pair(claim->ticket, other.node_id) < std::pair(claim_.ticket, node_id_))
      others.goes_first = other.node_id;
  }
  disagreed_since_ = others.disagrees == 0 ? Instant::never() : std::min(disagreed_since_, now);
  if (others.disagrees != 0 && now - disagreed_since_ >= OtherShares::kPatienceNs) others.disagrees = 0;
  return others;
}

void Permit::advance(const Others& others, const OtherShares& shares, Instant now) {
  const bool wants_it = at_home() ? !others.asks : claim_.ticket != 0;
  if (step_ == Step::running && wants_it) return;
  if (!wants_it || others.goes_first != 0 || others.disagrees != 0) {  // I2, I3
    step_ = Step::waiting;
  } else if (step_ == Step::waiting) {
    step_ = Step::entering;
    entered_at_ = now;
  }
  has_waited_ = has_waited_ || !at_home() || others.disagrees != 0 || others.holds != 0 || others.asks;
  obstacle_ = at_home() || wants_it ? obstacle_among(others, shares, now) : Obstacle{};
  if (!has_waited_ && !has_moved_) obstacle_ = {};  // It is only a start.
  const bool is_confirmed = (shares.dated() > entered_at_ && shares.cover_all(now)) || needs_no_poll(shares, now);
  if (step_ != Step::entering || others.holds != 0 || !is_confirmed) return;  // I1
  RQ_SOMETIMES(!at_home(), "move: a former owner takes the permit");
  RQ_SOMETIMES(at_home() && has_waited_, "move: the home takes the permit after the others");
  step_ = Step::running;
  stalled_ns_ = 0;
  obstacle_ = {};
}

Permit::Obstacle Permit::obstacle_among(const Others& others, const OtherShares& shares, Instant now) {
  if (now - shares.dated() >= OtherShares::kRecentNs) return {wire::kWaitsForDiscovery};
  if (others.disagrees != 0) return {wire::kWaitsForFile, others.disagrees};
  if (others.holds != 0) return {wire::kWaitsForJobs, others.holds};
  if (others.goes_first != 0) return {wire::kWaitsForJobs, others.goes_first};
  return {shares.cover_all(now) ? wire::kWaitsForDiscovery : wire::kWaitsForBroker};
}

bool Permit::needs_no_poll(const OtherShares& shares, Instant now) const {  // I5
  if (has_waited_ || shares.awaits_first_answer(now)) return false;
  return !has_moved_ || (shares.cover_all(now) && !shares.may_have_other_owners(topic_));
}

void Permit::note_progress(const Work& work, const Others& others, Instant now) {  // I4
  const bool has_finished_a_job =
      std::exchange(finished_at_, work.finished_at) != work.finished_at || (may_start() && work.paced);
  owes_beat_ = (owes_beat_ || has_finished_a_job) && (claim_.ticket != 0 || others.asks);
  if (owes_beat_ && now >= beat_at_) {
    claim_.beat = std::max(claim_.beat + 1, static_cast<std::uint64_t>(now.ns / kSecond));
    beat_at_ = now + kBeatNs;
    owes_beat_ = false;
  }
  const Instant since = std::min(std::exchange(reviewed_at_, now), now);
  const bool is_moving = at_home() ? step_ != Step::running : claim_.ticket != 0;
  if (!is_moving || others.has_finished_a_job || (has_finished_a_job && !has_lost_patience_)) {
    stalled_ns_ = 0;
  } else if (work.has_workers) {
    stalled_ns_ += now - since;
  }
  has_lost_patience_ = stalled_ns_ >= OtherShares::kPatienceNs;
  if (!has_lost_patience_ || step_ != Step::running) return;
  RQ_SOMETIMES(true, "move: a holder that finishes nothing gives up the permit");
  has_given_up_ = true;
  step_ = Step::waiting;
  claim_.ticket = 0;
}

}  // namespace rq::queue
