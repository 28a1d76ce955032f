#include "sim/console/effects.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/probe.h"

namespace rq::sim::desk {

void Effects::on_answered(const std::string& broker, const std::string& topic) {
  --unanswered_[{broker, topic}];
  ++answered_[{broker, topic}];
}

void Effects::on_ordered(const std::string& operation, const std::string& topic) {
  Order& order = orders_[operation];
  if (std::ranges::any_of(deleting_, [&](const manage::Target& target) { return target.topic == topic; })) return;
  for (const auto& [broker, look] : looks_) {
    if (look.first <= deleted_at_[topic]) continue;
    order.answered[broker] = answered_[{broker, topic}];
    for (const auto& [target, has] : look.second)
      if (target.topic == topic) order.had[broker].insert(target);
  }
}

void Effects::on_begun(const manage::Resource& resource) {
  ended_.erase(resource.target.topic);
  if (resource.operation->act != manage::Act::remove) return;
  deleting_.insert(resource.target);
  // What the Brokers had when other operations were ordered is no longer certain.
  for (auto& [operation, order] : orders_)
    for (auto& [broker, had] : order.had)
      std::erase_if(had, [&](const manage::Target& target) { return target.topic == resource.target.topic; });
}

void Effects::on_ended(const manage::Resource& resource, bool completed) {
  const Instant now = site_.world().now();
  if (deleting_.erase(resource.target) > 0) deleted_at_[resource.target.topic] = now;
  Order order = std::move(orders_[resource.operation->id]);
  orders_.erase(resource.operation->id);
  const bool overlaps =
      std::ranges::any_of(deleting_, [&](const manage::Target& one) { return one.topic == resource.target.topic; });
  if (!completed || overlaps) return;
  RQ_SOMETIMES(resource.owners.size() > 1, "console: an operation ends on several owners");
  ended_.insert_or_assign(resource.target.topic, Ended{resource, std::move(order), now});
}

void Effects::on_look(const std::string& broker, Instant began, const Holdings& holdings) {
  looks_[broker] = {began, holdings};
  for (const auto& [topic, ended] : ended_) {
    if (began <= ended.at) continue;
    if (const std::string wrong = violation(ended, broker, holdings); !wrong.empty())
      site_.fail(fmt::format("{} of {} has ended, but on {} {}", manage::small_act_name(ended.resource.operation->act),
                             ended.resource.target.text(), broker, wrong));
  }
}

std::string Effects::violation(const Ended& ended, const std::string& broker, const Holdings& holdings) {
  const manage::Resource& resource = ended.resource;
  const manage::Target& target = resource.target;
  const manage::Act act = resource.operation->act;
  const auto now = holdings.find(target);
  const auto had = ended.order.had.find(broker);
  if (act == manage::Act::remove) {
    // A retry may follow a tombstone that ran out, and clients may have created the name again on an owner that was done.
    const bool fenced = resource.operation->attempt == 1 && site_.wall().ms() < resource.tombstone_ms.value_or(0);
    return fenced && now != holdings.end() ? "it still exists (ME2)" : "";
  }
  const bool everywhere = (act == manage::Act::create || act == manage::Act::configure) && resource.policy.ttl_discard;
  const bool configured = act == manage::Act::configure && had != ended.order.had.end() && had->second.contains(target);
  if ((everywhere || configured) && (now == holdings.end() || now->second.policy != resource.policy))
    return "it lacks the policy (ME3)";
  if (act != manage::Act::empty || had == ended.order.had.end()) return {};
  const Place place{broker, target.topic};
  const std::uint64_t newer = unanswered_[place] + answered_[place] - ended.order.answered.at(broker);
  for (const manage::Target& channel : had->second) {
    const auto left = holdings.find(channel);
    if (!channel.is_channel() || (target.is_channel() && channel != target) || left == holdings.end()) continue;
    if (left->second.depth > newer)
      return fmt::format("{} has {} messages, of which at most {} are newer (ME1)", channel.text(), left->second.depth, newer);
  }
  return {};
}

}  // namespace rq::sim::desk
