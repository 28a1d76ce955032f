// Finishes, requeues, rejections and extensions. A request with one receipt is handled as a list of one.
#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/probe.h"
#include "core/broker/pull/pulls.h"

namespace rq::broker {

// An open job that a receipt names.
struct Pulls::Target {
  queue::ConsumerId consumer;
  Job* job;
  std::size_t index;  // of the receipt in its request
};

void Pulls::use_receipts(Ticket ticket, const pull::Request& request, std::string_view error, Now now) {
  RQ_CHECK(!pull::waits(request.verb));
  Answer answer{{.kind = Reply::Kind::results, .ticket = ticket, .is_batch = request.lists_receipts}};
  answer.reply.results.resize(request.receipts.size());
  const std::vector<Target> targets = find_targets(request, answer, now);
  if (request.verb == pull::Verb::finish) {
    finish(targets, answer, now);
  } else {
    for (const Target& target : targets) {
      if (const queue::Code code = apply(target, request, error, now); code != queue::Code::ok) {
        note_refusal(target, code, answer, now);
      } else if (request.verb == pull::Verb::extend) {
        answer.reply.results[target.index].lease_ms = target.job->remaining_ms(now);
      } else {
        target.job->answer = answer.reply.ticket;
        ++answer.pending;
        // A refusal would be worse, because the lease would expire and the job would run again at once.
        if (const std::int64_t most_ms = engine_.requeue_ms_max(target.consumer); request.defer_ms > most_ms)
          answer.reply.shortened_ms = most_ms;
      }
    }
  }
  answers_.emplace(ticket, std::move(answer));
  reply_if_complete(ticket);
}

// The targets come by lease and id. Every other receipt gets its result here, or once its earlier answer is durable.
std::vector<Pulls::Target> Pulls::find_targets(const pull::Request& request, Answer& answer, Now now) {
  const auto is_named = [&](const Lease& lease) {
    return lease.channel->topic == request.topic && lease.channel->name == request.channel;
  };
  std::vector<Target> targets;
  targets.reserve(request.receipts.size());
  for (std::size_t index = 0; index < request.receipts.size(); ++index) {
    const pull::Receipt& receipt = request.receipts[index];
    const auto found = leases_.find(consumer_of(receipt));
    Job* job = found != leases_.end() && is_named(found->second) ? found->second.find(receipt.message_id) : nullptr;
    if (job == nullptr) {
      answer.reply.results[index].ending = endings_.find(Endings::key_of(request.topic, request.channel), receipt);
    } else if (job->is_open()) {
      Lease& lease = found->second;
      lease.has_arrived = true;
      if (targets.empty() || targets.back().consumer != found->first) lease.channel->kept->record.hear(lease.worker.name(), now);
      targets.push_back({found->first, job, index});
    } else {
      RQ_SOMETIMES(true, "pull: a receipt is used again before its first answer is durable");
      answer.reply.results[index].ending = pull::Ending::answered;
      job->repeats.push_back(answer.reply.ticket);
      ++answer.pending;
    }
  }
  std::ranges::sort(targets, {}, [](const Target& target) { return std::pair(target.consumer, target.job->id); });
  return targets;
}

queue::ConsumerId Pulls::consumer_of(const pull::Receipt& receipt) const {
  if (receipt.start_id == engine_.start_id()) return queue::ConsumerId{receipt.lease};
  const auto found = restored_.find({receipt.start_id, receipt.lease});
  return found == restored_.end() ? queue::ConsumerId::none : found->second;
}

// The Engine gets all jobs of a lease in one call, because it stores neighbouring finishes as one command.
void Pulls::finish(std::span<const Target> targets, Answer& answer, Now now) {
  std::vector<queue::MessageId> ids;
  while (!targets.empty()) {
    const queue::ConsumerId consumer = targets.front().consumer;
    ids.clear();
    while (ids.size() < targets.size() && targets[ids.size()].consumer == consumer) ids.push_back(targets[ids.size()].job->id);
    const auto [count, code] = engine_.finish(consumer, ids, now);
    for (const Target& target : targets.first(count)) target.job->answer = answer.reply.ticket;
    answer.pending += count;
    if (code != queue::Code::ok) note_refusal(targets[count], code, answer, now);
    targets = targets.subspan(code == queue::Code::ok ? count : count + 1);
  }
}

queue::Code Pulls::apply(const Target& target, const pull::Request& request, std::string_view error, Now now) {
  Job& job = *target.job;
  if (request.verb == pull::Verb::extend) return extend(target.consumer, job, request.lease_ms.value_or(job.lease_ms), now);
  if (request.pauses_key) engine_.pause_key(target.consumer, job.id, request.defer_ms, now);
  if (!request.counts_attempt.value_or(true)) return engine_.give_back(target.consumer, job.id, request.defer_ms, now);
  return engine_.requeue(target.consumer, job.id, request.defer_ms, now, request.verb == pull::Verb::reject, error);
}

queue::Code Pulls::extend(queue::ConsumerId consumer, Job& job, std::int64_t lease_ms, Now now) {
  // An extension must not take back what begin_stop() has added.
  const std::int64_t stop_ms = std::max<std::int64_t>(0, stop_ends_at_.value_or(now.mono) - now.mono) / kMillisecond;
  const queue::Code code = engine_.touch(consumer, job.id, now, lease_ms + stop_ms);
  if (code != queue::Code::ok) return code;
  job.lease_ms = lease_ms;
  job.renewed_at = now.mono;
  job.end = engine_.lease_end(consumer, job.id).value_or(now.mono);
  job.at_limit = job.end < now.mono + lease_ms * kMillisecond;
  return code;
}

// Any other refusal concerns the whole Channel, and so the whole request.
void Pulls::note_refusal(const Target& target, queue::Code code, Answer& answer, Now now) {
  if (code == queue::Code::not_in_flight || code == queue::Code::not_owner) {
    answer.reply.results[target.index].ending = target.job->ending(now);
    return;
  }
  answer.reply.kind = Reply::Kind::refused;
  answer.reply.outcome = {code, {}};
}

// --- once an answer is durable, or has failed

void Pulls::on_command_done(const queue::CommandDone& done, Now now) {
  const auto found = leases_.find(done.consumer);
  if (found == leases_.end()) return;
  Lease& lease = found->second;
  const bool ok = done.outcome.ok();
  if (ok) (done.requeue ? lease.channel->requeued : lease.channel->finished) += done.count;
  if (ok && !done.requeue) lease.channel->finished_at = now.wall;
  if (ok && !done.requeue) lease.channel->kept->record.add_job(now.mono - lease.delivered_at, now.mono);
  const Reply failure{.kind = Reply::Kind::refused, .ticket = Ticket::none, .outcome = done.outcome};
  for (queue::MessageId id = done.id; id < done.id + done.count; ++id) {
    Job* job = lease.find(id);
    RQ_CHECK(job != nullptr && !job->is_open());
    settle_answers(*job, ok ? nullptr : &failure);
    end_job(lease, *job, ok ? pull::Ending::answered : pull::Ending::unknown);
  }
  if (lease.jobs_left == 0) end_lease(done.consumer, pull::Ending::unknown, now);
}

// A failure of one job fails each request that names it.
void Pulls::settle_answers(Job& job, const Reply* failure) {
  const auto settle = [&](Ticket ticket) {
    Answer& answer = answers_.at(ticket);
    if (failure != nullptr) {
      answer.reply.kind = failure->kind;
      answer.reply.outcome = failure->outcome;
    }
    if (--answer.pending == 0) reply_if_complete(ticket);
  };
  if (job.answer != Ticket::none) settle(std::exchange(job.answer, Ticket::none));
  for (const Ticket ticket : std::exchange(job.repeats, {})) settle(ticket);
}

void Pulls::reply_if_complete(Ticket ticket) {
  const auto found = answers_.find(ticket);
  if (found->second.pending > 0) return;
  Reply& reply = found->second.reply;
  if (reply.kind == Reply::Kind::results) {
    const auto stale = std::ranges::count_if(reply.results, [](const pull::Result& result) { return result.ending.has_value(); });
    RQ_SOMETIMES(stale > 0, "pull: a stale receipt");
    counters_.http_stale_receipts += static_cast<std::uint64_t>(stale);
  }
  replies_.push_back(std::move(reply));
  answers_.erase(found);
}

}  // namespace rq::broker
