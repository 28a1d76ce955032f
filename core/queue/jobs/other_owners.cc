#include "core/queue/jobs/other_owners.h"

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
  shared_.shares.open(now.mono);
}

void OtherOwners::apply(const OwnersAnswer& answer, Now now) {
  if (complete_ && answer.dated < *complete_) return;
  shared_.shares.take(answer, now.mono);
  if (!shared_.metrics.homes.empty()) shared_.review_permits_at = now.mono;
  const PausesElsewhere::Change pauses =
      shared_.inherits_pauses() ? shared_.pauses_elsewhere.take(answer) : PausesElsewhere::Change{};
  if (shared_.channels_elsewhere.take(lacking(answer), answer.complete, answer.dated) || pauses.began || pauses.ended)
    ++shared_.owners_changes;
  const ListedTopic unlisted;
  auto at = answer.topics.begin();
  for (const auto& [name, topic] : topics_) {
    if (!topic->live() || nsq::ephemeral_name(name)) continue;
    while (at != answer.topics.end() && at->name < name) ++at;
    const ListedTopic& listed = at != answer.topics.end() && at->name == name ? *at : unlisted;
    keep_channels(*topic, listed, answer, now);
    Inheritance& inheritance = topic->inheritance;
    if (pauses.ended && (inheritance.pause_pending || !inheritance.channels.empty())) topic->dispatcher.mark_all();
    std::erase_if(inheritance.channels, [&owner = *topic](const auto& entry) {
      return owner.lane(entry.first) == nullptr && !(owner.provisional.contains(entry.first) && owner.held(entry.first));
    });
    if (!answer.complete) continue;
    inherit_channel_pauses(*topic, answer.dated, now);
    if (inheritance.policy_pending) inherit_policy(*topic, listed.settings.policy, answer.dated, now);
    if (inheritance.pause_pending) inherit_pause(*topic, answer.dated, now);
  }
  if (!answer.complete) return;
  complete_ = answer.dated;
  shared_.window.on_complete_answer(answer.dated);
  for (const auto& [name, topic] : topics_) release_unclaimed(*topic, now);
}

std::vector<ChannelsElsewhere::Listing> OtherOwners::lacking(const OwnersAnswer& answer) const {
  std::vector<ChannelsElsewhere::Listing> names;
  for (const ListedTopic& listed : answer.topics) {
    if (nsq::ephemeral_name(listed.name)) continue;
    Topic* topic = topics_.live(listed.name);
    const auto first = std::ssize(names);
    const auto add = [&](const std::vector<std::string>& channels, bool owner_absent) {
      for (const std::string& name : channels)
        if (!nsq::ephemeral_name(name) && (topic == nullptr || topic->lane(name) == nullptr))
          names.push_back({listed.name, name, owner_absent});
    };
    add(listed.channels, false);
    add(listed.absent_channels, true);
    if (!listed.absent_channels.empty())
      std::ranges::sort(names.begin() + first, names.end(), {}, &ChannelsElsewhere::Listing::channel);
  }
  return names;
}

// The empty spares every Channel that has turned up.
void OtherOwners::release_unclaimed(Topic& topic, Now now) const {
  std::optional<MessageId>& tail = topic.provisional.kept_for_unknown;
  if (!tail || shared_.window.awaits_answer(now)) return;
  topic.operations.add({.action = Admin::empty_topic, .tail = IdSearch(*tail)});
  tail.reset();
}

void OtherOwners::keep_channels(Topic& topic, const ListedTopic& listed, const OwnersAnswer& answer, Now now) {
  ProvisionalChannels& provisional = topic.provisional;
  for (const std::string& name : listed.channels) topic.provisional_keeper.keep(name, answer.dated, now);
  if (!answer.complete) topic.provisional_keeper.keep_remembered(answer.dated, now);
  if (provisional.entries().empty()) return;
  topic.limit.fit_provisional(now);
  ProvisionalChannels::Review review = provisional.review(listed.channels, answer.complete, answer.dated, now.mono);
  for (const std::string& name : review.removed)
    shared_.host.log.log(io::Level::info, "provisional_channel_removed", "topic=" + topic.name() + " channel=" + name);
  if (!review.removed.empty()) ++shared_.owners_changes;
  for (const std::string& name : review.orphaned)
    shared_.host.log.log(io::Level::warn, "channel_owner_absent", "topic=" + topic.name() + " channel=" + name);
  if (!shared_.options.trusts_discovery) return;  // An invented Channel must not get files, or spread.
  for (const std::string& name : review.proven)
    if (shared_.access.check(topic.name(), name, now.wall) == Code::ok) topic.operations.make_ordinary(name);
}

void OtherOwners::inherit_policy(Topic& topic, const std::optional<DeliveryPolicy>& policy, Instant dated, Now now) {
  if (!topic.inheritance.policy.stable(policy, dated, now.mono) || shared_.access.check(topic.name(), now.wall) != Code::ok)
    return;
  const bool inherits = policy && policy->ttl_discard;
  if (inherits) shared_.host.log.log(io::Level::info, "policy_inherited", "topic=" + topic.name() + " " + policy->log_fields());
  topic.operations.add({.action = Admin::configure_topic, .policy = inherits ? *policy : topic.policy()});
}

void OtherOwners::inherit_pause(Topic& topic, Instant dated, Now now) {
  const bool paused = topic.held({});
  if (!topic.inheritance.pause.stable(paused, dated, now.mono) || shared_.access.check(topic.name(), now.wall) != Code::ok)
    return;
  if (paused) return topic.operations.add({.action = Admin::pause_topic, .inherited = true});
  topic.inheritance.pause_pending = false;
  shared_.meta->bump_revision();
}

void OtherOwners::inherit_channel_pauses(Topic& topic, Instant dated, Now now) {
  auto& pending = topic.inheritance.channels;
  for (const auto& [name, entry] : topic.provisional.entries())
    if (shared_.pauses_elsewhere.has(topic.name(), name)) pending.try_emplace(name);
  for (auto at = pending.begin(); at != pending.end();) {
    const std::string& name = at->first;
    const bool paused = shared_.pauses_elsewhere.has(topic.name(), name);
    const bool decides = at->second.stable(paused, dated, now.mono) && topic.lane(name) != nullptr &&
                         shared_.access.check(topic.name(), name, now.wall) == Code::ok;
    if (decides && !paused) {
      at = pending.erase(at);
      shared_.meta->bump_revision();
      continue;
    }
    if (decides) topic.operations.add({.action = Admin::pause_channel, .channel = name, .inherited = true});
    ++at;
  }
}

void OtherOwners::add_pauses(const Topic& topic, TopicStats& stats) const {
  stats.paused = stats.paused || topic.held({});
  for (ChannelStats& row : stats.channels) {
    row.pause_pending = row.provisional || topic.inheritance.awaits_pause(row.name);
    if (row.pause_pending) row.paused = shared_.pauses_elsewhere.has(topic.name(), row.name);
  }
}

void OtherOwners::add_stats(Topic& topic, std::string_view channel, TopicStats& stats) const {
  if (topic.provisional.entries().empty()) return;
  if (topic.manifest->unrouted_from) {  // they hold that backlog, as the first ordinary Channel would
    stats.unrouted_depth = 0;
    stats.oldest_unrouted_ms.reset();
  }
  const storage::MessageLog& messages = *topic.log();
  for (const auto& [name, entry] : topic.provisional.entries()) {
    if (!channel.empty() && name != channel) continue;
    ChannelStats row;
    row.name = name;
    row.provisional = true;
    row.owner_absent = entry.owner_absent;
    const Backlog backlog = Backlog::of_provisional(topic, entry.start, name);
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
