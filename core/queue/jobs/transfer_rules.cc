// Where a transfer takes its messages from, and what refuses it. Both are asked again for every batch.
#include "core/nsq/names.h"
#include "core/queue/jobs/transfers.h"

namespace rq::queue {

tl::expected<Backlog, Outcome> Transfers::source(Now now) {
  Task& task = *task_;
  const TransferRequest& request = task.request;
  tl::expected<Backlog, Outcome> found =
      is(TransferRequest::Kind::move) ? Backlog::find(shared_, topics_, request.topic, request.channel, now)
                                      : Backlog::find_letters(shared_, topics_, task.done.dead_letter_topic, request.via, now);
  if (!found) return found;
  // Positions mean nothing in a Topic that was deleted and created again.
  if (task.source != TopicId::none && task.source != found->topic().id())
    return tl::unexpected(Outcome{Code::topic_not_found, {}});
  if (task.step != Step::selecting && found->provisional()) return tl::unexpected(Outcome{Code::channel_not_found, {}});
  task.source = found->topic().id();
  return found;
}

Outcome Transfers::refusal(Now now) const {
  const TransferRequest& request = task_->request;
  if (is(TransferRequest::Kind::purge)) return ambiguity();
  const tl::expected<Backlog, Outcome> channel = Backlog::find(shared_, topics_, request.topic, request.channel, now);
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

// "a.b" with "c" and "a" with "b.c" share one dead-letter Topic, and a letter does not say where it came from.
Outcome Transfers::ambiguity() const {
  const TransferRequest& request = task_->request;
  const std::string& target = task_->done.dead_letter_topic;
  const std::string& suffix = shared_.options.dead_letters.suffix;
  for (std::size_t dot = target.find('.'); dot != std::string::npos; dot = target.find('.', dot + 1)) {
    if (dot + suffix.size() + 1 >= target.size()) break;
    const std::string channel = target.substr(dot + 1, target.size() - suffix.size() - dot - 1);
    for (const std::string& topic : {target.substr(0, dot), target.substr(0, dot).append(nsq::kEphemeralSuffix)}) {
      Topic* found = topics_.find(topic);
      if (found == nullptr) continue;
      if (found->lane(channel) == nullptr && !found->provisional.contains(channel)) continue;
      if (topic != request.topic || channel != request.channel)
        return {Code::ambiguous_name, target + " also holds the letters of Topic " + topic + ", Channel " + channel};
    }
  }
  return {};
}

}  // namespace rq::queue
