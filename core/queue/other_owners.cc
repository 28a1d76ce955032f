#include "core/queue/other_owners.h"

#include <algorithm>
#include <utility>

#include "core/nsq/names.h"

namespace rq::queue {

void OtherOwners::open(Now now) {
  std::optional<WallTime> newest;
  for (const auto& [name, topic] : topics_) {
    if (topic->disk() == nullptr || topic->log()->stored_messages() == 0) continue;
    const WallTime stored{topic->disk()->last_timestamp_ns()};
    newest = std::max(newest.value_or(stored), stored);
  }
  shared_.window.open(now, newest);
}

void OtherOwners::apply(const OwnersAnswer& answer, Now now) {
  if (complete_ && answer.dated < *complete_) return;
  const ListedTopic unlisted;
  auto at = answer.topics.begin();
  for (const auto& [name, topic] : topics_) {
    if (topic->phase() != Topic::Phase::live || nsq::ephemeral_name(name)) continue;
    while (at != answer.topics.end() && at->name < name) ++at;
    const ListedTopic& listed = at != answer.topics.end() && at->name == name ? *at : unlisted;
    keep_channels(*topic, listed, answer, now);
    if (!answer.complete || !topic->inheritance.pending()) continue;
    const bool stable = topic->inheritance.stable(listed.settings, answer.dated, now.mono);
    if (stable && shared_.access.check(name, now.wall) == Code::ok) inherit(*topic, listed.settings);
  }
  if (!answer.complete) return;
  complete_ = answer.dated;
  shared_.window.on_complete_answer(answer.dated);
  for (const auto& [name, topic] : topics_) release_unclaimed(*topic, now);
}

// The empty spares every Channel that has turned up.
void OtherOwners::release_unclaimed(Topic& topic, Now now) const {
  std::optional<MessageId>& tail = topic.provisional.kept_for_unknown;
  if (!tail || shared_.window.awaits_answer(now)) return;
  topic.operate({.action = Admin::empty_topic, .channel = {}, .tail = IdSearch(*tail)});
  tail.reset();
}

void OtherOwners::keep_channels(Topic& topic, const ListedTopic& listed, const OwnersAnswer& answer, Now now) {
  ProvisionalChannels& provisional = topic.provisional;
  for (const std::string& name : listed.channels) {
    if (topic.lane(name) != nullptr || provisional.contains(name) || nsq::ephemeral_name(name)) continue;
    if (topic.lanes().size() + provisional.entries().size() >= storage::kChannelsMax) break;
    const Code access = shared_.access.check(topic.name(), name, now.wall);
    if (access == Code::topic_tombstoned || access == Code::channel_tombstoned) continue;
    if (io::planted(shared_.host, "ignore_listed_channels")) continue;
    if (provisional.add(name, topic.channel_start(false, now), answer.dated))
      shared_.host.log.log(io::Level::info, "provisional_channel", "topic=" + topic.name() + " channel=" + name);
  }
  if (provisional.entries().empty()) return;
  ProvisionalChannels::Review review = provisional.review(listed.channels, answer.complete, answer.dated, now.mono);
  for (const std::string& name : review.removed)
    shared_.host.log.log(io::Level::info, "provisional_channel_removed", "topic=" + topic.name() + " channel=" + name);
  if (!review.removed.empty() && io::planted(shared_.host, "provisional_takes_the_backlog")) {
    Topic::Operation operation;
    operation.action = Admin::empty_topic;
    topic.operate(std::move(operation));
  }
  if (io::planted(shared_.host, "create_listed_channels")) review.proven = listed.channels;
  for (const std::string& name : review.proven)
    if (shared_.access.check(topic.name(), name, now.wall) == Code::ok) topic.make_ordinary(name);
}

void OtherOwners::inherit(Topic& topic, const AgreedSettings& settings) {
  Inheritance& inheritance = topic.inheritance;
  if (inheritance.policy_pending && settings.policy && settings.policy->ttl_discard) {
    shared_.host.log.log(io::Level::info, "policy_inherited",
                         "topic=" + topic.name() +
                             " delivery_mode=TTL_DISCARD message_ttl_seconds=" + std::to_string(settings.policy->ttl_seconds));
    Topic::Operation operation;
    operation.action = Admin::configure_topic;
    operation.policy = *settings.policy;
    topic.operate(std::move(operation));
  }
  if (inheritance.pause_pending && settings.paused.value_or(false)) {
    shared_.host.log.log(io::Level::info, "pause_inherited", "topic=" + topic.name() + " paused=true");
    Topic::Operation operation;
    operation.action = Admin::pause_topic;
    topic.operate(std::move(operation));
  }
  inheritance = {};
  shared_.meta->bump_revision();
}

void OtherOwners::add_stats(Topic& topic, std::string_view channel, TopicStats& stats) const {
  if (topic.provisional.entries().empty()) return;
  if (topic.manifest().unrouted_from) {  // they hold that backlog, as the first ordinary Channel would
    stats.unrouted_depth = 0;
    stats.oldest_unrouted_ms.reset();
  }
  const storage::MessageLog& messages = *topic.log();
  for (const auto& [name, entry] : topic.provisional.entries()) {
    if (!channel.empty() && name != channel) continue;
    ChannelStats row;
    row.name = name;
    row.provisional = true;
    const Backlog backlog = Backlog::of_provisional(topic, entry.start);
    row.ack_cursor = std::max(backlog.floor(), backlog.next(1) - 1);
    row.depth = backlog.count_through(messages.deliverable());
    row.message_count = messages.durable_position() - std::min(messages.durable_position(), backlog.floor());
    if (row.depth > 0) row.oldest_unfinished_ms = messages.stored_since(row.ack_cursor) / kMillisecond;
    stats.channels.push_back(std::move(row));
  }
  std::sort(stats.channels.begin(), stats.channels.end(),
            [](const ChannelStats& a, const ChannelStats& b) { return a.name < b.name; });
}

}  // namespace rq::queue
