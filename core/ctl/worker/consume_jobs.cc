// What `consume` does with a message, from its arrival to its answer.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/utc.h"
#include "core/ctl/worker/consume.h"
#include "core/nsq/last_error.h"

namespace rq::ctl {
namespace {

// The Broker's time for a message begins before the worker's does, by the time that the message takes to arrive.
constexpr std::int64_t kArrivalNs = 250 * kMillisecond;

std::int64_t backoff_ms(const Command& command, std::uint64_t attempts) {
  const std::uint64_t doublings = std::clamp<std::uint64_t>(attempts, 1, 21) - 1;
  return std::max(command.backoff_ms,
                  std::min(std::min(command.backoff_ms, Consume::kBackoffMsMax) << doublings, Consume::kBackoffMsMax));
}

std::string fields_about(const Message& message) {
  return fmt::format("id={} attempt={} broker={}", message.id, message.attempts, message.broker);
}

}  // namespace

void Consume::take(Owner& owner, Message message, Now now) {
  Instant turn_end{};
  if (const auto offer = std::ranges::find(offers_, &owner, &Offer::owner); offer != offers_.end()) {
    turn_end = offer->turn_end;
    offers_.erase(offer);
  }
  new_goes_first_ = false;
  supplier_ = &owner;
  supplier_turn_end_ = turn_end;
  message.broker = owner.name;
  const auto is_same = [&](const Message& other) {
    return other.id == message.id && other.timestamp_ns == message.timestamp_ns && other.broker == message.broker;
  };
  // A rewind starts the attempts again, and asks for another run.
  if (const auto done = std::ranges::find_if(overdue_, is_same); done != overdue_.end()) {
    const bool same_round = message.attempts > done->attempts;
    overdue_.erase(done);
    if (same_round) return answer(owner, "FIN " + message.id, now);
  }
  // A message comes again during its run if that has outlasted a connection, or the longest time for which it can be touched.
  auto job = std::ranges::find_if(jobs_, is_same, &Job::message);
  if (job != jobs_.end() && job->held)
    log_loss(message, fmt::format("message {} has come again, and goes on in its run: {}", message.id, loss_text(*job, now)));
  if (job == jobs_.end()) {
    if (taken_ == command_.limit || !fatal_.empty()) return give_back(owner, message.id, 0, now);
    ++taken_;
    job = jobs_.insert(jobs_.end(), {&owner, std::move(message), turn_end});
  } else if (job->run == 0) {
    job->message.attempts = message.attempts;
  }
  job->held = true;
  job->confirmed_at = now.mono;
  job->touch_at = now.mono + std::min(owner.link->lease_ns() / 3, kTouchNsMax);
  job->kept_until = now.mono + (owner.link->hold_ns_max() - kArrivalNs);
}

std::string Consume::loss_text(const Job& job, Now now) {
  if (now.mono < job.kept_until) return "it has expired or timed out, or was cancelled, emptied, rewound or moved";
  return fmt::format("the Broker delivers a message again after {} (queue.max_message_timeout_ms)",
                     duration_text(job.owner->link->hold_ns_max()));
}

void Consume::log_loss(const Message& message, std::string sentence) {
  session_.terminal.log(io::Level::warn, "message_taken_back", std::move(sentence), fields_about(message));
}

void Consume::take_loss(Owner& owner, const std::string& id, Now now) {
  const auto job = std::ranges::find_if(jobs_, [&](const Job& each) { return each.owner == &owner && each.message.id == id; });
  if (job == jobs_.end() || !std::exchange(job->held, false)) return;
  log_loss(job->message, fmt::format("message {} was taken back: {}", id, loss_text(*job, now)));
  if (job->run != 0) return;
  jobs_.erase(job);
  --taken_;
}

void Consume::touch(Job& job, Now now) {
  job.touch_at = now.mono + std::min(job.owner->link->lease_ns() / 3, kTouchNsMax);
  job.owner->link->send("TOUCH " + job.message.id);
}

// A TOUCH that succeeds has no response. Responses keep their order, so a receipt with no error before it stands for one.
void Consume::check(Job& job, Now now) {
  touch(job, now);
  job.receipt = job.owner->link->ask_for_receipt();
}

void Consume::take_receipts(Now now) {
  for (Job& job : jobs_) {
    if (job.receipt == 0) continue;
    if (job.owner->link->has_receipt(job.receipt)) {
      job.receipt = 0;
      job.postponed = false;
      job.confirmed_at = now.mono;
    } else if (job.owner->link->stalled(now)) {
      job.postponed = true;
    }
  }
}

// If that would use an attempt, a message that can still run does so instead.
void Consume::give_back_unstarted(Now now) {
  for (auto at = jobs_.begin(); at != jobs_.end();) {
    const auto job = at++;
    if (job->run != 0 || !(job->owner->link->gives_back() || job->postponed || job->parked_until)) continue;
    Owner& owner = *job->owner;
    const std::string id = job->message.id;
    const std::int64_t delay_ns = std::max(job->parked_until.value_or(now.mono), now.mono) - now.mono;
    jobs_.erase(job);
    --taken_;
    give_back(owner, id, delay_ns, now);
  }
}

std::uint64_t Consume::unstarted(Now now) const {
  if (jobs_.size() == started_) return 0;
  return static_cast<std::uint64_t>(std::ranges::count_if(jobs_, [&](const Job& job) { return wants_place(job, now); }));
}

bool Consume::wants_place(const Job& job, Now now) const {
  if (job.run != 0 || job.postponed) return false;
  return !job.parked_until || (job.parked_until <= now.mono && !(new_goes_first_ && taken_ < command_.limit));
}

bool Consume::can_start(const Job& job, Now now) const {
  if (!wants_place(job, now) || job.receipt != 0 || started_ == command_.parallel) return false;
  // A parked message leaves the starts of --rate to those that may be on their way.
  if (rate_.allowance(now.mono) <= (job.parked_until ? offers_.size() : 0)) return false;
  if (job.parked_until && handler_->intake(now) == 0) return false;
  // Hundreds can be due at once, so they are checked one at a time.
  const auto is_being_checked = [](const Job& other) { return other.receipt != 0 && !other.postponed; };
  if (job.parked_until && job.confirmed_at < now.mono && std::ranges::any_of(jobs_, is_being_checked)) return false;
  return !exclusive_ || (started_ == 0 && handler_->runs_alone(job.message));
}

void Consume::tend_jobs(Now now) {
  if (std::ranges::any_of(offers_, [&](const Offer& offer) { return now.mono >= offer.until; })) new_goes_first_ = false;
  exclusive_ = std::ranges::any_of(
      jobs_, [&](const Job& job) { return (job.run != 0 || wants_place(job, now)) && handler_->runs_alone(job.message); });
  for (Job& job : jobs_) {
    const bool has_place = can_start(job, now);
    if (has_place && job.confirmed_at < now.mono) {
      check(job, now);
    } else if (has_place) {
      rate_.start(now.mono);
      job.run = ++runs_;
      ++started_;
      if (job.parked_until) new_goes_first_ = jobs_.size() - started_ < kTurnsParkedMax;
      handler_->start(job.run, job.message, now);
    }
    if (job.held && now.mono >= job.touch_at) touch(job, now);
  }
}

void Consume::take_outcome(const Handler::Outcome& outcome, Now now) {
  const auto at = std::ranges::find(jobs_, outcome.number, &Job::run);
  Job job = std::move(*at);
  jobs_.erase(at);
  --started_;
  if (outcome.fatal) {  // Going on would use up the deliveries of every message.
    stopping_ = true;
    fatal_ = outcome.failure;
  }
  if (offers_.size() < offers_max(now) && job.held && now.mono < job.turn_end) {
    offers_.push_back({job.owner, now.mono + kOfferNs, job.turn_end});
  } else {
    offer_behind(job.parked_until ? nullptr : job.owner, now);  // Otherwise the same owner would follow every parked one.
  }
  if (outcome.refused_body && job.held) {
    if (job.owner->link->gives_back()) {
      --taken_;
      return give_back(*job.owner, job.message.id, outcome.least_delay_ns, now);
    }
    if (can_park(job)) return park(std::move(job), outcome, now);
  }
  const Message& message = job.message;
  const bool succeeded = outcome.failure.empty();
  if (!succeeded) ++failed_;
  if (succeeded && job.held)
    session_.terminal.log(io::Level::debug, "attempt_succeeded",
                          fmt::format("message {}, attempt {}: succeeded", message.id, message.attempts), fields_about(message));
  if (succeeded && now.mono >= job.kept_until) {
    if (overdue_.size() == kParallelMax) overdue_.pop_front();
    overdue_.push_back(message);
  }
  if (!job.held) {
    taken_back_ = true;
    return log_loss(message, fmt::format("message {}: {}; it was taken back before, so it gets no answer", message.id,
                                         succeeded ? "it has succeeded" : outcome.failure));
  }
  succeeded ? answer(*job.owner, "FIN " + message.id, now) : requeue(job, outcome, now);
}

// Parked messages count against the Broker's limit on RDY, which must leave room for another message.
bool Consume::can_park(const Job& job) const {
  std::uint64_t held = 1, bytes = job.message.size;
  for (const Job& other : jobs_) {
    held += other.owner == job.owner ? 1 : 0;
    bytes += other.run == 0 ? other.message.size : 0;
  }
  return held < job.owner->link->ready_max() && jobs_.size() - started_ < kParkedMax && bytes <= kParkedBytesMax;
}

void Consume::park(Job job, const Handler::Outcome& outcome, Now now) {
  job.run = 0;
  job.parked_until = now.mono + outcome.least_delay_ns;
  job.message.body = text_of(outcome.refused_body->bytes());
  jobs_.push_back(std::move(job));
}

std::string Consume::next_attempt_text(const Job& job, bool rejects, std::int64_t delay_ms) {
  const std::optional<std::uint64_t> limit = job.owner->max_deliveries;
  if (rejects && limit != 0u)
    return fmt::format("it is rejected, and becomes a dead letter{}", limit ? "" : " if its Channel has them, as by default");
  if (limit > 0u && job.message.attempts >= limit)
    return "that was its last attempt (max_deliveries), so it becomes a dead letter";
  return fmt::format("{}any next attempt comes after {}{}",
                     rejects ? "it is rejected, but its Channel has no dead letters; " : "",
                     duration_text(delay_ms * kMillisecond), limit ? "" : ", unless this was the last that the Broker allows");
}

void Consume::requeue(const Job& job, const Handler::Outcome& outcome, Now now) {
  const Subscription& link = *job.owner->link;
  const Message& message = job.message;
  const std::int64_t wanted_ms =
      std::max(backoff_ms(command_, message.attempts), (outcome.least_delay_ns + kMillisecond - 1) / kMillisecond);
  const std::int64_t delay_ms = std::min(wanted_ms, link.delay_ms_max());
  const bool rejects = command_.reject.contains(outcome.status);
  session_.terminal.log(io::Level::warn, "attempt_failed",
                        fmt::format("message {}, attempt {}: {}; {}", message.id, message.attempts, outcome.failure,
                                    next_attempt_text(job, rejects, delay_ms)),
                        fields_about(message));
  if (job.owner->listed && now.mono >= job.owner->stats_until) ask_for_stats(*job.owner, now);
  const std::string error = nsq::last_error_text(outcome.failure);
  answer(*job.owner, fmt::format("{} {} {} {}", rejects ? "REJ" : "REQ", message.id, delay_ms, error), now);
}

void Consume::give_back(Owner& owner, const std::string& id, std::int64_t delay_ns, Now now) {
  const std::int64_t delay_ms = std::min((delay_ns + kMillisecond - 1) / kMillisecond, owner.link->delay_ms_max());
  answer(owner, fmt::format("{} {} {}", owner.link->gives_back() ? "RET" : "REQ", id, delay_ms), now);
}

// A RDY that falls goes first, or the answer would make room for another message.
void Consume::answer(Owner& owner, const std::string& line, Now now) {
  update_ready(owner);
  owner.link->send(line);
  owner.unconfirmed = true;
  owner.confirm_at = std::min(owner.confirm_at, now.mono + kConfirmNs);
}

}  // namespace rq::ctl
