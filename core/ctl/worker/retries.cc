#include "core/ctl/worker/retries.h"

#include <algorithm>
#include <tuple>

#include "core/base/check.h"

namespace rq::ctl {

// ---- posts

void Retries::post_new(Number number, std::uint64_t bytes, bool singled_out_before, Instant now) {
  if (!singled_out_before) intake_.taken(held(), now);
  find_witnessed(singled_out_before ? std::nullopt : std::optional(number), now);
  in_a_row_ = 0;
  Entry& entry = entries_.emplace(number, Entry{bytes, singled_out_before}).first->second;
  take_place(entry);
  post(entry, now);
}

std::optional<Retries::Number> Retries::take_retry(Instant now) {
  if (now < post_at(now)) return std::nullopt;
  const auto first = std::ranges::min_element(entries_, {}, [&](const auto& each) {
    return std::tuple(!is_urgent(each.second, now), due_at(each.second), each.second.sent_at);
  });
  Entry& entry = first->second;
  in_a_row_ = in_a_row_ % kInARowMax + 1;
  rest_until_ = now + kPauseNsFirst;
  if (entry.suspect && !std::exchange(entry.has_turn, true)) ++turns_taken_;
  if (entry.needs_own_turn()) turns_ = 1;
  take_place(entry);
  return first->first;
}

void Retries::post_again(Number number, Instant now) {
  find_witnessed(std::nullopt, now);
  post(entries_.at(number), now);
}

void Retries::put_back(Number number, bool postponed) {
  Entry& entry = entries_.at(number);
  RQ_CHECK(entry.open && entry.refusals > 0);
  --open_;
  entry.open = false;
  entry.postponed = postponed;
  if (std::exchange(entry.has_turn, false)) --turns_taken_;
}

void Retries::resume(Number number) {
  if (const auto found = entries_.find(number); found != entries_.end()) found->second.postponed = false;
}

void Retries::take_place(Entry& entry) {
  RQ_CHECK(!entry.open && !entry.postponed && open_ < places_);
  ++open_;
  entry.open = true;
  entry.witness = Witness::none;
}

void Retries::post(Entry& entry, Instant now) {
  entry.sent_at = now;
  entry.witness = Witness::wanted;
  if (!entry.crashes() && now < others_turn_until_) others_turn_until_ = Instant::never();
}

// ---- their ends

void Retries::refused(Number number, Refusal kind, Instant not_before, Instant now) {
  Entry& entry = entries_.at(number);
  const bool first_time = entry.refusals++ == 0, reached = kind != Refusal::unreachable;
  entry.open = false;
  --open_;
  refused_at_ = now;
  if (first_time) {
    ++refused_;
    refused_bytes_ += entry.bytes;
    entry.hold_until = now + hold_ns_;
  } else {
    ++futile_retries_;
    rest_until_ = std::max(rest_until_, now + kPauseNsFirst);
  }
  if (first_time && !entry.singled_out_before) served_ = static_cast<std::uint16_t>(served_ << 1);
  intake_.refused(first_time && !entry.singled_out_before, reached, now);
  hear_witness(number, false);
  if (kind == Refusal::busy) ++entry.busy_refusals;
  if (kind == Refusal::crash) note_crash(entry, now);
  if (reached && entry.witness == Witness::succeeded) ++entry.strikes;
  if (!reached || entry.witness == Witness::succeeded) entry.witness = Witness::none;
  // A suspect that has not reached the endpoint keeps its turn, or it could always meet the restart after another's crash.
  if (reached) {
    if (std::exchange(entry.has_turn, false)) --turns_taken_;
    entry.suspect = kind == Refusal::crash;
    if (entry.singled_out_before) entry.strikes = kStrikesMax;
  }
  if (now >= entry.hold_until) entry.given_up = true;
  // The jitter keeps a message from meeting the same phase of a rate limit each time.
  const auto pause_ns = entry.pause_ns - static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(entry.pause_ns / 4)));
  entry.not_before = not_before;
  entry.early_at = std::max(now + pause_ns / 2, not_before);
  entry.retry_at = now + pause_ns;
  entry.pause_ns = std::min(2 * entry.pause_ns, kPauseNsMax);
  if (reached) others_turn_until_ = entry.crashes() && !is_full() ? now + kOthersTurnNs : Instant{};
  if (!reached && !entry.crashes() && now < others_turn_until_) others_turn_until_ = entry.retry_at + kOthersTurnNs;
}

void Retries::answered(Number number, bool succeeded, Instant now) {
  const Entry entry = remove(number);
  note_work(entry, now);
  answered_at_ = now;
  others_turn_until_ = {};
  in_a_row_ = 0;
  if (entry.suspect) ++turns_;
  if (entry.refusals == 0) served_ = static_cast<std::uint16_t>(served_ << 1 | 1);
  if (entry.refusals > 0) futile_retries_ = 0;
  doubt_strikes(entry);
  judge_crashes(entry, succeeded);
  hear_witness(number, succeeded);
  intake_.answered(held(), entry.refusals == 0, entry.sent_at, now);
  const bool hurries = succeeded && entry.refusals == 0 && believes_witnesses() && percent_full() >= 50;
  hurries ? let_go_first(kInARowMax, Instant::never()) : let_go_first(1, now);
}

void Retries::timed_out(Number number, Instant now) {
  note_work(remove(number), now);
  others_turn_until_ = {};
  hear_witness(number, false);
}

Retries::Entry Retries::remove(Number number) {
  const Entry entry = entries_.extract(number).mapped();
  if (entry.open) --open_;
  if (entry.has_turn) --turns_taken_;
  if (entry.refusals > 0) {
    --refused_;
    refused_bytes_ -= entry.bytes;
  }
  return entry;
}

// ---- the wait

// An endpoint that limits its concurrency has room just after an answer. By the timer alone, a new message would always get it.
void Retries::let_go_first(int count, Instant early_by) {
  for (auto at = entries_.begin(); refused_ > 0 && count > 0 && at != entries_.end(); ++at) {
    Entry& entry = at->second;
    if (entry.open || entry.postponed || awaits_verdict(entry) || entry.early_at > early_by) continue;
    entry.retry_at = std::min(entry.retry_at, answered_at_);
    --count;
  }
}

void Retries::let_new_go_first(Instant possible_at) {
  in_a_row_ = kInARowMax;
  rest_until_ = possible_at + kPauseNsFirst;
}

// The end of the hold brings a last try, because the endpoint may be well again and only busy with the others.
Instant Retries::due_at(const Entry& entry) const {
  if (entry.open || entry.postponed) return Instant::never();
  const bool waits =
      awaits_verdict(entry) || (entry.suspect && !entry.has_turn && turns_taken_ >= (entry.needs_own_turn() ? 1 : turns_));
  Instant retry_at = entry.not_before > entry.retry_at && percent_full() < 50 ? entry.not_before : entry.retry_at;
  if (entry.crashes() && !entry.has_turn) retry_at = std::max(retry_at, others_turn_until_);
  return std::min(waits ? Instant::never() : retry_at, std::max(entry.hold_until, entry.not_before));
}

// A message that runs alone goes first, because it holds up all others. One that has broken alone loses that right until the
// endpoint has answered since its last crash. Otherwise two such messages would pass the turn between them.
bool Retries::is_urgent(const Entry& entry, Instant now) const {
  const bool yields = entry.crashes() && answered_at_ < crashed_at_;
  return due_at(entry) <= now && ((entry.runs_alone() && !yields) || now >= entry.hold_until);
}

// No request starts while a message runs alone, or waits for the open ones to end.
bool Retries::clears_the_way(Instant now) const {
  const auto needs_it = [&](const auto& each) {
    return each.second.runs_alone() && (each.second.open || now >= due_at(each.second));
  };
  return refused_ > 0 && open_ > 0 && std::ranges::any_of(entries_, needs_it);
}

bool Retries::rests(Instant now) const {
  if (in_a_row_ == 0 || now >= rest_until_) return false;
  return in_a_row_ == kInARowMax || (open_ + 1 == places_ && intake_.probe_is_due(held(), now));
}

Instant Retries::hand_back_at(const Entry& entry) const {
  if (entry.open) return Instant::never();
  if (entry.given_up || is_singled_out(entry)) return Instant{};
  return entry.not_before > entry.hold_until ? entry.hold_until : Instant::never();
}

void Retries::give_up(Number number) {
  if (const auto found = entries_.find(number); found != entries_.end()) found->second.given_up = true;
}

std::vector<Retries::HandedBack> Retries::take_handed_back(Instant now) {
  std::vector<HandedBack> out;
  if (refused_ == 0) return out;
  for (const auto& [number, entry] : entries_)
    if (now >= hand_back_at(entry)) out.push_back({number, is_singled_out(entry)});
  for (const HandedBack& each : out) {
    const Entry entry = remove(each.number);
    if (each.singled_out && !entry.singled_out_before) strikes_needed_ = std::max(strikes_needed_ - 1, kStrikesMin);
    if (!each.singled_out && now >= entry.hold_until && answered_at_ + hold_ns_ <= now) intake_.mark_down(now);
  }
  return out;
}

Instant Retries::post_at(Instant now) const {
  Instant due = Instant::never();
  if (refused_ == 0 || open_ >= places_ || clears_the_way(now)) return due;
  for (const auto& [number, entry] : entries_) due = std::min(due, due_at(entry));
  return due < rest_until_ && rests(now) ? rest_until_ : due;
}

Instant Retries::next_deadline(Instant now) const {
  Instant next = intake_.probe_at() > now ? intake_.probe_at() : Instant::never();
  if (refused_ == 0) return next;
  for (const auto& [number, entry] : entries_) next = std::min(next, hand_back_at(entry));
  return next;
}

// ---- the bound

// An outage may use up the hold. Half of the Broker's remaining time is for the quick probes, and half for the later ones.
void Retries::hold_at_most(std::uint64_t messages, std::int64_t ns) {
  work_ns_max_ = (ns - std::min(hold_ns_, ns / 2)) / 2;
  room_ = std::clamp(messages - std::min(messages, places_), kRoomMin, kRoomMax);
}

// If a message has waited for all the time between two answers, the endpoint's own limit may have set that pace. Then a message
// gets through only by chance, and needs many rounds within its hold.
void Retries::note_work(const Entry& entry, Instant now) {
  constexpr std::int64_t kRounds = 10;
  const bool waited = entry.busy_refusals > 0 && entry.hold_until < answered_at_ + hold_ns_;
  const std::int64_t ns =
      std::max((now - entry.sent_at) / static_cast<std::int64_t>(places_), waited ? kRounds * (now - answered_at_) : 0);
  work_ns_ = work_ns_ == 0 ? ns : work_ns_ + (ns - work_ns_) / 8;
}

std::uint64_t Retries::percent_full() const {
  return refused_ <= places_ ? 0 : std::max(100 * (refused_ - places_) / room_, 100 * refused_bytes_ / kBytesMax);
}

Intake::Held Retries::held() const {
  Intake::Held out{.refused = refused_, .nearly_full = percent_full() >= 75};
  out.too_much_work = std::max(work_ns_, interval_ns_) > work_ns_max_ / static_cast<std::int64_t>(size() + 1);
  if (!entries_.empty()) out.newest_post = entries_.rbegin()->second.sent_at;
  if (refused_ == 0) return out;
  for (const auto& [number, entry] : entries_) {
    // Refusals are often faster than successes, so a first one does not count while its witness is open.
    const bool too_early = entry.refusals == 1 && !entry.open && entry.witness == Witness::open;
    const bool endpoint_is_back = entry.suspect && !entry.unjudged_crash;
    if (entry.refusals > 0 && entry.strikes == 0 && !too_early && !endpoint_is_back) ++out.unexplained;
  }
  return out;
}

bool Retries::is_full() const { return percent_full() >= (believes_witnesses() ? 100 : 75) || size() >= places_ + room_; }

std::uint64_t Retries::intake(Instant now) const {
  if (is_full() || clears_the_way(now)) return 0;
  return std::min(places_ + room_ - size(), intake_.allowance(held(), now));
}

void Retries::check_invariants() const {
  std::uint64_t open = 0, refused = 0, bytes = 0, turns = 0;
  for (const auto& [number, entry] : entries_) {
    RQ_CHECK(entry.open || entry.refusals > 0);
    RQ_CHECK((entry.refusals > 0) == (entry.hold_until != Instant::never()));
    RQ_CHECK(entry.strikes <= entry.refusals || entry.singled_out_before);
    RQ_CHECK(entry.suspect || !entry.has_turn);
    RQ_CHECK(entry.witness != Witness::open || entries_.at(entry.witness_number).refusals == 0);
    open += entry.open ? 1 : 0;
    turns += entry.has_turn ? 1 : 0;
    refused += entry.refusals > 0 ? 1 : 0;
    bytes += entry.refusals > 0 ? entry.bytes : 0;
  }
  RQ_CHECK(open == open_ && open_ <= places_ && refused == refused_ && bytes == refused_bytes_ && turns == turns_taken_);
  RQ_CHECK(others_turn_until_ != Instant::never() || open_ > 0);
  RQ_CHECK(strikes_needed_ >= kStrikesMin && strikes_needed_ <= kStrikesMax);
}

}  // namespace rq::ctl
