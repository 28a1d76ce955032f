#include "core/console/managed.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace rq::console {
namespace {

std::vector<std::string> copies_of(const std::vector<std::string_view>& names) { return {names.begin(), names.end()}; }

template <class Row>
Row* find_row(std::vector<Row>& rows, std::string_view name) {
  const auto at =
      std::lower_bound(rows.begin(), rows.end(), name, [](const Row& row, std::string_view wanted) { return row.name < wanted; });
  return at == rows.end() || at->name != name ? nullptr : &*at;
}

bool is_forgotten(const manage::Resource& resource, std::int64_t now_ms) {
  return resource.phase == manage::Phase::tombstoned && resource.tombstone_ms.value_or(0) <= now_ms;
}

void put_channel_beside(Topic& topic, const manage::Resource& resource, std::int64_t now_ms) {
  if (find_row(topic.channels, resource.target.channel) != nullptr || is_forgotten(resource, now_ms)) return;
  Channel unseen;
  unseen.name = resource.target.channel;
  unseen.owners.assign(resource.owners.begin(), resource.owners.end());
  unseen.paused = resource.paused;
  unseen.ephemeral = resource.ephemeral;
  const auto at = std::lower_bound(topic.channels.begin(), topic.channels.end(), unseen.name,
                                   [](const Channel& one, std::string_view name) { return one.name < name; });
  topic.channels.insert(at, std::move(unseen));
}

}  // namespace

const manage::Resource* find_object(const manage::Listed& rows, std::string_view topic, std::string_view channel) {
  using Key = std::pair<std::string_view, std::string_view>;
  const auto key_of = [](const manage::Resource& row) { return Key(row.target.topic, row.target.channel); };
  const auto at = std::ranges::lower_bound(rows, Key(topic, channel), {}, key_of);
  return at == rows.end() || key_of(*at) != Key(topic, channel) ? nullptr : &*at;
}

void join(std::vector<Topic>& topics, const manage::Listed& rows, std::int64_t now_ms) {
  std::vector<Topic> unseen;
  Topic* topic = nullptr;  // of the row before
  for (const manage::Resource& resource : rows) {
    if (topic == nullptr || topic->name != resource.target.topic) topic = find_row(topics, resource.target.topic);
    if (resource.target.is_channel()) {
      if (topic != nullptr) put_channel_beside(*topic, resource, now_ms);
      continue;
    }
    if (topic == nullptr) {
      if (is_forgotten(resource, now_ms)) continue;
      topic = &unseen.emplace_back();
      topic->name = resource.target.topic;
      topic->owners.assign(resource.owners.begin(), resource.owners.end());
      topic->paused = resource.paused;
    }
    topic->policy = resource.policy;
  }
  if (unseen.empty()) return;
  const auto middle = static_cast<std::ptrdiff_t>(topics.size());
  std::move(unseen.begin(), unseen.end(), std::back_inserter(topics));
  std::inplace_merge(topics.begin(), topics.begin() + middle, topics.end(),
                     [](const Topic& a, const Topic& b) { return a.name < b.name; });
}

manage::SeenTopics seen_topics(std::span<const Topic> topics) {
  manage::SeenTopics out;
  out.reserve(topics.size());
  for (const Topic& topic : topics) {
    if (topic.owners.empty()) continue;
    manage::SeenTopic& to = out.emplace_back();
    to.name = topic.name;
    to.owners = copies_of(topic.owners);
    to.paused = topic.paused;
    to.policy = topic.policy;
    to.policies_differ = topic.policies_differ;
    to.declared = topic.declared && topic.declared->exact();
    if (topic.declared && topic.declared->ttl_seconds) to.declared_policy = DeliveryPolicy::of_ttl(*topic.declared->ttl_seconds);
    to.stored = topic.stored;
    to.depth = topic.depth;
    to.in_flight = topic.in_flight;
    to.deferred = topic.deferred;
    for (const Channel& channel : topic.channels) {
      if (channel.owners.empty()) continue;
      to.channels.push_back({.name = std::string(channel.name),
                             .owners = copies_of(channel.owners),
                             .depth = channel.depth,
                             .in_flight = channel.in_flight,
                             .deferred = channel.deferred,
                             .paused = channel.paused,
                             .ephemeral = channel.ephemeral,
                             .declared = channel.declared});
    }
  }
  return out;
}

}  // namespace rq::console
