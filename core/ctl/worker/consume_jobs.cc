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
    if (taken_ == command_.limit || !fatal_.empty()) return answer(owner, fmt::format("REQ {} 0", message.id), now);
    ++taken_;
    job = jobs_.insert(jobs_.end(), {&owner, std::move(message), turn_end});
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
  job->receipt = 0;
  if (job->run != 0) return handler_->give_up(job->run);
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
  for (auto at = jobs_.begin(); at != jobs_.end();) {
    const auto job = at++;
    if (job->receipt == 0) continue;
    Owner& owner = *job->owner;
    if (owner.link->has_receipt(job->receipt)) {
      job->receipt = 0;
      job->postponed = false;
      job->confirmed_at = now.mono;
      if (job->run != 0) handler_->confirm(job->run);
    } else if (!job->postponed && owner.link->stalled(now)) {
      job->postponed = true;
      if (job->run != 0) handler_->postpone(job->run);
    }
    if (!stopping_ || !job->postponed || job->run != 0) continue;
    const std::string requeue_line = fmt::format("REQ {} 0", job->message.id);
    jobs_.erase(job);
    --taken_;
    answer(owner, requeue_line, now);
  }
}

std::uint64_t Consume::unstarted() const {
  if (jobs_.size() == started_) return 0;
  return static_cast<std::uint64_t>(std::ranges::count_if(jobs_, [](const Job& job) { return job.run == 0 && !job.postponed; }));
}

void Consume::tend_jobs(Now now) {
  for (const std::uint64_t run : handler_->take_checks()) check(*std::ranges::find(jobs_, run, &Job::run), now);
  for (Job& job : jobs_) {
    const bool has_place = job.run == 0 && job.receipt == 0 && running() < command_.parallel && rate_.allowance(now.mono) > 0;
    if (has_place && job.confirmed_at < now.mono) {
      check(job, now);
    } else if (has_place) {
      rate_.start(now.mono);
      job.run = ++runs_;
      ++started_;
      handler_->start(job.run, job.message, now);
      if (stopping_) handler_->give_up(job.run);
    }
    if (job.held && now.mono >= job.touch_at) touch(job, now);
  }
}

void Consume::take_outcome(const Handler::Outcome& outcome, Now now) {
  const auto at = std::ranges::find(jobs_, outcome.number, &Job::run);
  const Job job = std::move(*at);
  jobs_.erase(at);
  --started_;
  if (outcome.fatal) {  // Going on would use up the deliveries of every message.
    stopping_ = true;
    fatal_ = outcome.failure;
  }
  if (outcome.waited) {
    offer_spare_place(now);
  } else if (offers_.size() < offers_max(now) && job.held && now.mono < job.turn_end) {
    offers_.push_back({job.owner, now.mono + kOfferNs, job.turn_end});
  } else {
    offer_behind(job.owner, now);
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

// A RDY that falls goes first, or the answer would make room for another message.
void Consume::answer(Owner& owner, const std::string& line, Now now) {
  update_ready(owner);
  owner.link->send(line);
  owner.unconfirmed = true;
  owner.confirm_at = std::min(owner.confirm_at, now.mono + kConfirmNs);
}

}  // namespace rq::ctl
