#include "core/wire/topic_merge.h"

#include <algorithm>

namespace rq::wire {
namespace {

// Counters come from outside: their sum ends at the largest number instead of beginning anew.
void add_up(std::uint64_t& sum, std::uint64_t value) {
  if (__builtin_add_overflow(sum, value, &sum)) sum = UINT64_MAX;
}

void add_earliest(std::optional<std::uint64_t>& out, const std::optional<std::uint64_t>& value) {
  if (value) out = std::min(out.value_or(*value), *value);
}

void add_missing(Missing& missing, const Part& part) {
  missing.seen_at_ms = missing.owners.empty() ? part.seen_at_ms : std::min(missing.seen_at_ms, part.seen_at_ms);
  missing.counted_at_ms = missing.owners.empty() ? part.counted_at_ms : std::min(missing.counted_at_ms, part.counted_at_ms);
  missing.owners.push_back(part.broker);
}

void add_rates(MergedChannel& to, const ChannelCounts& from, bool first) {
  if (first) {
    to.rates = from.rates;
  } else if (to.rates && from.rates) {
    add_up(to.rates->finished, from.rates->finished);
    add_up(to.rates->requeued, from.rates->requeued);
    add_up(to.rates->timed_out, from.rates->timed_out);
    to.rates->depth += from.rates->depth;
    to.rates->deferred += from.rates->deferred;
  } else {
    to.rates.reset();
  }
}

void add_settings(MergedChannel& to, const ChannelCounts& from) {
  to.declared = to.declared || from.declared;
  if (!to.max_deliveries) to.max_deliveries = from.max_deliveries;
  if (to.rate.empty()) to.rate = from.rate;
  if (to.max_running == 0) to.max_running = from.max_running;
  if (to.max_running_per_key == 0) to.max_running_per_key = from.max_running_per_key;
  if (to.rate_per_key.empty()) to.rate_per_key = from.rate_per_key;
}

void add_channel(MergedChannel& to, const ChannelCounts& from, const Part& part) {
  if (!part.answers) {
    add_missing(to.missing, part);
    add_up(to.missing.waiting, from.waiting());
    add_up(to.missing.in_flight, from.in_flight_count);
    add_up(to.missing.deferred, from.deferred_count);
    return;
  }
  add_rates(to, from, to.owners.empty());
  to.clients = to.clients.value_or(0);
  add_up(*to.clients, from.client_count);
  to.owners.push_back(part.broker);
  to.shares.push_back(&from);
  add_up(to.depth, from.depth);
  add_up(to.waiting, from.waiting());
  add_up(to.in_flight, from.in_flight_count);
  add_up(to.deferred, from.deferred_count);
  add_up(to.ack_gap, from.ack_gap);
  add_up(to.requeued, from.requeue_count);
  add_up(to.timed_out, from.timeout_count);
  to.paused = to.paused || from.paused;
  to.ephemeral = to.ephemeral || from.ephemeral;
  add_settings(to, from);
  to.job_times.add(from);
  add_up(to.waiting_for_key, from.waiting_for_key);
  add_up(to.blocked_keys, from.blocked_keys);
  if (to.limited_by.empty() || from.limited_by == kLimitedByMove) to.limited_by = from.limited_by;
  add_earliest(to.oldest_ms, from.oldest_unfinished_ms);
}

void add_declared(MergedTopic& to, const DeclaredFigures& from, const Part& part) {
  DeclaredFigures other = from;
  if (!to.declared || from.backlog_bytes > to.declared->backlog_bytes) {
    other = to.declared.value_or(DeclaredFigures{});
    to.declared = from;
    to.fullest = part.broker;
  }
  add_up(to.declared->refused_publishes, other.refused_publishes);
  add_up(to.declared->dropped_messages, other.dropped_messages);
  add_earliest(to.declared->rewindable_since_ms, other.rewindable_since_ms);
  if (to.declared->home == 0) to.declared->home = other.home;
  if (to.declared->schedule.empty()) {
    to.declared->schedule = other.schedule;
    to.declared->time_zone = other.time_zone;
  }
  if (!to.declared->unique_seconds) to.declared->unique_seconds = other.unique_seconds;
  add_up(to.declared->unique_bytes, other.unique_bytes);
  add_up(to.declared->duplicate_messages, other.duplicate_messages);
  add_up(to.declared->replaced_messages, other.replaced_messages);
  add_earliest(to.declared->next_tick_at_ms, other.next_tick_at_ms);
  to.declared->last_timestamp_ms = std::max(to.declared->last_timestamp_ms, other.last_timestamp_ms);
  if (to.declared->sources.empty()) to.declared->sources = other.sources;
  if (other.last_tick_at_ms > to.declared->last_tick_at_ms) {
    to.declared->last_tick_at_ms = other.last_tick_at_ms;
    to.declared->last_tick_id = other.last_tick_id;
  }
  add_up(to.declared->skipped_ticks, other.skipped_ticks);
  to.declared->last_skipped_at_ms = std::max(to.declared->last_skipped_at_ms, other.last_skipped_at_ms);
}

void add_topic(MergedTopic& to, const TopicCounts& from, const Part& part) {
  if (!part.answers) {
    add_missing(to.missing, part);
    add_up(to.missing.stored, from.message_count);
    add_up(to.missing.waiting, from.unrouted());
    if (to.owners.empty() && to.missing.owners.size() == 1) to.policy.ttl_discard = from.policy.ttl_discard;  // the mode alone
    if (from.declared && (to.last_declared == nullptr || from.declared->next_tick_at_ms)) {
      to.last_declared = &*from.declared;
      to.last_declared_by = part.broker;
    }
    return;
  }
  if (to.owners.empty()) {
    to.publish_rate = from.publish_rate;
  } else if (to.publish_rate && from.publish_rate) {
    add_up(*to.publish_rate, *from.publish_rate);
  } else {
    to.publish_rate.reset();
  }
  to.owners.push_back(part.broker);
  to.shares.push_back(&from);
  to.paused = to.paused || from.paused;
  const TopicCounts* settled = *std::ranges::min_element(to.shares, {}, &TopicCounts::policy_pending);
  if (!from.policy_pending && from.policy != settled->policy) to.policies_differ = true;
  if (to.policy.ttl_seconds == 0) to.policy = from.policy;
  add_up(to.ttl_discarded, from.ttl_discarded_messages);
  add_up(to.published, from.published_count);
  add_up(to.stored, from.message_count);
  add_up(to.segments, from.segment_count);
  add_up(to.segment_bytes, from.segment_bytes);
  if (from.declared) add_declared(to, *from.declared, part);
  if (from.unrouted() == 0) return;
  for (std::uint64_t* sum : {&to.unrouted, &to.depth, &to.waiting}) add_up(*sum, from.unrouted());
  add_earliest(to.oldest_ms, from.oldest_unrouted_ms);
}

// Calls `act(name, rows)` for each name in any of the lists, in their order; `rows` has one entry a list, null where it has none.
template <class Row, class Act>
void walk(const std::vector<const std::vector<Row>*>& lists, Act&& act) {
  std::vector<std::size_t> at(lists.size(), 0);
  std::vector<const Row*> rows(lists.size());
  while (true) {
    const std::string* least = nullptr;
    for (std::size_t i = 0; i < lists.size(); ++i)
      if (lists[i] != nullptr && at[i] < lists[i]->size() && (least == nullptr || (*lists[i])[at[i]].name < *least))
        least = &(*lists[i])[at[i]].name;
    if (least == nullptr) return;
    for (std::size_t i = 0; i < lists.size(); ++i) {
      const bool has = lists[i] != nullptr && at[i] < lists[i]->size() && (*lists[i])[at[i]].name == *least;
      rows[i] = has ? &(*lists[i])[at[i]] : nullptr;
    }
    act(std::string_view(*least), rows);
    for (std::size_t i = 0; i < lists.size(); ++i)
      if (rows[i] != nullptr) ++at[i];
  }
}

void add_to_topic(MergedTopic& topic, const MergedChannel& channel) {
  add_up(topic.depth, channel.depth);
  add_up(topic.waiting, channel.waiting);
  add_up(topic.in_flight, channel.in_flight);
  add_up(topic.deferred, channel.deferred);
  add_up(topic.missing.waiting, channel.missing.waiting);
  add_up(topic.missing.in_flight, channel.missing.in_flight);
  add_up(topic.missing.deferred, channel.missing.deferred);
  add_earliest(topic.oldest_ms, channel.oldest_ms);
}

}  // namespace

std::vector<MergedTopic> merge_by_topic(std::span<const Part> parts) {
  std::vector<MergedTopic> out;
  std::vector<const std::vector<TopicCounts>*> lists;
  for (const Part& part : parts) lists.push_back(part.topics);
  std::vector<const std::vector<ChannelCounts>*> channels(parts.size());
  walk<TopicCounts>(lists, [&](std::string_view name, const std::vector<const TopicCounts*>& rows) {
    MergedTopic& topic = out.emplace_back();
    topic.name = name;
    for (std::size_t i = 0; i < rows.size(); ++i) {
      channels[i] = rows[i] == nullptr ? nullptr : &rows[i]->channels;
      if (rows[i] != nullptr) add_topic(topic, *rows[i], parts[i]);
    }
    walk<ChannelCounts>(channels, [&](std::string_view channel_name, const std::vector<const ChannelCounts*>& channel_rows) {
      MergedChannel& channel = topic.channels.emplace_back();
      channel.name = channel_name;
      for (std::size_t i = 0; i < channel_rows.size(); ++i)
        if (channel_rows[i] != nullptr) add_channel(channel, *channel_rows[i], parts[i]);
      for (const ChannelCounts* row : channel_rows)
        if (row != nullptr && channel.owners.empty()) add_settings(channel, *row);
      add_to_topic(topic, channel);
    });
  });
  return out;
}

std::string MergedChannel::limit_value() const {
  if (limited_by == kLimitedByRate) return std::string(rate);
  if (limited_by == kLimitedByKeyRate) return std::string(rate_per_key);
  return std::to_string(limited_by == kLimitedByKeys ? max_running_per_key : max_running);
}

}  // namespace rq::wire
