#include "core/operator/objects/external_access.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/crc32c.h"
#include "core/base/fingerprint.h"
#include "core/base/host_port.h"

namespace rq::op {
namespace {

constexpr std::string_view kAddressesKey = "brokers.txt", kAddressesFolder = "/etc/rustqueue/external";
constexpr std::string_view kCredentialsAnnotation = "rustqueue.io/requires-credentials";  // on a Broker's Service
constexpr std::string_view kAddressesAnnotation = "rustqueue.io/external-addresses";      // on a discovery Pod

std::string with_replaced(std::string_view text, std::string_view name, std::string_view value) {
  std::string out(text);
  for (std::size_t at = out.find(name); at != std::string::npos; at = out.find(name, at + value.size()))
    out.replace(at, name.size(), value);
  return out;
}

std::string_view balancer_of(const Json& service) {
  for (const Json& entry : kube::list_at(service, {"status", "loadBalancer", "ingress"}))
    for (const char* member : {"hostname", "ip"})
      if (const std::string_view host = kube::text_at(entry, {member}); !host.empty()) return host;
  return {};
}

std::uint16_t node_port_of(const Json& service) {
  const auto& ports = kube::list_at(service, {"spec", "ports"});
  return static_cast<std::uint16_t>(ports.empty() ? 0 : kube::number_at(ports.front(), {"nodePort"}).value_or(0));
}

bool has_external_listener(const Json& pod) {
  for (const Json& container : kube::list_at(pod, {"spec", "containers"}))
    for (const Json& port : kube::list_at(container, {"ports"}))
      if (kube::number_at(port, {"containerPort"}) == kExternalLookupPort) return true;
  return false;
}

// The lookup's Service selects every ready discovery Pod, including one from before external access was enabled.
bool serves_external_lookups(const Observation& seen) {
  bool serves = false;
  for (const Json* object : seen.discoveries) {
    if (const Pod pod = pod_of(*object); !pod.ready || pod.terminating) continue;
    if (!has_external_listener(*object)) return false;
    serves = true;
  }
  return serves;
}

}  // namespace

void add_external_listener(const Blueprint& from, Object& discovery, Array& volumes) {
  Array& env = discovery["env"].as_array();
  env.push_back(variable("RUSTQUEUE_DISCOVERY_EXTERNAL_ADDRESS", fmt::format(":{}", kExternalLookupPort)));
  env.push_back(variable("RUSTQUEUE_DISCOVERY_EXTERNAL_BROKERS_FILE", fmt::format("{}/{}", kAddressesFolder, kAddressesKey)));
  discovery["ports"].as_array().push_back(
      Object{{"name", "http-external"}, {"containerPort", kExternalLookupPort}, {"protocol", "TCP"}});
  discovery["volumeMounts"].as_array().push_back(
      Object{{"name", to_json(kExternal)}, {"mountPath", to_json(kAddressesFolder)}, {"readOnly", true}});
  volumes.push_back(Object{{"name", to_json(kExternal)},
                           {"configMap", Object{{"name", to_json(external_brokers_name(from.queue))}, {"optional", true}}}});
}

bool forgets_credentials(const Json& live, const Object& wanted) {
  const kube::Path mark{"annotations", kCredentialsAnnotation};
  return kube::text_at(live.at("metadata"), mark) == "true" && kube::text_at(wanted.at("metadata"), mark) != "true";
}

ExternalAccess::ExternalAccess(const Observation& seen, const Blueprint& from, std::int64_t replicas) : seen_(seen), from_(from) {
  if (!from.spec.external.enabled) return;
  const std::int64_t count = std::max(replicas, from.brokers);
  for (std::uint32_t ordinal = 0; ordinal < count; ++ordinal) brokers_.push_back(judge(ordinal));
  for (const Pod& pod : seen.brokers)
    if (pod.ordinal && *pod.ordinal >= count) brokers_.push_back(judge(*pod.ordinal));
}

ExternalAccess::Broker ExternalAccess::judge(std::uint32_t ordinal) const {
  Broker out{.ordinal = fmt::format("{}", ordinal),
             .pod = broker_name(from_.queue, ordinal),
             .service = fmt::format("{}-ext-{}", from_.queue, ordinal)};
  const auto at = std::ranges::find(seen_.brokers, out.pod, &Pod::name);
  const Pod* pod = at == seen_.brokers.end() ? nullptr : &*at;
  const Answer* answer = pod == nullptr ? nullptr : seen_.answer(*pod);
  const Json* live = seen_.object(kServices, out.service);
  const bool known = live != nullptr && kube::text_at(*live, {"metadata", "annotations", kCredentialsAnnotation}) == "true";
  const bool current = answer != nullptr && answer->config_crc32c == std::int64_t{crc32c(bytes_of(from_.config))};
  out.guarded = from_.spec.requires_credentials && (known || current);
  out.exposed = out.guarded || !from_.spec.external.ranges.empty();
  if (!out.exposed) {
    out.obstacle = "it gets a Service once it runs with the configuration that requires credentials";
  } else if (live == nullptr) {
    out.obstacle = fmt::format("Service {} does not exist yet, and the operator logs a refusal", out.service);
  } else {
    find_address(out, *live, pod);
  }
  return out;
}

void ExternalAccess::find_address(Broker& broker, const Json& service, const Pod* pod) const {
  const Spec::ExternalAccess& external = from_.spec.external;
  const bool by_node = kube::text_at(service, {"spec", "type"}) == "NodePort";  // A change of its type may be refused.
  if ((by_node || external.host_template.find("{node}") != std::string::npos) && (pod == nullptr || pod->node.empty())) {
    broker.obstacle = "it has no Node";
    return;
  }
  std::string host = with_replaced(external.host_template, "{ordinal}", broker.ordinal);
  if (pod != nullptr) host = with_replaced(host, "{node}", pod->node);
  if (host.empty()) host = by_node ? node_address(*pod) : std::string(balancer_of(service));
  const std::string address = join_host_port(host, by_node ? node_port_of(service) : 4150);
  if (is_host_port(address)) broker.address = address;
  // A template's name stays advertised, because some load balancers work without ever reporting it.
  if (broker.address.empty() || (!by_node && balancer_of(service).empty())) {
    broker.obstacle =
        fmt::format("Service {} has no {} yet", broker.service, by_node ? "node port or Node address" : "load balancer");
  }
}

std::string ExternalAccess::node_address(const Pod& pod) const {
  if (seen_.nodes == nullptr || !seen_.nodes->contains(pod.node)) return pod.host_ip;
  for (const std::string_view type : {"ExternalIP", "InternalIP"})
    for (const Json& entry : kube::list_at(seen_.nodes->at(pod.node), {"status", "addresses"}))
      if (kube::text_at(entry, {"type"}) == type) return std::string(kube::text_at(entry, {"address"}));
  return pod.host_ip;
}

Object ExternalAccess::service(std::string_view name, Port port, Object selector, Object annotations) const {
  const Spec::ExternalAccess& external = from_.spec.external;
  Object out = service_of(from_, name, kExternal, {port}, false);
  out["metadata"].as_object()["annotations"] = std::move(annotations);
  Object& spec = out["spec"].as_object();
  spec["selector"] = std::move(selector);
  spec["type"] = to_json(external.type);
  spec["externalTrafficPolicy"] = to_json(external.traffic_policy);
  if (external.type == "LoadBalancer" && !external.balancer_class.empty())
    spec["loadBalancerClass"] = to_json(external.balancer_class);
  if (external.type == "LoadBalancer" && !external.ranges.empty()) spec["loadBalancerSourceRanges"] = external.ranges;
  return out;
}

std::vector<Object> ExternalAccess::services() const {
  const Spec::ExternalAccess& external = from_.spec.external;
  std::vector<Object> out;
  if (!external.enabled) return out;
  out.push_back(service(external_lookup_name(from_.queue), {"http-external", kExternalLookupPort},
                        labels_of(from_.queue, kDiscovery), external.lookup_annotations));
  // Under Local, a Node without discovery drops a lookup. Only ranges need the caller's address.
  if (external.type == "NodePort" && external.ranges.empty()) out.back()["spec"].as_object()["externalTrafficPolicy"] = "Cluster";
  if (external.lookup_node_port != 0) out.back()["spec"].at("ports").at(0).as_object()["nodePort"] = external.lookup_node_port;
  for (const Broker& broker : brokers_) {
    if (!broker.exposed) continue;
    Object selector = labels_of(from_.queue, kBroker), annotations;
    selector[to_json(kPodOfSetLabel)] = to_json(broker.pod);
    for (const auto& [name, value] : external.annotations)
      annotations[name] = to_json(with_replaced(kube::text_at(value, {}), "{ordinal}", broker.ordinal));
    annotations[to_json(kCredentialsAnnotation)] = broker.guarded ? "true" : "false";
    out.push_back(service(broker.service, {"tcp", 4150}, std::move(selector), std::move(annotations)));
    out.back()["spec"].as_object()["publishNotReadyAddresses"] = true;  // A draining Broker is unready, and needs its consumers.
  }
  return out;
}

Array ExternalAccess::exposed_pods() const {
  Array out;
  for (const Broker& broker : brokers_)
    if (broker.exposed) out.emplace_back(to_json(broker.pod));
  return out;
}

std::string ExternalAccess::file_text() const {
  std::string out = "# Written by the operator from spec.externalAccess.\n";
  for (const Broker& broker : brokers_)
    if (!broker.address.empty())
      out += fmt::format("{}.{}.{}.svc {}\n", broker.pod, brokers_name(from_.queue), from_.name_space, broker.address);
  return out;
}

Object ExternalAccess::config_map() const {
  Object out = head_of(from_, "v1", "ConfigMap", external_brokers_name(from_.queue), kExternal);
  out["data"].emplace_object()[to_json(kAddressesKey)] = to_json(file_text());
  return out;
}

// A kubelet refreshes a mounted ConfigMap about once a minute, and at once when the Pod changes.
std::vector<Step> ExternalAccess::refresh_steps() const {
  std::vector<Step> out;
  const std::string text = file_text(), mark = fingerprint(text);
  const Json* stored = seen_.object(kube::kConfigMaps, external_brokers_name(from_.queue));
  if (stored == nullptr || kube::text_at(*stored, {"data", kAddressesKey}) != text) return out;
  for (const Json* pod : seen_.discoveries) {
    if (kube::text_at(*pod, {"metadata", "annotations", kAddressesAnnotation}) == mark) continue;
    Object annotations;
    annotations[to_json(kAddressesAnnotation)] = to_json(mark);
    out.push_back({.request = {.verb = kube::Verb::merge,
                               .resource = kPods,
                               .name_space = from_.name_space,
                               .name = std::string(kube::name_of(*pod)),
                               .body = Object{{"metadata", Object{{"annotations", std::move(annotations)}}}},
                               .manager = std::string(kManager)},
                   .best_effort = true});
  }
  return out;
}

std::string ExternalAccess::lookup_address() const {
  const Json* live = seen_.object(kServices, external_lookup_name(from_.queue));
  if (live == nullptr) return {};
  if (from_.spec.external.type == "LoadBalancer")
    return balancer_of(*live).empty() ? "" : join_host_port(balancer_of(*live), kExternalLookupPort);
  const bool local = kube::text_at(*live, {"spec", "externalTrafficPolicy"}) == "Local";
  return node_port_of(*live) == 0
             ? ""
             : fmt::format("port {} of {}", node_port_of(*live), local ? "the Nodes that run discovery" : "any Node");
}

std::optional<Condition> ExternalAccess::condition(const std::vector<std::string>& unwritten) const {
  constexpr std::string_view kType = "ExternalAccessReady";
  constexpr std::size_t kShownMax = 5;
  if (!from_.spec.external.enabled) {
    if (!shows_condition(seen_.queue, kType)) return std::nullopt;
    return Condition{kType, false, "Disabled", "spec.externalAccess.enabled is false"};
  }
  if (!unwritten.empty())
    return Condition{kType, false, "ServiceNotUpdated",
                     fmt::format("Service {} does not match the spec yet, and the operator logs a refusal. Another "
                                 "loadBalancerClass needs external access turned off and on",
                                 unwritten.front())};
  std::vector<std::string> missing;
  const std::string lookup = lookup_address();
  if (lookup.empty()) missing.push_back(fmt::format("Service {} has no address yet", external_lookup_name(from_.queue)));
  for (const Broker& broker : brokers_)
    if (!broker.obstacle.empty()) missing.push_back(fmt::format("nobody outside can read {}: {}", broker.pod, broker.obstacle));
  if (missing.empty() && !serves_external_lookups(seen_))
    return Condition{kType, false, "DiscoveryNotReady", "the discovery Pods with the external listener are not ready yet"};
  if (missing.empty())
    return Condition{kType, true, "AllAddressed", "consumers outside the cluster look up Brokers at " + lookup};
  if (const std::size_t all = missing.size(); all > kShownMax) {
    missing.resize(kShownMax);
    missing.push_back(fmt::format("and {} more", all - kShownMax));
  }
  return Condition{kType, false, "AddressMissing", fmt::format("{}", fmt::join(missing, "; "))};
}

}  // namespace rq::op
