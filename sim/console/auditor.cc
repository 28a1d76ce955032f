#include "sim/console/auditor.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>

namespace rq::sim::desk {
namespace {

using manage::Phase;

constexpr std::int64_t kAuditNs = 10 * kSecond;

}  // namespace

Auditor::Auditor(Site& site, Stock& stock, Effects& effects, SimDisk& disk) : site_(site), stock_(stock), effects_(effects) {
  for (const Site::Broker& broker : site.brokers())
    looks_.push_back({broker.name, std::make_unique<Caller>(site.world(), disk, "audits-" + broker.name)});
}

void Auditor::begin() {
  for (Look& at : looks_) look(at);
}

void Auditor::look(Look& at) {
  at.began = site_.world().now();
  stock_.begin_look(at.broker);
  at.caller->ask(at.broker + ":4151", http_request("GET", "/v1/stats", "", {}), kAuditNs, [this, &at](const HttpReply& reply) {
    if (reply.status == 200) take(at, reply);
    site_.world().at(kSecond, [this, &at] { look(at); });
  });
}

void Auditor::take(Look& at, const HttpReply& reply) {
  at.answered_from = at.began;
  at.all.clear();
  Stock::Depths depths;
  const kube::Json stats = boost::json::parse(reply.body);
  for (const kube::Json& topic : kube::list_at(stats, {"topics"})) {
    const std::string name(kube::text_at(topic, {"name"}));
    Has& has = at.all[{name, {}}];
    has.paused = kube::flag_at(topic, {"paused"});
    if (const auto seconds = kube::number_at(topic, {"message_ttl_seconds"}))
      has.policy = {true, static_cast<std::uint64_t>(*seconds)};
    for (const kube::Json& channel : kube::list_at(topic, {"channels"})) {
      const manage::Target target{name, std::string(kube::text_at(channel, {"name"}))};
      at.all[target].paused = kube::flag_at(channel, {"paused"});
      at.all[target].depth = depths[target] = static_cast<std::uint64_t>(kube::number_at(channel, {"depth"}).value_or(0));
    }
  }
  stock_.end_look(at.broker, depths);
  effects_.on_look(at.broker, at.began, at.all);
}

std::string Auditor::difference(Instant since) {
  std::map<manage::Target, Merged> all;
  for (const Look& at : looks_) {
    if (at.answered_from < since) return at.broker + " has not answered yet";
    for (const auto& [target, has] : at.all) {
      Merged& merged = all[target];
      merged.policies_differ = merged.policies_differ || (!merged.owners.empty() && merged.has.policy != has.policy);
      merged.owners.push_back(at.broker);
      merged.has = {merged.has.paused || has.paused, has.policy};
    }
  }
  for (const auto& [target, is] : all)
    if (std::string found = compare(target, is); !found.empty()) return fmt::format("{}: {}", target.text(), found);
  for (const manage::Resource& resource : site_.resources())
    if (resource.phase == Phase::active && !all.contains(resource.target))
      return resource.target.text() + ": its object says that it is there";
  return {};
}

std::string Auditor::compare(const manage::Target& target, const Merged& is) {
  const manage::Resource* topic = site_.find({target.topic, {}});
  if (topic != nullptr && topic->phase == Phase::failed) return {};
  const manage::Resource* object = site_.find(target);
  if (object == nullptr) return "it has no object";
  if (object->phase == Phase::failed) return {};
  if (object->phase != Phase::active)
    return fmt::format("it is there, and its object says {}", manage::phase_name(object->phase));
  if (object->owners != is.owners)
    return fmt::format("its object names {} of {} owners", object->owners.size(), is.owners.size());
  if (object->paused != is.has.paused) return is.has.paused ? "it is paused" : "it is not paused";
  return is.policies_differ || object->policy == is.has.policy ? "" : "its policy is another one";
}

}  // namespace rq::sim::desk
