// Where a transfer takes its messages from, and what refuses it. Both are asked again for every batch.
#include "core/queue/jobs/transfers.h"

namespace rq::queue {

std::expected<Backlog, Outcome> Transfers::source(Now now) {
  Task& task = *task_;
  const TransferRequest& request = task.request;
  std::expected<Backlog, Outcome> found =
      is(TransferRequest::Kind::move) ? Backlog::find(shared_, topics_, request.topic, request.channel, now)
                                      : Backlog::find_letters(shared_, topics_, task.done.dead_letter_topic, request.via, now);
  if (!found) return found;
  // Positions mean nothing in a Topic that was deleted and created again.
  if (task.source != TopicId::none && task.source != found->topic().id())
    return std::unexpected(Outcome{Code::topic_not_found, {}});
  if (task.step != Step::selecting && found->provisional()) return std::unexpected(Outcome{Code::channel_not_found, {}});
  task.source = found->topic().id();
  return found;
}

Outcome Transfers::refusal(Now now) const {
  const TransferRequest& request = task_->request;
  if (is(TransferRequest::Kind::purge))
    return request.strict ? Backlog::check_letter_owner(shared_, topics_, request.topic, request.channel, now) : ambiguity();
  const std::expected<Backlog, Outcome> channel = Backlog::find(shared_, topics_, request.topic, request.channel, now);
  if (!channel) return channel.error();
  if (channel->provisional()) return {Code::channel_not_found, "the Channel was deleted meanwhile"};
  if (channel->topic().policy().ttl_discard) return {Code::ttl_topic, policy_message("a {discard} Topic has no dead letters")};
  if (is(TransferRequest::Kind::move)) {
    if (!request.topic.ends_with(shared_.options.dead_letters.suffix)) return {};
    return {Code::no_dead_letters, "a dead-letter Topic has no dead letters of its own"};
  }
  if (channel->lane()->in_memory()) return {Code::channel_not_found, "an ephemeral Topic or Channel could drop the letters"};
  return ambiguity();
}

// The stored bytes that the next batch may take. Empty while the target's backlog is being counted.
std::optional<std::uint64_t> Transfers::room() const {
  if (!is(TransferRequest::Kind::redrive)) return UINT64_MAX;
  SizeLimit& limit = topics_.live(task_->request.topic)->limit;
  if (limit.counting()) return std::nullopt;
  const std::uint64_t within_limit = limit.bytes_for_returns() - std::min(limit.bytes_for_returns(), limit.used_bytes());
  return std::min(within_limit, shared_.copies.for_redrives());
}

Outcome Transfers::ambiguity() const {
  return Backlog::letter_ambiguity(shared_, topics_, task_->request.topic, task_->request.channel);
}

}  // namespace rq::queue
