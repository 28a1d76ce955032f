#include "sim/operator/events.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>

#include "core/operator/operator.h"
#include "sim/operator/pod_facts.h"

namespace rq::sim::ops {

// ---- what users do

bool ask_for_size(Site& site) { return site.patch(fmt::format(R"({{"storageSize":"{}Gi"}})", site.gigabytes)); }

bool change_spec(Site& site, Random& draws) {
  const std::int64_t number = site.next_nonce();
  const Object queue = site.queue();
  switch (draws.below(17)) {
    case 0:
    case 1:
    case 2:
      return site.patch(fmt::format(R"({{"image":"rq:{}"}})", 1 + draws.below(3)));
    case 3: {
      if (site.plan().lost != 0) return false;  // with a Broker lost for good, no rollout could take a bad image back
      constexpr std::string_view kBad[] = {"crashes", "hangs", "nowhere", "useless", "useless"};
      return site.patch(fmt::format(R"({{"image":"rq:{}"}})", kBad[draws.below(5)]));
    }
    case 4:
      return site.patch(draws.chance(512) ? R"({"rollout":{"rollbackToImage":"rq:1"}})"
                                          : R"({"rollout":{"rollbackToImage":null}})");
    case 5:
      return site.patch(fmt::format(R"({{"rollout":{{"retryNonce":"{}"}}}})", number));
    case 6:
    case 15:
      return site.patch(fmt::format(R"({{"rollout":{{"restartNonce":"{}"}}}})", number));
    case 7:
      return site.patch(fmt::format(R"({{"rollout":{{"paused":{}}}}})", draws.chance(512)));
    case 8:
      return site.patch(fmt::format(R"({{"rollout":{{"requireCanaryApproval":{},"approvedRevision":"{}"}}}})", draws.chance(512),
                                    kube::text_at(*queue, {"status", "currentOperation", "revision"})));
    case 9:
      return site.patch(fmt::format(R"({{"maintenance":{{"broker":"q-{}","enabled":{}}}}})", draws.below(4), draws.chance(768)));
    case 10:
      return site.patch(R"({"maintenance":null})");
    case 11:
      return site.patch(fmt::format(R"({{"maxTopics":{}}})", 1'000 + draws.below(5)));
    case 12:
      site.gigabytes += static_cast<std::int64_t>(draws.below(3));
      return ask_for_size(site);
    case 13:
      return site.limit_brokers(static_cast<std::int64_t>(draws.between(static_cast<std::uint64_t>(site.plan().min_brokers), 5)));
    case 14:
      return site.patch(fmt::format(R"({{"rollout":{{"requireCanaryApproval":true,"restartNonce":"{}"}}}})", number));
    default:
      return site.patch(fmt::format(R"({{"rollout":{{"allowLoneBrokerRestart":{}}},"storageFeatureLevel":{}}})",
                                    draws.chance(512), 1 + draws.below(2)));
  }
}

bool touch_pod(Site& site, Random& draws) {
  const auto pods = site.broker_pods();
  if (pods.empty()) return false;
  const std::string& pod = pods[draws.below(pods.size())];
  return draws.chance(512) ? site.delete_pod(pod) : site.evict(pod);
}

bool touch_child(Site& site, Random& draws) {
  const auto children = op::children_of(kQueueName);
  const auto& [resource, name] = children[1 + draws.below(children.size() - 1)];  // not the StatefulSet
  const Kind* kind = find_kind(resource.group, resource.version, resource.plural);
  const Place place{kind, "default", name};
  const Store::Write write = site.as_user();
  if (site.k8s().store().find(place) == nullptr) return false;
  const std::uint64_t before = site.k8s().store().version();
  if (draws.chance(512)) {
    if (kind->name != "NetworkPolicy" && kind->name != "PodDisruptionBudget") site.miss_objects();
    site.k8s().store().remove(place, {}, write);
  } else {
    site.k8s().store().merge(
        place, boost::json::parse(R"({"metadata":{"labels":{"app.kubernetes.io/component":"none","mine":"yes"}}})"), write);
  }
  return site.k8s().store().version() != before;
}

// Where Nodes are counted, a scale-down takes the label from the Node of the highest ordinal.
bool scale(Site& site, Random& draws) {
  if (site.plan().fixed != 0) return site.limit_brokers(std::max<std::int64_t>(site.wanted() + (draws.chance(400) ? 1 : -1), 1));
  const auto spare = std::ranges::find_if(site.nodes(), [&](const std::string& node) { return !site.eligible(node); });
  if (spare != site.nodes().end() && draws.chance(400)) return site.label_node(*spare, true);
  const auto pods = site.pods("broker");
  return !pods.empty() && !node_of(*pods.back()).empty() && site.label_node(std::string(node_of(*pods.back())), false);
}

// ---- accidents

// A frozen Node thaws within two seconds of its return.
void lose_node(Site& site, const std::string& node, Kubelet::Loss how, std::int64_t for_ns) {
  if (how == Kubelet::Loss::frozen)
    for (const Object& pod : site.pods("broker"))
      if (node_of(*pod) == node)
        site.ledger().on_freeze(std::string(kube::name_of(*pod)), site.world().now() + (for_ns + 3 * kSecond));
  site.lose_node(node, how);
  site.world().at(for_ns, [&site, node] {
    if (site.k8s().lost(node) && node != site.lost_node && site.k8s().find("Node", node) != nullptr) site.k8s().return_node(node);
  });
}

bool hurt_node(Site& site, Random& draws) {
  const std::string& node = site.nodes()[draws.below(site.nodes().size())];
  const bool label = draws.chance(256), eligible = draws.chance(512), power = draws.chance(512);
  const auto back = static_cast<std::int64_t>(1 + draws.below(120)) * kSecond;
  if (label) return site.label_node(node, eligible);
  if (site.k8s().lost(node)) return false;
  lose_node(site, node, power ? Kubelet::Loss::power : Kubelet::Loss::frozen, back);
  return true;
}

bool fill_disk(Site& site, Random& draws) {
  SimDisk* disk = site.k8s().disk(fmt::format("data-q-{}", draws.below(site.nodes().size())));
  const auto ns = static_cast<std::int64_t>(10 + draws.below(60)) * kSecond;
  if (disk == nullptr || disk->claims_full) return false;
  disk->claims_full = true;
  site.world().at(ns, [disk] { disk->claims_full = false; });
  return true;
}

void hold_calls(Site& site, SimDisk& volume, Instant until) {
  volume.faults.stall_ns_max = until - site.world().now();
  volume.faults.stall = volume.faults.stall_ns_max > 0 ? 1'024 : 0;
  if (volume.faults.stall > 0) site.world().at(kSecond, [&site, &volume, until] { hold_calls(site, volume, until); });
}

bool hurt_operator(Site& site, Random& draws) {
  ProgramProcess& one = site.operator_named(fmt::format("operator-{}", draws.below(site.operators().size())));
  const auto ns = static_cast<std::int64_t>(1 + draws.below(40)) * kSecond;
  const std::uint64_t how = draws.below(3);
  if (!one.running()) return false;
  site.trouble(troubled::kOperators, ns);
  switch (how) {
    case 0:
      one.kill();
      site.world().at(ns, [&one] { one.boot(); });
      return true;
    case 1:
      one.process().stand_still(ns);
      site.disturb(ns);
      return true;
    default: {
      const std::string name = one.process().name(), api = site.k8s().server().process().name();
      site.world().partition(name, api);
      site.world().partition(api, name);
      site.world().at(ns, [&site] { site.world().heal(); });
    }
  }
  return true;
}

bool kill_api(Site& site, Random&) {
  if (!site.k8s().server().process().running()) return false;
  site.k8s().server().process().kill();
  site.world().at(5 * kSecond, [&site] { site.k8s().server().start(); });
  return true;
}

}  // namespace rq::sim::ops
