#include "core/discovery/catalog.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/host_port.h"
#include "core/base/json_writer.h"
#include "core/discovery/names.h"
#include "core/discovery/revision.h"
#include "core/nsq/names.h"

namespace rq::discovery {

struct Catalog::Broker {
  // A Topic that it has. Its Channels stand in `channels`, from the end of those of the Topic before it on.
  struct Held {
    Topics::value_type* topic;
    std::uint32_t channels_end;
    OwnerSetting setting;
  };
  std::string endpoint;
  wire::RegistryHead head;
  wire::Producer producer;
  std::string json;    // of `producer`, without the closing brace
  std::string pod_ip;  // what its advertised name will resolve to once DNS caches have expired; empty if that is unknown
  Instant seen_at;
  Instant polled_at;
  bool silent = false;                                     // its latest poll failed
  std::vector<Held> topics;                                // by name
  std::vector<Channels::value_type*> channels;             // by Topic, then name
  std::vector<ChannelPause> pauses;                        // one for each of `channels`
  std::map<std::string, wire::Share, std::less<>> shares;  // by Topic

  // The node id decides almost always, and is cheaper to compare than the address.
  bool repeats(const Broker* other) const {
    return other != nullptr && other->producer.node_id == producer.node_id && other->producer == producer;
  }
  bool is(Who who) const {
    if (who == Who::publishers) return head.publish_ready;
    if (who == Who::offered) return head.publish_ready && !head.stalled;
    if (who == Who::stalled) return head.stalled;
    return who == Who::all || head.consumes();
  }
};

Catalog::Catalog(std::string service_domain, bool heeds_stalls)
    : service_domain_(std::move(service_domain)), heeds_stalls_(heeds_stalls) {}
Catalog::~Catalog() = default;

bool Catalog::before(const Broker* a, const Broker* b) {
  return a->producer != b->producer ? wire::precedes(a->producer, b->producer) : a->endpoint < b->endpoint;
}

Catalog::Broker* Catalog::find(std::string_view endpoint) const {
  const auto at = brokers_.find(endpoint);
  return at == brokers_.end() ? nullptr : at->second.get();
}

// --- what was seen

bool Catalog::observe(std::string_view endpoint, const wire::RegistryHead& head, Instant now) {
  Broker* broker = find(endpoint);
  if (broker == nullptr || head.format != wire::kFormat || head.revision != broker->head.revision ||
      head.node_id != broker->head.node_id || head.start_id != broker->head.start_id)
    return false;
  broker->seen_at = now;
  set_head(*broker, head);
  return true;
}

bool Catalog::observe(std::string_view endpoint, const wire::Registry& registry, Instant now) {
  if (registry.head.format != wire::kFormat) return false;
  Broker* broker = find(endpoint);
  wire::Producer producer{registry.broadcast_address, registry.tcp_port, registry.http_port, registry.head.node_id};
  if (broker != nullptr && broker->producer != producer) {
    remove(*broker);  // another Broker has this endpoint now
    broker = nullptr;
  }
  if (broker == nullptr) broker = &add(endpoint, std::move(producer));
  broker->seen_at = now;
  set_head(*broker, registry.head);
  set_topics(*broker, registry);
  return true;
}

void Catalog::keep(std::string_view endpoint, Instant now) {
  if (Broker* broker = find(endpoint)) broker->seen_at = now;
}

void Catalog::note_poll(std::string_view endpoint, Instant began) {
  if (Broker* broker = find(endpoint)) {
    broker->polled_at = began;
    broker->silent = false;
  }
}

void Catalog::note_failure(std::string_view endpoint) {
  Broker* broker = find(endpoint);
  if (broker == nullptr) return;
  broker->silent = true;
  silent_since_ = std::min(silent_since_, broker->seen_at);
}

Instant Catalog::oldest_poll() const {
  Instant oldest = Instant::never();
  for (const Broker* broker : by_node_) oldest = std::min(oldest, broker->polled_at);
  return oldest;
}

void Catalog::retain(const Endpoints& endpoints) {
  for (auto at = brokers_.begin(); at != brokers_.end();) {
    Broker& broker = *(at++)->second;
    if (!endpoints.contains(broker.endpoint)) remove(broker);
  }
}

void Catalog::expire(Instant oldest) {
  for (auto at = brokers_.begin(); at != brokers_.end();) {
    Broker& broker = *(at++)->second;
    if (broker.seen_at < oldest) remove(broker);
  }
}

void Catalog::expire_silent(Instant oldest) {
  silent_since_ = Instant::never();
  for (auto at = brokers_.begin(); at != brokers_.end();) {
    Broker& broker = *(at++)->second;
    if (!broker.silent) continue;
    if (broker.seen_at < oldest) {
      remove(broker);
    } else {
      silent_since_ = std::min(silent_since_, broker.seen_at);
    }
  }
}

Catalog::Broker& Catalog::add(std::string_view endpoint, wire::Producer producer) {
  auto made = std::make_unique<Broker>();
  made->endpoint = endpoint;
  made->json = wire::open_producer_json(producer);
  if (is_pod_name(producer.address, service_domain_)) made->pod_ip = host_of(endpoint);
  absent_.erase(producer.node_id);
  made->producer = std::move(producer);
  Broker& broker = *made;
  by_node_.insert(std::lower_bound(by_node_.begin(), by_node_.end(), &broker, &Catalog::before), &broker);
  brokers_.emplace(broker.endpoint, std::move(made));
  revision_ = 0;
  return broker;
}

void Catalog::remove(Broker& broker) {
  remember(broker);
  set_topics(broker, {});
  by_node_.erase(std::lower_bound(by_node_.begin(), by_node_.end(), &broker, &Catalog::before));
  revision_ = 0;
  brokers_.erase(brokers_.find(broker.endpoint));
}

void Catalog::remember(const Broker& broker) {
  const auto has_moved = [&](const Broker* other) {
    return other != &broker && other->producer.node_id == broker.producer.node_id;
  };
  if (std::ranges::any_of(by_node_, has_moved)) return;
  std::size_t at = 0;
  for (const Broker::Held& held : broker.topics)
    for (; at < held.channels_end; ++at)
      if (!nsq::ephemeral_name(held.topic->first) && !nsq::ephemeral_name(broker.channels[at]->first))
        absent_[broker.producer.node_id][held.topic->first].insert(broker.channels[at]->first);
}

std::vector<wire::Share> Catalog::shares(std::string_view topic) const {
  std::vector<wire::Share> all;
  const std::vector<const Broker*>& owners = topics_.find(topic)->second.owners;
  if (std::ranges::none_of(owners, [&](const Broker* owner) { return owner->shares.contains(topic); })) return all;
  for (const Broker* owner : owners) {
    if (!owner->head.shares) continue;
    const auto given = owner->shares.find(topic);
    all.emplace_back(given != owner->shares.end() ? given->second : wire::Share{}).node_id = owner->head.node_id;
  }
  return all;
}

Catalog::ChannelsByTopic Catalog::absent_channels() const {
  ChannelsByTopic absent;
  for (const auto& [node_id, topics] : absent_) {
    for (const auto& [name, channels] : topics) {
      const auto present = topics_.find(name);
      for (const std::string& channel : channels)
        if (present == topics_.end() || !present->second.channels.contains(channel)) absent[name].insert(channel);
    }
  }
  return absent;
}

void Catalog::forget_absent() {
  if (!std::exchange(absent_, {}).empty()) ++changes_;
}

void Catalog::set_head(Broker& broker, const wire::RegistryHead& head) {
  if (head.publish_ready != broker.head.publish_ready || head.stalled != broker.head.stalled) revision_ = 0;
  set_delivering(broker, head.consumes());
  broker.head = head;
}

// Before broker.head is replaced: `live` counts by what that says.
void Catalog::set_delivering(Broker& broker, bool delivering) {
  if (delivering == broker.head.consumes()) return;
  const auto step = delivering ? [](std::uint32_t& live) { ++live; } : [](std::uint32_t& live) { --live; };
  for (const Broker::Held& held : broker.topics) step(held.topic->second.live);
  for (Channels::value_type* channel : broker.channels) step(channel->second.live);
}

void Catalog::enter(Broker& broker, Topics::value_type& topic) {
  auto& owners = topic.second.owners;
  owners.insert(std::upper_bound(owners.begin(), owners.end(), &broker, &Catalog::before), &broker);
  if (broker.head.consumes()) ++topic.second.live;
}

void Catalog::leave(Broker& broker, Topics::value_type& topic) {
  auto& owners = topic.second.owners;
  owners.erase(std::lower_bound(owners.begin(), owners.end(), &broker, &Catalog::before));
  if (broker.head.consumes()) --topic.second.live;
  if (owners.empty()) topics_.erase(topics_.find(topic.first));
}

// Both lists are in the order of names, so what stayed is found without a search. The new state is entered before the old one is
// left: what is in both never goes away in between.
void Catalog::set_topics(Broker& broker, const wire::Registry& registry) {
  const std::vector<wire::RegistryTopic>& topics = registry.topics;
  const std::uint32_t live = broker.head.consumes() ? 1 : 0;
  ++changes_;
  std::vector<Broker::Held> held;
  std::vector<Channels::value_type*> channels;
  std::vector<ChannelPause> pauses;
  held.reserve(topics.size());
  broker.shares.clear();
  auto old = broker.topics.begin();
  auto next = topics_.begin();  // where the next name stands, when other Brokers have the same Topics
  for (const wire::RegistryTopic& topic : topics) {
    while (old != broker.topics.end() && old->topic->first < topic.name) ++old;
    const bool stayed = old != broker.topics.end() && old->topic->first == topic.name;
    if (!stayed) next = std::next(topics_.try_emplace(next, topic.name));
    Topics::value_type& entry = stayed ? *old->topic : *std::prev(next);
    if (!stayed) enter(broker, entry);
    if (!topic.shares.empty()) broker.shares.emplace_hint(broker.shares.end(), topic.name, topic.shares.front());
    for (const std::string& name : topic.channels) {
      Channels::value_type& channel = *entry.second.channels.try_emplace(name).first;
      ++channel.second.known;
      channel.second.live += live;
      channels.push_back(&channel);
      channel.second.pauses.add(pauses.emplace_back(channel_pause_of(topic, name)));
    }
    held.push_back({&entry, static_cast<std::uint32_t>(channels.size()), OwnerSetting::of(topic)});
    entry.second.settings.add(held.back().setting);
  }
  std::swap(held, broker.topics);
  std::swap(channels, broker.channels);
  std::swap(pauses, broker.pauses);

  auto now = broker.topics.begin();
  std::size_t at = 0;
  for (const Broker::Held& was : held) {
    was.topic->second.settings.remove(was.setting);
    for (; at < was.channels_end; ++at) {
      Presence& presence = channels[at]->second;
      presence.live -= live;
      presence.pauses.remove(pauses[at]);
      if (--presence.known == 0) {
        Channels& all = was.topic->second.channels;
        all.erase(all.find(channels[at]->first));
      }
    }
    while (now != broker.topics.end() && now->topic->first < was.topic->first) ++now;
    if (now == broker.topics.end() || now->topic != was.topic) leave(broker, *was.topic);
  }
}

// --- answers

template <class Do>
void Catalog::each(Who who, Do&& act) const {
  const auto serves = [](const Broker* broker) { return broker->is(Who::offered); };
  if (who == Who::offered && (!heeds_stalls_ || std::ranges::none_of(by_node_, serves))) who = Who::publishers;
  const Broker* last = nullptr;
  for (const Broker* broker : by_node_) {
    if (!broker->is(who) || broker->repeats(last)) continue;
    act(*broker);
    last = broker;
  }
}

std::size_t Catalog::count(Who who) const {
  std::size_t count = 0;
  each(who, [&](const Broker&) { ++count; });
  return count;
}

std::vector<std::uint64_t> Catalog::node_ids(Who who) const {
  std::vector<std::uint64_t> ids;
  each(who, [&](const Broker& broker) { ids.push_back(broker.head.node_id); });
  return ids;
}

const wire::Producer& Catalog::producer_at(std::string_view endpoint) const {
  const Broker* broker = find(endpoint);
  RQ_CHECK(broker != nullptr);
  return broker->producer;
}

const wire::RegistryHead& Catalog::head_at(std::string_view endpoint) const {
  const Broker* broker = find(endpoint);
  RQ_CHECK(broker != nullptr);
  return broker->head;
}

bool Catalog::has_durable_topic(std::string_view endpoint) const {
  const Broker* broker = find(endpoint);
  const auto durable = [](const Broker::Held& held) { return !nsq::ephemeral_name(held.topic->first); };
  return broker != nullptr && std::ranges::any_of(broker->topics, durable);
}

std::map<std::uint64_t, std::vector<std::string>> Catalog::duplicate_node_ids() const {
  std::map<std::uint64_t, std::vector<std::string>> endpoints;
  each(Who::all, [&](const Broker& broker) { endpoints[broker.head.node_id].push_back(broker.endpoint); });
  std::erase_if(endpoints, [](const auto& entry) { return entry.second.size() < 2; });
  return endpoints;
}

std::uint64_t Catalog::revision() const {
  if (revision_ != 0) return revision_;
  std::string bytes;
  for (const Who who : {Who::offered, Who::all}) {
    each(who, [&](const Broker& broker) {
      put_identity(bytes, who == Who::all ? 'B' : 'P', broker.producer);
      bytes += broker.pod_ip;
      if (heeds_stalls_ && broker.head.stalled) bytes += 'S';
    });
  }
  return revision_ = revision_of(bytes);
}

void Catalog::put_producers(std::string& json, Who who) const {
  json.push_back('[');
  each(who, [&](const Broker& broker) {
    if (json.back() != '[') json.push_back(',');
    json.append(broker.json);
    if (!broker.pod_ip.empty()) put_json_string(json.append(R"(,"pod_ip":)"), broker.pod_ip);
    if (heeds_stalls_ && broker.head.stalled) json.append(R"(,"stalled":true)");
    json.push_back('}');
  });
  json.push_back(']');
}

template <class Do>
void Catalog::each_owner(std::string_view topic, Do&& act) const {
  const auto at = topics_.find(topic);
  if (at == topics_.end()) return;
  const Broker* last = nullptr;
  for (const Broker* broker : at->second.owners) {
    if (!broker->head.consumes() || broker->repeats(last)) continue;
    act(*broker);
    last = broker;
  }
}

void Catalog::put_owners(std::string& json, std::string_view topic) const {
  json.push_back('[');
  each_owner(topic, [&](const Broker& broker) {
    if (json.back() != '[') json.push_back(',');
    json.append(broker.json).push_back('}');
  });
  json.push_back(']');
}

std::vector<const wire::Producer*> Catalog::owners(std::string_view topic) const {
  std::vector<const wire::Producer*> out;
  each_owner(topic, [&](const Broker& broker) { out.push_back(&broker.producer); });
  return out;
}

std::vector<const wire::Producer*> Catalog::producers(Who who) const {
  std::vector<const wire::Producer*> out;
  each(who, [&](const Broker& broker) { out.push_back(&broker.producer); });
  return out;
}

void Catalog::put_channels(std::string& json, std::string_view topic) const {
  json.push_back('[');
  const auto at = topics_.find(topic);
  if (at != topics_.end()) {
    for (const auto& [name, presence] : at->second.channels) {
      if (presence.live == 0) continue;
      if (json.back() != '[') json.push_back(',');
      put_json_string(json, name);
    }
  }
  json.push_back(']');
}

bool Catalog::put_next_topics(std::string& json, std::string& after, std::size_t names_max) const {
  auto at = topics_.upper_bound(after);
  for (std::size_t names = 0; names < names_max && at != topics_.end(); ++at) {
    if (at->second.live == 0) continue;
    if (!after.empty()) json.push_back(',');
    put_json_string(json, at->first);
    after = at->first;
    ++names;
  }
  return at != topics_.end();
}

bool Catalog::put_next_node(std::string& json, NodeCursor& after) const {
  for (const Broker* broker : by_node_) {
    if (!broker->is(Who::publishers)) continue;
    if (after.begun && !wire::precedes(after.producer, broker->producer)) continue;
    if (after.begun) json.push_back(',');
    after = {broker->producer, true};
    json.append(broker->json).append(",\"tombstones\":[");
    for (std::size_t i = 0; i < broker->topics.size(); ++i) json.append(i == 0 ? "false" : ",false");
    json.append("],\"topics\":[");
    for (const Broker::Held& held : broker->topics) {
      if (json.back() != '[') json.push_back(',');
      put_json_string(json, held.topic->first);
    }
    json.append("]}");
    return true;
  }
  return false;
}

void Catalog::check_invariants() const {
  RQ_CHECK(brokers_.size() == by_node_.size() && std::is_sorted(by_node_.begin(), by_node_.end(), &Catalog::before));
  std::size_t owned = 0, held = 0;
  for (const auto& [name, topic] : topics_) {
    RQ_CHECK(!topic.owners.empty() && std::is_sorted(topic.owners.begin(), topic.owners.end(), &Catalog::before));
    owned += topic.owners.size();
    const auto live = std::count_if(topic.owners.begin(), topic.owners.end(), [](const Broker* b) { return b->head.consumes(); });
    RQ_CHECK(topic.live == static_cast<std::uint32_t>(live));
    for (const auto& [channel, presence] : topic.channels)
      RQ_CHECK(presence.known > 0 && presence.live <= presence.known && presence.known <= topic.owners.size());
  }
  for (const auto& [endpoint, broker] : brokers_) {
    held += broker->topics.size();
    for (const Broker::Held& one : broker->topics) RQ_CHECK(&*topics_.find(one.topic->first) == one.topic);
  }
  RQ_CHECK(owned == held);
}

}  // namespace rq::discovery
