#include "core/operator/objects/kodo_objects.h"

#include <boost/json/serialize.hpp>
#include <utility>

#include "core/base/fingerprint.h"

namespace rq::op {
namespace {

constexpr std::string_view kKodoCleanupVariable = "RUSTQUEUE_KODO_CLEANUP_ENABLED";

Object gateway_container(const Blueprint& from) {
  Array ports;
  for (const Port& port : {Port{"tcp", 4150}, {"http-0", 4151}, {"http-1", 4154}, {"http-2", 4155}, {"metrics", 4160}})
    ports.push_back(Object{{"name", to_json(port.name)}, {"containerPort", port.number}, {"protocol", "TCP"}});
  Array env{field_variable("POD_NAME", "metadata.name"),
            variable("RUSTQUEUE_DISCOVERY_URLS", fmt::format("http://{}:4161", discovery_name(from.queue))),
            variable(kKodoModeVariable, "true"),
            variable(kKodoCleanupVariable, "false"),
            variable("RUSTQUEUE_PROXY_MAX_MESSAGE_BYTES", "104857600"),
            variable("RUSTQUEUE_PROXY_MAX_BODY_BYTES", "134217728"),
            variable("RUSTQUEUE_PROXY_MAX_INFLIGHT_BYTES", "536870912"),
            variable("RUSTQUEUE_PROXY_TCP_COMMAND_TIMEOUT_MS", "120000"),
            variable("RUSTQUEUE_PROXY_TCP_MAX_CONNECTION_AGE_SECONDS", "0"),
            variable("RUSTQUEUE_PROXY_SHUTDOWN_GRACE_SECONDS", "60")};
  return {{"name", "gateway"},
          {"image", to_json(from.image)},
          {"command", Array{"rustqueue-proxy"}},
          {"ports", std::move(ports)},
          {"env", std::move(env)},
          {"readinessProbe", probe_of("/v1/health", "http-0", 2, 2)},
          {"livenessProbe", probe_of("/ping", "http-0", 10, 3)},
          // The memory request covers the in-flight budget. A CPU limit would throttle a 100 MiB publish past Kodo's deadline.
          {"resources", Object{{"requests", Object{{"cpu", "1"}, {"memory", "768Mi"}}}, {"limits", Object{{"memory", "1Gi"}}}}}};
}

// Without a revision.
Object gateway_template(const Blueprint& from) {
  Object apart{{"labelSelector", Object{{"matchLabels", labels_of(from.queue, kGateway)}}},
               {"topologyKey", "kubernetes.io/hostname"}};
  Object pod{{"serviceAccountName", to_json(runtime_name(from.queue))},
             {"automountServiceAccountToken", false},
             {"terminationGracePeriodSeconds", 75},
             {"affinity",
              Object{{"podAntiAffinity", Object{{"requiredDuringSchedulingIgnoredDuringExecution", Array{std::move(apart)}}}}}}};
  if (!from.spec.proxy_nodes.empty()) pod["nodeSelector"] = from.spec.proxy_nodes;
  Object out =
      pod_template(from, kGateway, labels_of(from.queue, kGateway), from.spec.gateway, gateway_container(from), std::move(pod));
  out["metadata"].at("annotations").as_object().erase(to_json(kRevisionAnnotation));
  return out;
}

}  // namespace

std::string gateway_revision(const Blueprint& from) { return fingerprint(boost::json::serialize(gateway_template(from))); }

Object gateway_set(const Blueprint& from) {
  Object pod = gateway_template(from);
  pod["metadata"].at("annotations").as_object()[to_json(kRevisionAnnotation)] = to_json(gateway_revision(from));
  Object out = head_of(from, "apps/v1", "StatefulSet", gateway_name(from.queue), kGateway);
  out["spec"] = Object{{"serviceName", to_json(gateways_name(from.queue))},
                       {"replicas", from.topology.gateways},
                       {"podManagementPolicy", "Parallel"},
                       {"selector", Object{{"matchLabels", labels_of(from.queue, kGateway)}}},
                       {"template", std::move(pod)}};
  return out;
}

// Kodo sees three producers. They are three ports of this one address, and each port leads to every Ready Gateway.
Object gateway_publish_service(const Blueprint& from) {
  Object out = service_of(from, gateway_publish_name(from.queue), kGateway,
                          {{"tcp-0", 4150},
                           {"tcp-1", 4152},
                           {"tcp-2", 4153},
                           {"http-0", 4151},
                           {"http-1", 4154},
                           {"http-2", 4155},
                           {"metrics", 4160}},
                          false);
  for (auto& port : out["spec"].at("ports").as_array())
    if (kube::text_at(port, {"name"}).starts_with("tcp-")) port.at("targetPort") = "tcp";
  out["metadata"].at("labels").as_object()["rustqueue.io/metrics"] = "true";
  return out;
}

Object gateway_headless_service(const Blueprint& from) {
  return service_of(from, gateways_name(from.queue), kGateway, {{"tcp", 4150}, {"http-0", 4151}}, true);
}

Object gateway_budget(const Blueprint& from) {
  Object out = head_of(from, "policy/v1", "PodDisruptionBudget", gateway_budget_name(from.queue), kGateway);
  out["spec"] = Object{{"minAvailable", from.topology.gateways == 0 ? 0 : kGatewayCount - 1},
                       {"selector", Object{{"matchLabels", labels_of(from.queue, kGateway)}}}};
  return out;
}

Array discovery_mode_variables(const Blueprint& from) {
  if (from.topology.mode != DiscoveryMode::kodo) return {};
  return {
      variable(kKodoModeVariable, "true"), variable(kKodoCleanupVariable, "false"),
      variable("RUSTQUEUE_KODO_GATEWAY_ADDRESS", fmt::format("{}.{}.svc", gateway_publish_name(from.queue), from.name_space))};
}

void keep_previous_discovery(const Blueprint& from, Object& deployment_spec) {
  const std::int64_t seconds = from.spec.kodo.grace_seconds + 30;
  deployment_spec["minReadySeconds"] = seconds;
  // The API server requires it to be above minReadySeconds, and its default is 600.
  deployment_spec["progressDeadlineSeconds"] = seconds + 600;
}

}  // namespace rq::op
