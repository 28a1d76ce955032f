#include "core/operator/cache.h"

#include <algorithm>

#include "core/operator/objects/blueprint.h"
#include "core/operator/objects/names.h"
#include "core/operator/schema/spec.h"

namespace rq::op {
namespace {

constexpr std::array<kube::Resource, 10> kChildren{kStatefulSets, kDeployments, kDaemonSets,   kServices, kube::kConfigMaps,
                                                   kAccounts,     kRoles,       kRoleBindings, kPolicies, kBudgets};

std::size_t child_index(const kube::Resource& resource) {
  return static_cast<std::size_t>(std::ranges::find(kChildren, resource) - kChildren.begin());
}

kube::Request watch_of(const kube::Resource& resource, const std::string& name_space, bool own) {
  kube::Request out{.verb = kube::Verb::watch, .resource = resource, .name_space = name_space};
  if (own) out.labels = fmt::format("{}={}", kManagedByLabel, kManager);
  return out;
}

// Keeps the name, the labels and these members of the spec. `status` replaces the status.
void trim_to(Json& object, std::initializer_list<const char*> spec_members, Object status) {
  Object metadata, spec;
  for (const char* member : {"name", "uid", "resourceVersion", "labels"})
    if (const Json* value = kube::find(object, {"metadata", member})) metadata[member] = *value;
  for (const char* member : spec_members)
    if (const Json* value = kube::find(object, {"spec", member})) spec[member] = *value;
  object = Object{{"metadata", std::move(metadata)}, {"spec", std::move(spec)}, {"status", std::move(status)}};
}

// The list of a Node's images alone may have 50 KiB.
void trim_node(Json& node) {
  Array conditions;
  if (is_node_ready(node)) conditions.push_back(Object{{"type", "Ready"}, {"status", "True"}});
  const bool guarded = kube::text_at(node, {"metadata", "annotations", kGuardAnnotation}) == "true";
  trim_to(node, {"unschedulable", "taints"},
          Object{{"conditions", std::move(conditions)}, {"addresses", kube::list_at(node, {"status", "addresses"})}});
  if (guarded) node.at("metadata").as_object()["annotations"].emplace_object()[to_json(kGuardAnnotation)] = "true";
}

void trim_volume(Json& volume) { trim_to(volume, {"nodeAffinity", "hostPath"}, {}); }

template <std::size_t... I>
std::array<kube::Informer, sizeof...(I)> informers(kube::Client& client, const std::string& name_space,
                                                   std::index_sequence<I...>) {
  return {kube::Informer(client, watch_of(kChildren[I], name_space, true), nullptr)...};
}

}  // namespace

Cache::Cache(kube::Client& client, const std::string& name_space, bool whole_cluster, const Definitions& definitions)
    : client_(client),
      name_space_(name_space),
      whole_cluster_(whole_cluster),
      definitions_(definitions),
      queues_(client, watch_of(kRustQueues, name_space, false), nullptr),
      pods_(client, watch_of(kPods, name_space, true), nullptr),
      claims_(client, watch_of(kClaims, name_space, false), nullptr),
      nodes_(client, watch_of(kNodes, {}, false), trim_node),
      classes_(client, watch_of(kStorageClasses, {}, false), nullptr),
      volumes_(client, watch_of(api::kVolumes, {}, false), trim_volume),
      topic_sources_(client,
                     {.verb = kube::Verb::watch,
                      .resource = kube::kConfigMaps,
                      .name_space = name_space,
                      .labels = std::string(kTopicsLabel)},
                     nullptr),
      children_(informers(client, name_space, std::make_index_sequence<kChildren.size()>())),
      watched_{&queues_, &pods_, &claims_} {
  if (whole_cluster) watched_.insert(watched_.end(), {&nodes_, &classes_, &volumes_});
  for (kube::Informer& informer : children_) watched_.push_back(&informer);
  watched_.push_back(&topic_sources_);
}

void Cache::start(Now now) {
  for (kube::Informer* informer : watched_) informer->start(now);
}

void Cache::stop() {
  for (kube::Informer* informer : watched_) informer->stop();
  for (auto& [name, informer] : secrets_) informer->stop();
}

bool Cache::take(kube::Event& event) {
  for (kube::Informer* informer : watched_)
    if (informer->take(event)) return true;
  return std::ranges::any_of(secrets_, [&](auto& item) { return item.second->take(event); });
}

bool Cache::known() const { return std::ranges::all_of(watched_, &kube::Informer::known); }

std::string Cache::trouble() const {
  const auto at = std::ranges::find_if(watched_, [](const kube::Informer* informer) { return !informer->trouble().empty(); });
  return at == watched_.end() ? std::string() : (*at)->trouble();
}

bool Cache::know_secret(const std::string& name, Now now) {
  if (name.empty()) return true;
  auto& informer = secrets_[name];
  if (informer == nullptr) {
    kube::Request request = watch_of(kSecrets, name_space_, false);
    request.fields = "metadata.name=" + name;
    informer = std::make_unique<kube::Informer>(client_, std::move(request), nullptr);
    informer->start(now);
  }
  return informer->known();
}

void Cache::keep_secrets(std::vector<std::string> names) {
  for (const auto& [name, pod] : pods_.objects()) names.push_back(secret_of_pod(pod));
  std::erase_if(secrets_, [&](auto& item) {
    if (std::ranges::find(names, item.first) != names.end()) return false;
    item.second->stop();
    return true;
  });
}

kube::Informer* Cache::find(const kube::Resource& resource, const std::string& name) {
  if (resource == kRustQueues) return &queues_;
  if (resource == kPods) return &pods_;
  if (resource == kClaims) return &claims_;
  if (resource == kSecrets) {
    const auto at = secrets_.find(name);
    return at == secrets_.end() ? nullptr : at->second.get();
  }
  for (std::size_t i = 0; i < kChildren.size(); ++i)
    if (kChildren[i] == resource) return &children_[i];
  return nullptr;
}

void Cache::learn(const kube::Resource& resource, Json object) {
  kube::Informer* informer = find(resource, std::string(kube::name_of(object)));
  if (informer != nullptr) informer->learn(std::move(object));
}

void Cache::forget(const kube::Resource& resource, const std::string& name, std::string_view uid) {
  if (kube::Informer* informer = find(resource, name)) informer->forget(name, uid);
}

// ---- one cluster

std::vector<std::pair<kube::Resource, std::string>> children_of(std::string_view queue) {
  return {{kStatefulSets, std::string(queue)},
          {kDeployments, discovery_name(queue)},
          {kDaemonSets, proxy_name(queue)},
          {kServices, brokers_name(queue)},
          {kServices, discovery_name(queue)},
          {kServices, lookupd_name(queue)},
          {kube::kConfigMaps, external_brokers_name(queue)},
          {kPolicies, external_brokers_name(queue)},
          {kPolicies, external_lookup_name(queue)},
          {kServices, proxy_name(queue)},
          {kServices, external_name(queue)},
          {kube::kConfigMaps, config_name(queue)},
          {kAccounts, runtime_name(queue)},
          {kRoles, runtime_name(queue)},
          {kRoleBindings, runtime_name(queue)},
          {kPolicies, broker_policy_name(queue)},
          {kPolicies, internal_policy_name(queue)},
          {kPolicies, all_namespaces_policy_name(queue)},
          {kBudgets, brokers_name(queue)},
          {kBudgets, fmt::format("{}-discovery-pdb", queue)},
          {kPolicies, proxy_policy_name(queue)},
          {kPolicies, gateway_policy_name(queue)},
          {kStatefulSets, gateway_name(queue)},
          {kServices, gateway_publish_name(queue)},
          {kServices, gateways_name(queue)},
          {kBudgets, gateway_budget_name(queue)}};
}

const Json* Cache::child(const kube::Resource& resource, const std::string& name) const {
  return children_.at(child_index(resource)).find(name);
}

Observation Cache::look_at(const Json& queue) const {
  Observation out{.queue = queue};
  out.whole_cluster = whole_cluster_;
  out.definitions = &definitions_;
  const std::string name(kube::name_of(queue));
  for (const auto& [resource, own] : children_of(name))
    if (const Json* object = child(resource, own)) out.objects[{resource.plural, own}] = object;
  for (const auto& [secret, informer] : secrets_)
    if (const Json* object = informer->find(secret)) out.objects[{kSecrets.plural, secret}] = object;
  const auto is_own = [&](const Json& object, std::string_view component) {
    return kube::text_at(object, {"metadata", "labels", kInstanceLabel}) == name &&
           kube::text_at(object, {"metadata", "labels", kComponentLabel}) == component;
  };
  for (const auto& [service, object] : children_.at(child_index(kServices)).objects())
    if (is_own(object, kExternal)) out.objects[{kServices.plural, service}] = &object;
  for (const auto& [pod, object] : pods_.objects()) {
    if (is_own(object, kBroker)) out.brokers.push_back(pod_of(object));
    if (is_own(object, kProbe)) out.probes.push_back(&object);
    if (is_own(object, kDiscovery)) out.discoveries.push_back(&object);
    if (is_own(object, kProxy)) out.proxies.push_back(&object);
    if (is_own(object, kGateway)) out.gateways.push_back(&object);
  }
  std::ranges::sort(out.brokers, {}, &Pod::ordinal);
  for (const auto& [claim, object] : claims_.objects()) add_claim(out, object);
  for (const auto& [storage_class, object] : classes_.objects()) out.classes.push_back(&object);
  for (const auto& [source, object] : topic_sources_.objects())
    if (kube::text_at(object, {"metadata", "labels", kTopicsLabel}) == name) out.topic_sources.push_back(&object);
  look_at_nodes(out);
  return out;
}

void Cache::look_at_nodes(Observation& out) const {
  const auto label = label_pair(read_spec(out.queue).node_selector);
  for (const auto& [name, node] : nodes_.objects())
    if (label && kube::find(node, {"metadata", "labels", label->first}) != nullptr &&
        kube::text_at(node, {"metadata", "labels", label->first}) == label->second)
      ++out.eligible;
  if (!whole_cluster_) return;
  out.nodes = &nodes_.objects();
  out.volumes = &volumes_.objects();
  const auto note_if_lost = [&](const std::string& name) {
    const Json* node = nodes_.find(name);
    if (!name.empty() && (node == nullptr || !is_node_ready(*node))) out.lost_nodes.insert(name);
  };
  for (const Pod& pod : out.brokers) note_if_lost(pod.node);
  for (const Json* probe : out.probes) note_if_lost(std::string(kube::text_at(*probe, {"spec", "nodeName"})));
}

}  // namespace rq::op
