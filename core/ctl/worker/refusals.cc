#include "core/ctl/worker/refusals.h"

#include <algorithm>

#include "core/base/check.h"

namespace rq::ctl {

// Such a job is probably refused for its own sake, so it doesn't slow down the others.
bool Refusals::is_suspect(const Entry& entry, Instant now) const {
  return success_sent_at_ > entry.refused_at && !(entry.was_busy && now < limited_until_);
}

void Refusals::posted(const Job& job, Instant now) {
  const auto found = jobs_.find(job);
  if (found == jobs_.end() || found->second.strikes == 0 || !is_suspect(found->second, now)) posted_at_ = now;
}

Refusals::Verdict Refusals::refused(const Job& job, Kind kind, Instant now) {
  using Blame = Verdict::Blame;
  if (jobs_.size() == kJobsMax) jobs_.clear();
  const auto [at, is_new] = jobs_.try_emplace(job);
  Entry& entry = at->second;
  const bool reached = kind != Kind::unreachable, strike = reached && !is_new && success_sent_at_ > entry.refused_at;
  if (!reached) level_ = std::max(level_, 0);
  if (!strike || !is_suspect(entry, now)) level_ = std::min(level_ + 1, kLevelMax);
  if (reached || is_new) entry.refused_at = now;
  entry.strikes += strike ? 1 : 0;
  entry.was_busy = entry.was_busy || kind == Kind::limited || kind == Kind::unavailable;
  if (kind == Kind::crash) note_crash(job, entry, now);

  const std::int64_t delay_ns = draw_delay_ns(entry);
  const bool under_limit = kind == Kind::limited || (kind == Kind::unavailable && now < limited_until_);
  std::int64_t strikes = entry.strikes;
  if (kind == Kind::crash) strikes = entry.broke_with_others ? 0 : std::min(strikes, entry.crashes - 1);  // I4
  if (strike && strikes >= (under_limit ? kStrikesUnderLimit : kStrikes)) return {Blame::job, delay_ns};
  if (!entry.held_since) entry.held_since = now;
  if (hold_ns_.value_or(0) == 0 || now - *entry.held_since < *hold_ns_) return {Blame::nobody, delay_ns};
  entry.held_since.reset();
  return {Blame::hold, delay_ns};
}

void Refusals::answered(const Job& job, bool succeeded, Instant sent, Instant now) {
  const auto entry = jobs_.extract(job);
  note_survivor(sent, now);
  level_ = std::max(level_ - 2, kLevelMin);
  if (entry && entry.mapped().was_busy) limited_until_ = now + kLimitNs;
  if (succeeded) success_sent_at_ = std::max(success_sent_at_, sent);
}

void Refusals::note_crash(const Job& job, Entry& entry, Instant now) {
  ++entry.crashes;
  entry.broke_with_others = !crashes_.empty() && now - crashes_.back().second < kTogetherNs;
  if (const auto other = entry.broke_with_others ? jobs_.find(crashes_.back().first) : jobs_.end(); other != jobs_.end())
    other->second.broke_with_others = true;
  if (crashes_.size() == kCrashesMax) crashes_.pop_front();
  crashes_.emplace_back(job, now);
}

// A response that comes just after a crash may have been sent before it.
void Refusals::note_survivor(Instant sent, Instant now) {
  for (auto at = crashes_.end(); at != crashes_.begin() && std::prev(at)->second > sent;) {
    if (now - (--at)->second < kTogetherNs) continue;
    if (const auto found = jobs_.find(at->first); found != jobs_.end() && found->second.refused_at == at->second)
      found->second.broke_with_others = false;
    at = crashes_.erase(at);
  }
}

// The jitter keeps a job from meeting the same phase of a rate limit, or the same neighbours, each time.
std::int64_t Refusals::draw_delay_ns(Entry& entry) {
  const std::int64_t ns = std::exchange(entry.delay_ns, std::min(2 * entry.delay_ns, kDelayNsMax));
  return ns - static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(ns / 4)));
}

Instant Refusals::pause_end() const { return paused() ? posted_at_ + (kPauseNsMax >> (kLevelMax - level_)) : Instant{}; }

bool Refusals::has_crashed(const Job& job) const {
  const auto found = jobs_.find(job);
  return found != jobs_.end() && found->second.crashes > 0;
}

bool Refusals::runs_alone(const Job& job) const {
  const auto found = jobs_.find(job);
  return found != jobs_.end() && found->second.crashes >= kStrikes && found->second.broke_with_others;
}

void Refusals::check_invariants() const {
  RQ_CHECK(level_ >= kLevelMin && level_ <= kLevelMax && jobs_.size() <= kJobsMax && crashes_.size() <= kCrashesMax);
}

}  // namespace rq::ctl
