#include "core/queue/topic/declared_topic.h"

#include <algorithm>
#include <limits>

#include "core/base/hex.h"
#include "core/base/utf8.h"
#include "core/queue/topic/topic.h"

namespace rq::queue {

bool declares_name(const declared::Entry* entry, std::string_view channel) {
  return entry != nullptr && (channel.empty() ? entry->exact() : entry->channel(channel) != nullptr);
}

bool contradicts_ttl(const declared::Entry* entry, const DeliveryPolicy& policy) {
  return entry != nullptr && entry->ttl_seconds && DeliveryPolicy::of_ttl(*entry->ttl_seconds) != policy;
}

void DeclaredTopic::adopt() {
  entry_ = shared_.entry_of(topic_.name());
  topic_.limit.adopt();
  topic_.history.review();
  topic_.permits.adopt();
  incomplete_ = entry_ != nullptr && std::ranges::any_of(entry_->channels, [this](const declared::Channel& each) {
                  return topic_.lane(each.name) == nullptr;
                });
  recovered_ = recovered_ && incomplete_;
  incomplete_ = incomplete_ || lacks_lost_channel();
  for (const auto& [name, lane] : topic_.lanes()) lane->declare(channel(name));
  if (topic_.publisher.queued() > 0 || !topic_.operations.idle()) want_channels();
  if (entry_ != nullptr || due_) topic_.mark();
}

std::optional<DeliveryPolicy> DeclaredTopic::policy() const {
  if (entry_ == nullptr || !entry_->ttl_seconds) return std::nullopt;
  return DeliveryPolicy::of_ttl(*entry_->ttl_seconds);
}

bool DeclaredTopic::forbids(const Operation& operation) const {
  if (operation.action == Admin::delete_topic) return declares_name(entry_, {}) && entry_->at_home_on(shared_.options.node_id);
  if (operation.action == Admin::delete_channel) return !operation.handed_over && declares_name(entry_, operation.channel);
  return operation.action == Admin::configure_topic && contradicts_ttl(entry_, operation.policy);
}

ManifestEdit DeclaredTopic::edit_for(const DeliveryPolicy& wanted) const {
  return {.policy = wanted, .ttl_declared = wanted.ttl_discard && wanted == policy()};
}

std::optional<DeliveryPolicy> DeclaredTopic::wanted_policy() const {
  if (const std::optional<DeliveryPolicy> declared = policy()) return declared;
  if (topic_.manifest->ttl_declared) return DeliveryPolicy{};
  return topic_.manifest.has_unsaved_policy() ? std::optional(topic_.policy()) : std::nullopt;
}

void DeclaredTopic::lift_stored_ttl() {
  entry_ = shared_.entry_of(topic_.name());
  const std::optional<DeliveryPolicy> wanted = wanted_policy();
  if (!wanted || !topic_.policy().expires_sooner_than(*wanted)) return;
  shared_.host.log.log(io::Level::info, "policy_declared", "topic=" + topic_.name() + " " + wanted->log_fields());
  topic_.manifest.apply_policy_lazily(edit_for(*wanted));
}

bool DeclaredTopic::owes_policy() const {
  const std::optional<DeliveryPolicy> wanted = wanted_policy();
  return wanted && topic_.manifest.file_lacks(edit_for(*wanted));
}

void DeclaredTopic::want_policy() {
  const std::optional<DeliveryPolicy> wanted = wanted_policy();
  if (!wanted || !owes_policy() || topic_.operations.configuring()) return;
  if (shared_.access.check(topic_.name(), shared_.host.clock.wall()) != Code::ok) return;
  if (*wanted != topic_.policy())
    shared_.host.log.log(io::Level::info, "policy_declared", "topic=" + topic_.name() + " " + wanted->log_fields());
  topic_.operations.add({.action = Admin::configure_topic, .policy = *wanted, .declared = true});
}

std::vector<std::string> DeclaredTopic::wanted_channels() const {
  std::vector<std::string> names;
  for (const std::string& name : without_checkpoint)
    if (channel(name) == nullptr) names.push_back(name);
  if (entry_ != nullptr)
    for (const declared::Channel& each : entry_->channels) names.push_back(each.name);
  return names;
}

std::vector<std::string> DeclaredTopic::take_missing(Now now) {
  due_ = false;
  // A fence says that the Channel has been deleted since, so its backlog is no longer wanted.
  std::erase_if(without_checkpoint, [&](const std::string& name) {
    return channel(name) == nullptr && shared_.access.check(topic_.name(), name, now.wall) == Code::channel_tombstoned;
  });
  std::vector<std::string> names;
  // A publish that was admitted before a drain began is still stored, so its Channels are created during the drain too (I1).
  const bool held_back = shared_.draining && topic_.publisher.queued() == 0 && !lacks_lost_channel();
  if (!topic_.live() || held_back) return names;
  incomplete_ = false;
  std::size_t count = topic_.other_channels();
  for (std::string& name : wanted_channels()) {
    if (topic_.lane(name) != nullptr) continue;
    const bool provisional = topic_.provisional.contains(name);
    if (shared_.access.check(topic_.name(), name, now.wall) != Code::ok || (!provisional && count >= storage::kChannelsMax)) {
      incomplete_ = true;
      continue;
    }
    names.push_back(std::move(name));
    if (!provisional) ++count;
  }
  creating_ = !names.empty();
  return names;
}

void DeclaredTopic::put_back() {
  due_ = incomplete_ = true;
  creating_ = false;
}

void DeclaredTopic::finish_holes_in(storage::ChannelImage& image) const {
  holes.for_each_range([&](const storage::Range& hole) { image.acknowledged.insert(hole); });
  image.ack_floor = image.acknowledged.next_clear(image.ack_floor + 1) - 1;
  image.acknowledged.erase_through(image.ack_floor);
}

bool DeclaredTopic::is_lost(std::string_view name) const { return std::ranges::count(without_checkpoint, name) > 0; }

bool DeclaredTopic::holds_publishes() const { return due_ || creating_; }

std::optional<Position> DeclaredTopic::interrupted_start() const {
  std::optional<Position> start;
  if (!recovered_) return start;
  for (const auto& [name, lane] : topic_.lanes()) {
    const Channel& sibling = lane->channel();
    if (channel(name) != nullptr && sibling.ack_floor() <= topic_.retention.view_floor(sibling.barrier()))
      start = std::min(start.value_or(sibling.ack_floor()), sibling.ack_floor());
  }
  return start ? std::optional(topic_.retention.view_floor(*start)) : std::nullopt;
}

void DeclaredTopic::add_stats(TopicStats& stats) const {
  if (topic_.history.applied().until_ms > 0) stats.history_shortens_at_ms = topic_.history.applied().until_ms;
  stats.history_released_through_ms = topic_.history.released_through_ms();
  if (entry_ == nullptr || topic_.disk() == nullptr) return;
  stats.declared = {.entry = entry_->name,
                    .max_backlog_bytes = entry_->max_backlog_bytes,
                    .backlog_bytes = topic_.limit.used_bytes(),
                    .drop_oldest = entry_->overflow == declared::Overflow::drop_oldest,
                    .refused_publishes = topic_.limit.refused_publishes(),
                    .dropped_messages = topic_.limit.dropped_messages(),
                    .keep_finished_seconds = entry_->keep_finished_seconds,
                    .ttl_seconds = entry_->ttl_seconds,
                    .home = entry_->home,
                    .schedule = entry_->schedule};
  if (const io::Zone* zone = entry_->time_zone()) stats.declared->time_zone = zone->name();
  for (const std::string& name : entry_->origins.names) stats.declared->sources.push_back(escaped_controls(name));
  stats.declared->unique_seconds = entry_->unique_seconds;
  topic_.unique.add_stats(*stats.declared);
  if (entry_->max_lease_seconds > 0) stats.declared->max_lease_seconds = entry_->max_lease_seconds;
  if (!entry_->schedule.empty() && entry_->at_home_on(shared_.options.node_id) && topic_.disk()->last_timestamp_ns() > 0)
    stats.declared->last_timestamp_ms = topic_.disk()->last_timestamp_ns() / kMillisecond;
  const std::int64_t oldest_ns = topic_.log()->stored_since(topic_.retention.rewind_floor());
  if (oldest_ns != std::numeric_limits<std::int64_t>::max()) stats.declared->rewindable_since_ms = oldest_ns / kMillisecond;
  if (topic_.limit.dropped_messages() > 0) stats.declared->dropped_at_ms = topic_.limit.dropped_at().ms();
  MessageMeta oldest;
  if (topic_.limit.meter() != nullptr && shared_.options.feature_level < storage::kJournalLevel) {
    stats.declared->counts_from_position = topic_.retention.backlog_from();
    if (topic_.log()->find(topic_.retention.backlog_from(), oldest) == Lookup::found)
      stats.declared->counts_from_id = hex16(oldest.id);
  }
  for (ChannelStats& row : stats.channels) {
    const declared::Channel* listed = channel(row.name);
    row.declared = listed != nullptr;
    if (listed == nullptr) continue;
    row.max_deliveries = listed->max_deliveries;
    row.max_running = listed->max_running;
    row.max_running_per_key = listed->max_running_per_key;
    if (listed->rate.runs > 0) row.rate = rate_text(listed->rate);
    if (listed->rate_per_key.runs > 0) row.rate_per_key = rate_text(listed->rate_per_key);
  }
}

}  // namespace rq::queue
