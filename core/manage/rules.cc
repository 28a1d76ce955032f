#include "core/manage/rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

namespace rq::manage {
namespace {

using Row = Records::Row;
using Owners = std::vector<std::string>;
using Resolved = std::expected<Owners, Refusal>;

std::unexpected<Refusal> conflict(std::string_view code, std::string detail) {
  return std::unexpected(Refusal{409, code, std::move(detail)});
}

std::unexpected<Refusal> unavailable(std::string detail) {
  return std::unexpected(Refusal{503, "E_MANAGEMENT_UNAVAILABLE", std::move(detail)});
}

bool takes_topics(const SeenBroker& broker) { return broker.trouble.empty() && broker.has_room; }

bool has_ttl(const ChangeRequest& request) { return request.policy && request.policy->ttl_discard; }
bool sets_ttl(const ChangeRequest& request) { return request.act == Act::configure && !request.again && has_ttl(request); }

// Where a preview put it, while that Broker still takes it. Otherwise the fewest Topics, then the most room, then the first name.
Resolved place_new_topic(const Seen& seen, const Owners& promised) {
  if (promised.size() == 1)
    if (const SeenBroker* broker = seen.broker(promised[0]); broker != nullptr && takes_topics(*broker)) return promised;
  const SeenBroker* best = nullptr;
  const auto key = [](const SeenBroker& broker) { return std::tuple(broker.topics, ~broker.available_bytes); };
  for (const SeenBroker& broker : seen.brokers)
    if (takes_topics(broker) && (best == nullptr || key(broker) < key(*best))) best = &broker;
  if (best == nullptr) return unavailable("no Broker takes a new Topic: each is not ready, short of disk space or being drained");
  return Owners{best->name};
}

// A TTL Topic is created on every Broker, since the proxy would create it on the others without its TTL.
Resolved resolve_new(const ChangeRequest& request, const Row& row, const Owners* visible, const Seen& seen,
                     const Owners& promised) {
  if ((row || visible != nullptr) && !(row && row->phase == Phase::tombstoned))
    return conflict("E_ALREADY_EXISTS", fmt::format("{} exists already", request.target.text()));
  if (has_ttl(request)) return seen.broker_names();
  if (visible != nullptr) return *visible;
  if (row && row->owners.size() == 1 && seen.broker(row->owners[0]) != nullptr) return row->owners;
  return place_new_topic(seen, promised);
}

// Of what exists, or failed.
Resolved resolve_known(const ChangeRequest& request, const Row& row, const Owners* visible, const Seen& seen,
                       const Owners& promised = {}) {
  const std::string name = request.target.text();
  if (!row && visible == nullptr) return conflict("E_NOT_FOUND", fmt::format("there is no {}", name));
  if (request.again) {
    if (!row || row->phase != Phase::failed) return conflict("E_RETRY_NOT_FAILED", fmt::format("nothing failed at {}", name));
    if (!row->operation) return conflict("E_RETRY_MISSING_OPERATION", fmt::format("what failed at {} is no longer known", name));
  } else if (!row) {
    return conflict("E_OPERATION_IN_PROGRESS", fmt::format("{} is new: it can be changed in a moment", name));
  } else if (row->phase == Phase::tombstoned) {
    return conflict("E_OPERATION_IN_PROGRESS", fmt::format("{} was deleted", name));
  } else if (row->phase == Phase::failed) {
    return conflict("E_OPERATION_IN_PROGRESS", fmt::format("the latest change of {} failed: try that again first", name));
  } else if (row->phase != Phase::active) {
    return conflict("E_OPERATION_IN_PROGRESS", fmt::format("{} is being changed", name));
  }
  if (visible != nullptr) return *visible;
  Owners owners = row->owners;
  // Brokers that have left the cluster do not count.
  std::erase_if(owners, [&](const std::string& owner) { return seen.broker(owner) == nullptr; });
  if (owners.empty() && request.again && row->operation->act == Act::create && !request.target.is_channel())
    return place_new_topic(seen, promised);
  return owners;
}

// One that failed waits for nobody.
const Resource* busy_channel(const std::string& topic, const Records& records) {
  const auto& rows = records.rows();
  for (auto at = rows.upper_bound(Target{topic, {}}); at != rows.end() && at->first.topic == topic; ++at)
    if (at->second->pending()) return &*at->second;
  return nullptr;
}

Resolved resolve_topic(const ChangeRequest& request, const Row& row, const Records& records, const Seen& seen,
                       const Owners& promised) {
  const SeenTopic* topic = seen.topic(request.target.topic);
  const Owners* visible = topic == nullptr ? nullptr : &topic->owners;
  if (request.makes()) return resolve_new(request, row, visible, seen, promised);
  // A Channel that is being changed waits for a Topic that failed, so what failed waits for no Channel.
  const Resource* busy = request.again ? nullptr : busy_channel(request.target.topic, records);
  if (busy != nullptr && (row || topic != nullptr))
    return conflict("E_CHANNEL_OPERATION_IN_PROGRESS", fmt::format("{} is being changed", busy->target.text()));
  Resolved owners = resolve_known(request, row, visible, seen, promised);
  if (owners && !owners->empty() && sets_ttl(request)) return seen.broker_names();  // as for a new TTL Topic
  return owners;
}

Resolved resolve_channel(const ChangeRequest& request, const Row& row, const Records& records, const Seen& seen) {
  const Row parent = records.find({request.target.topic, {}});
  const SeenTopic* topic = seen.topic(request.target.topic);
  if (!parent && topic == nullptr) return conflict("E_NOT_FOUND", fmt::format("there is no Topic {}", request.target.topic));
  if (!parent || parent->phase != Phase::active)
    return conflict("E_TOPIC_OPERATION_IN_PROGRESS",
                    fmt::format("the Topic {} is {}", request.target.topic,
                                parent && parent->phase == Phase::tombstoned ? "deleted"
                                : parent && parent->phase == Phase::failed   ? "in a change that failed"
                                                                             : "being changed"));
  const SeenChannel* channel = seen.channel(request.target);
  if (!request.makes()) return resolve_known(request, row, channel == nullptr ? nullptr : &channel->owners, seen);
  if ((row || channel != nullptr) && !(row && row->phase == Phase::tombstoned))
    return conflict("E_ALREADY_EXISTS", fmt::format("{} exists already", request.target.text()));
  return topic != nullptr ? topic->owners : parent->owners;
}

// Messages that are there may be gone at once.
bool may_discard(const ChangeRequest& request, const Row& row, const SeenTopic* topic) {
  if (request.target.is_channel() || request.again || !has_ttl(request)) return false;
  if (request.act == Act::create) return topic != nullptr && topic->stored > 0;
  if (topic != nullptr && topic->policies_differ) return true;
  return request.policy->expires_sooner_than(row ? row->policy : topic->policy);
}

// The Brokers would refuse these too, but only after the Console had written its record and fenced the name.
std::string declared_obstacle(const ChangeRequest& request, const Seen& seen) {
  const SeenTopic* topic = seen.topic(request.target.topic);
  if (topic == nullptr || request.again) return {};
  const SeenChannel* channel = seen.channel(request.target);
  if (request.act == Act::remove && (request.target.is_channel() ? channel != nullptr && channel->declared : topic->declared))
    return fmt::format("the topics file declares {}; remove it there first", request.target.text());
  if (request.policy && topic->declared_policy && *request.policy != *topic->declared_policy)
    return fmt::format("the topics file sets the TTL of {}; change it there", request.target.topic);
  return {};
}

Impact impact_of(const Target& target, const Seen& seen) {
  Impact out;
  if (target.is_channel()) {
    if (const SeenChannel* channel = seen.channel(target)) {
      out.depth = channel->depth;
      out.in_flight = channel->in_flight;
      out.deferred = channel->deferred;
    }
  } else if (const SeenTopic* topic = seen.topic(target.topic)) {
    out.stored = topic->stored;
    out.depth = topic->depth;
    out.in_flight = topic->in_flight;
    out.deferred = topic->deferred;
  }
  for (const SeenBroker& broker : seen.brokers) out.connections += broker.connections;
  return out;
}

}  // namespace

std::expected<Preview, Refusal> look_ahead(const ChangeRequest& request, const Records& records, const Seen& seen,
                                           const std::vector<std::string>& promised) {
  if (std::string why = declared_obstacle(request, seen); !why.empty()) return conflict("E_DECLARED", std::move(why));
  const Row row = records.find(request.target);
  auto owners = request.target.is_channel() ? resolve_channel(request, row, records, seen)
                                            : resolve_topic(request, row, records, seen, promised);
  if (!owners) return std::unexpected(std::move(owners.error()));
  // Without any owner, a retry or a delete only has its object to bring to an end.
  if (owners->empty() && !request.again && request.act != Act::remove)
    return unavailable(fmt::format("no Broker has {} at the moment", request.target.text()));
  for (const std::string& name : *owners) {
    const SeenBroker* broker = seen.broker(name);
    if (broker == nullptr) return unavailable(fmt::format("the Broker {} is not there", name));
    if (!broker->trouble.empty()) return unavailable(fmt::format("the Broker {} {}", name, broker->trouble));
  }
  Preview out;
  out.impact = impact_of(request.target, seen);
  const bool discards = may_discard(request, row, seen.topic(request.target.topic));
  if (request.makes() && !request.target.is_channel()) out.impact.warnings.push_back("topic_requires_channel");
  if (request.destroys()) out.impact.warnings.push_back("immediate_irreversible");
  if (discards) out.impact.warnings.push_back("ttl_policy_may_discard_existing_messages");
  Offer& offer = out.offer;
  offer.request = request;
  offer.owners = std::move(*owners);
  const Row subject = row ? row : records.find({request.target.topic, {}});
  if (subject) {
    offer.uid = subject->uid;
    offer.version = subject->version;
  }
  if (request.destroys() || request.again || discards)
    offer.confirmation = request.target.is_channel() ? request.target.channel : request.target.topic;
  return out;
}

std::expected<void, Refusal> look_again(const Offer& offer, const Records& records, const Seen& seen) {
  const auto changed = [](std::string why) {
    return conflict("E_RESOURCE_CHANGED", "it changed since the preview: " + std::move(why));
  };
  auto now = look_ahead(offer.request, records, seen, offer.owners);
  if (!now) {
    Refusal& why = now.error();
    for (const std::string_view code : {"E_ALREADY_EXISTS", "E_NOT_FOUND"})
      if (why.code == code) return changed(std::move(why.detail));
    return std::unexpected(std::move(why));
  }
  if (now->offer.owners != offer.owners) return changed("other Brokers have it");
  if (now->offer != offer) return changed("somebody else wrote to it");
  return {};
}

bool empties(const ChangeRequest& request, const Records& records) {
  if (!request.again) return request.act == Act::empty;
  const Row row = records.find(request.target);
  return row && row->operation && row->operation->act == Act::empty;
}

Resource begin(const Offer& offer, const Row& row, const Seen& seen, Beginning with) {
  const ChangeRequest& request = offer.request;
  Resource out = row ? *row : Resource();
  out.target = request.target;
  out.owners = offer.owners;
  out.error.clear();
  ++out.revision;
  if (request.again) {
    ++out.operation->attempt;
    out.operation->updated_ms = with.now_ms;
  } else {
    // A Broker that lacks the Topic takes only a create, which sets the policy on the others just as a configure does.
    const SeenTopic* topic = seen.topic(request.target.topic);
    const bool spreads = sets_ttl(request) && (topic == nullptr || topic->owners != offer.owners);
    out.operation = Operation{std::move(with.id), spreads ? Act::create : request.act, {}, with.now_ms, with.now_ms, 1};
  }
  const Act act = out.operation->act;
  out.phase = act == Act::create ? Phase::preparing : Phase::applying;
  if (act == Act::empty) {
    out.operation->tails.clear();
    for (const SeenBroker& broker : seen.brokers) out.operation->tails[broker.name] = broker.tail;
  }
  if (act == Act::remove) out.tombstone_ms = with.tombstone_ms;
  if (act == Act::create) out.tombstone_ms.reset();
  if (request.makes()) out.paused = false;
  if (!request.again && (act == Act::create || act == Act::configure)) out.policy = request.policy.value_or(DeliveryPolicy{});
  return out;
}

}  // namespace rq::manage
