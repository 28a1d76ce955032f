// What the Kodo profile requires of a spec.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <optional>

#include "core/base/text.h"
#include "core/kube/quantity.h"
#include "core/operator/objects/validation.h"
#include "core/operator/schema/json_text.h"

namespace rq::op {
namespace {

template <class Value>
std::string kodo_needs(std::string_view field, const Value& value, std::string_view required) {
  return fmt::format("spec.{} is {}: the Kodo profile requires {}", field, value, required);
}

bool is_pinned(std::string_view image) {
  constexpr std::string_view kMark = "@sha256:";
  const std::size_t at = image.rfind(kMark);
  if (at == image.npos) return false;
  const std::string_view digest = image.substr(at + kMark.size());
  return digest.size() == 64 && digest.find_first_not_of("0123456789abcdef") == digest.npos;
}

bool has_blank_label(const boost::json::object& labels) {
  return std::ranges::any_of(labels, [](const auto& label) {
    return trimmed(from_json(label.key()), " \t\r\n").empty() || trimmed(kube::text_at(label.value(), {}), " \t\r\n").empty();
  });
}

std::string defect_of_kodo_limits(const Spec& spec) {
  if (spec.min_brokers != 3) return kodo_needs("minBrokers", spec.min_brokers, "3");
  if (spec.max_brokers != 3) return kodo_needs("maxBrokers", spec.max_brokers, "3");
  if (spec.feature_level < 2) return kodo_needs("storageFeatureLevel", spec.feature_level, "2 or more");
  if (spec.bootstrap_seconds < 180) return kodo_needs("bootstrapRetentionSeconds", spec.bootstrap_seconds, "at least 180");
  if (spec.message_bytes != kMessageBytesMax) return kodo_needs("maxMessageBytes", spec.message_bytes, "104857600");
  if (spec.connection_delivery_bytes < 128 * kMiB)
    return kodo_needs("connectionDeliveryInflightBytes", spec.connection_delivery_bytes, "at least 134217728");
  if (spec.node_delivery_bytes < 512 * kMiB)
    return kodo_needs("nodeDeliveryInflightBytes", spec.node_delivery_bytes, "at least 536870912");
  if (spec.ack_mode != "durable") return kodo_needs("publishAckMode", spec.ack_mode, "durable");
  if (spec.pull_policy != "Never" && !is_pinned(spec.target_image()))
    return kodo_needs(spec.rollout.back_to ? "rollout.rollbackToImage" : "image", spec.target_image(),
                      "an image that ends in @sha256: and 64 lowercase hex digits, or spec.imagePullPolicy Never");
  return {};
}

std::string defect_of_kodo_access(const Spec& spec) {
  if (spec.kodo.pods.empty() || has_blank_label(spec.kodo.pods))
    return kodo_needs("kodoCompatibility.allowedPodSelector", boost::json::serialize(spec.kodo.pods),
                      "at least one label, and no blank key or value");
  if (has_blank_label(spec.kodo.namespaces))
    return kodo_needs("kodoCompatibility.allowedNamespaceSelector", boost::json::serialize(spec.kodo.namespaces),
                      "labels without a blank key or value");
  if (!spec.users_secret.empty()) return kodo_needs("usersSecretName", "set", "none, because a Gateway does not support AUTH");
  if (!spec.auth_addresses.empty()) return kodo_needs("auth.addresses", "set", "none, because a Gateway does not support AUTH");
  if (spec.proxy_service.external())
    return kodo_needs("proxyService.type", spec.proxy_service.type, "ClusterIP, so that nobody publishes past the Gateways");
  for (const auto& [component, settings] :
       {std::pair{"broker", &spec.broker}, {"discovery", &spec.discovery}, {"proxy", &spec.proxy}, {"gateway", &spec.gateway}})
    for (const kube::Json& item : settings->env)
      if (const std::string_view name = kube::text_at(item, {"name"}); name.starts_with("RUSTQUEUE_KODO_"))
        return fmt::format("spec.podTemplate.{}.env sets {}: under the Kodo profile only the operator may set it", component,
                           name);
  return {};
}

// One resource of a container, and the least that the profile accepts as its request.
struct Reservation {
  std::string request_field, request, limit_field, limit;  // an empty limit: none
  std::string_view least;
  std::optional<std::uint64_t> (*read)(std::string_view);
};

std::string defect_of_reservation(const Reservation& it) {
  // Kubernetes takes the limit as the request where there is none.
  const std::string& request = it.request.empty() ? it.limit : it.request;
  if (it.read(request) < it.read(it.least))
    return kodo_needs(it.request_field, request.empty() ? "not set" : request, fmt::format("at least {}", it.least));
  if (!it.limit.empty() && it.read(it.limit) < it.read(request))
    return kodo_needs(it.limit_field, it.limit, fmt::format("at least the request, {}", request));
  return {};
}

// Resources in a podTemplate replace the container's as a whole.
std::string defect_of_template(std::string_view component, const PodSettings& settings, std::string_view least_memory) {
  if (settings.resources.empty()) return {};
  const kube::Json resources(settings.resources);
  const auto amount = [&](std::string_view kind, std::string_view name) {
    const kube::Json* value = kube::find(resources, {kind, name});
    if (value == nullptr) return std::string();
    return value->is_string() ? std::string(kube::text_at(*value, {})) : boost::json::serialize(*value);
  };
  const auto defect = [&](std::string_view name, std::string_view least, auto read) {
    return defect_of_reservation({fmt::format("podTemplate.{}.resources.requests.{}", component, name), amount("requests", name),
                                  fmt::format("podTemplate.{}.resources.limits.{}", component, name), amount("limits", name),
                                  least, read});
  };
  const std::string memory = defect("memory", least_memory, kube::storage_bytes);
  return memory.empty() ? defect("cpu", "1", kube::cpu_of) : memory;
}

std::string defect_of_kodo_resources(const Spec& spec) {
  for (std::string defect :
       {defect_of_reservation({"brokerResources.memoryRequest", spec.memory_request, "brokerResources.memoryLimit",
                               spec.memory_limit.value_or(""), "2Gi", kube::storage_bytes}),
        defect_of_reservation({"brokerResources.cpuRequest", spec.cpu_request, "brokerResources.cpuLimit",
                               spec.cpu_limit.value_or(""), "1", kube::cpu_of}),
        defect_of_template("broker", spec.broker, "2Gi"), defect_of_template("gateway", spec.gateway, "768Mi")})
    if (!defect.empty()) return defect;
  return {};
}

}  // namespace

std::string defect_of_kodo(const Spec& spec) {
  if (!spec.kodo.enabled) return {};
  if (spec.kodo.decommission_confirmed)
    return "spec.kodoCompatibility.decommissionConfirmed is true while the profile is enabled: to decommission, stop Kodo and "
           "set spec.kodoCompatibility.enabled to false as well; otherwise set it to false";
  if (spec.kodo.cleanup)
    return "spec.kodoCompatibility.cleanupEnabled is true: it is disabled until cluster-wide atomic deletion is available";
  for (const auto check : {defect_of_kodo_limits, defect_of_kodo_access, defect_of_kodo_resources})
    if (std::string defect = check(spec); !defect.empty()) return defect;
  return {};
}

}  // namespace rq::op
