// What stands in front of the Brokers: discovery and proxy, and their account.
#include <algorithm>
#include <boost/json/serialize.hpp>
#include <string>
#include <utility>
#include <vector>

#include "core/base/fingerprint.h"
#include "core/operator/objects/blueprint.h"
#include "core/operator/objects/external_access.h"
#include "core/operator/objects/kodo_objects.h"
#include "core/operator/objects/validation.h"

namespace rq::op {
namespace {

Object small_resources() { return {{"requests", Object{{"cpu", "50m"}, {"memory", "64Mi"}}}}; }

std::string joined(const std::vector<std::string>& items) {
  std::string out;
  for (const std::string& item : items) out += (out.empty() ? "" : ",") + item;
  return out;
}

Object registry_token_volume(std::string_view name, std::string_view secret) {
  return {{"name", to_json(name)},
          {"secret", Object{{"secretName", to_json(secret)},
                            {"items", Array{Object{{"key", "registry-token"}, {"path", "registry-token"}}}}}}};
}

// Until every Broker has the Secret that the spec names, discovery needs the tokens of the others too.
void mount_older_secrets(const Blueprint& from, Object& container, Array& volumes) {
  std::vector<std::string> files;
  for (const std::string& secret : from.older_secrets) {
    const std::string name = fmt::format("older-auth-{}", files.size()), folder = "/run/secrets/" + name;
    Object volume = registry_token_volume(name, secret);
    volume["secret"].as_object()["optional"] = true;  // Its owner may have deleted it already.
    volumes.push_back(std::move(volume));
    container["volumeMounts"].as_array().push_back(Object{{"name", name}, {"mountPath", folder}, {"readOnly", true}});
    files.push_back(folder + "/registry-token");
  }
  if (!files.empty()) container["env"].as_array().push_back(variable("RUSTQUEUE_FALLBACK_TOKEN_FILES", joined(files)));
}

Object discovery_container(const Blueprint& from) {
  Array env{field_variable("POD_NAMESPACE", "metadata.namespace"), variable("RUSTQUEUE_BROKER_SERVICE", brokers_name(from.queue)),
            variable("RUSTQUEUE_REGISTRY_TOKEN_FILE", "/run/secrets/rustqueue/registry-token")};
  if (!from.spec.websocket.origins.empty())
    env.push_back(variable("RUSTQUEUE_WEBSOCKET_ALLOWED_ORIGINS", joined(from.spec.websocket.origins)));
  for (auto& item : discovery_mode_variables(from)) env.push_back(std::move(item));
  return {{"name", "discovery"},
          {"image", to_json(from.image)},
          {"command", Array{"rustqueue-discovery"}},
          {"ports", Array{Object{{"name", "http"}, {"containerPort", 4161}, {"protocol", "TCP"}}}},
          {"env", std::move(env)},
          {"volumeMounts", Array{Object{{"name", "auth"}, {"mountPath", "/run/secrets/rustqueue"}, {"readOnly", true}}}},
          {"readinessProbe", probe_of("/v1/health", "http", 2, 3)},
          {"livenessProbe", probe_of("/ping", "http", 10, 3)},
          {"resources", small_resources()}};
}

// The proxy must accept every request that the Brokers do. A user who has set one of its byte limits keeps control of both.
void raise_body_limit(const Spec& spec, Array& env) {
  constexpr std::int64_t kDefaultBodyBytes = 64 * 1024 * 1024;
  const bool set_by_user = std::ranges::any_of(spec.proxy.env, [](const kube::Json& item) {
    const std::string_view name = kube::text_at(item, {"name"});
    return name == "RUSTQUEUE_PROXY_MAX_BODY_BYTES" || name == "RUSTQUEUE_PROXY_MAX_INFLIGHT_BYTES";
  });
  if (set_by_user || batch_bytes_of(spec) <= kDefaultBodyBytes) return;
  env.push_back(variable("RUSTQUEUE_PROXY_MAX_BODY_BYTES", fmt::format("{}", batch_bytes_of(spec))));
}

// Replacing a proxy closes its producers' connections, so the Brokers' revision must not reach these Pods.
Object with_own_revision(Object pod) {
  pod["metadata"].at("annotations").as_object()[to_json(kRevisionAnnotation)] =
      to_json(fingerprint(boost::json::serialize(pod["spec"])));
  return pod;
}

Object proxy_container(const Blueprint& from) {
  Object out{
      {"name", "proxy"},
      {"image", to_json(from.image)},
      {"command", Array{"rustqueue-proxy"}},
      {"ports", Array{Object{{"name", "tcp"}, {"containerPort", 4150}, {"protocol", "TCP"}},
                      Object{{"name", "http"}, {"containerPort", 4151}, {"protocol", "TCP"}}}},
      {"env", Array{variable("RUSTQUEUE_DISCOVERY_URLS", fmt::format("http://{}:4161", discovery_name(from.queue))),
                    variable("RUSTQUEUE_PROXY_TCP_MAX_CONNECTION_AGE_SECONDS", fmt::format("{}", from.spec.proxy_age_seconds)),
                    variable("RUSTQUEUE_PROXY_SHUTDOWN_GRACE_SECONDS", "30")}},
      {"readinessProbe", probe_of("/v1/health?any_broker=true", "http", 2, 3)},
      {"livenessProbe", probe_of("/ping", "http", 10, 3)},
      {"resources", small_resources()}};
  raise_body_limit(from.spec, out["env"].as_array());
  if (from.topology.profile) out["env"].as_array().push_back(variable("RUSTQUEUE_PROXY_REFUSE_CHANNEL_DELETE", "true"));
  return out;
}

// The proxy reloads the files, so a renewal changes no template.
void mount_proxy_certificate(const Blueprint& from, Object& container, Object& pod) {
  const std::string& secret = from.spec.proxy_tls_secret;
  pod["volumes"].emplace_array().push_back(Object{{"name", "client-tls"}, {"secret", Object{{"secretName", to_json(secret)}}}});
  container["volumeMounts"].emplace_array().push_back(
      Object{{"name", "client-tls"}, {"mountPath", "/run/tls/rustqueue"}, {"readOnly", true}});
  Array& env = container["env"].as_array();
  env.push_back(variable("RUSTQUEUE_PROXY_TLS_CERT_FILE", "/run/tls/rustqueue/tls.crt"));
  env.push_back(variable("RUSTQUEUE_PROXY_TLS_KEY_FILE", "/run/tls/rustqueue/tls.key"));
  if (from.proxy_has_ca) env.push_back(variable("RUSTQUEUE_PROXY_BROKER_CA_FILE", "/run/tls/rustqueue/ca.crt"));
}

void open_https_port(Object& container) {
  container["env"].as_array().push_back(variable("RUSTQUEUE_PROXY_HTTPS_ADDRESS", fmt::format(":{}", kProxyHttps.number)));
  container["ports"].as_array().push_back(
      Object{{"name", to_json(kProxyHttps.name)}, {"containerPort", kProxyHttps.number}, {"protocol", "TCP"}});
}

}  // namespace

Object discovery_deployment(const Blueprint& from) {
  Object container = discovery_container(from);
  Array volumes;
  volumes.push_back(registry_token_volume("auth", from.secret));
  mount_older_secrets(from, container, volumes);
  if (from.spec.external.enabled) add_external_listener(from, container, volumes);
  Object pod{{"serviceAccountName", to_json(runtime_name(from.queue))}, {"volumes", std::move(volumes)}};
  Object out = head_of(from, "apps/v1", "Deployment", discovery_name(from.queue), kDiscovery);
  out["spec"] = Object{
      {"replicas", std::max<std::int64_t>(from.spec.discoveries, 2)},
      {"minReadySeconds", 30},
      {"strategy", Object{{"type", "RollingUpdate"}, {"rollingUpdate", Object{{"maxUnavailable", 0}, {"maxSurge", "100%"}}}}},
      {"selector", Object{{"matchLabels", labels_of(from.queue, kDiscovery)}}},
      {"template", with_own_revision(pod_template(from, kDiscovery, discovery_labels(from.queue, from.topology.mode),
                                                  from.spec.discovery, std::move(container), std::move(pod)))},
  };
  if (from.topology.profile) keep_previous_discovery(from, out["spec"].as_object());
  return out;
}

Object proxy_set(const Blueprint& from) {
  Object pod{{"terminationGracePeriodSeconds", 45}, {"automountServiceAccountToken", false}};
  if (!from.spec.proxy_nodes.empty()) pod["nodeSelector"] = from.spec.proxy_nodes;
  Object container = proxy_container(from);
  if (!from.spec.proxy_tls_secret.empty()) mount_proxy_certificate(from, container, pod);
  if (from.proxy_serves_https()) open_https_port(container);
  Object out = head_of(from, "apps/v1", "DaemonSet", proxy_name(from.queue), kProxy);
  out["spec"] = Object{
      {"updateStrategy", Object{{"type", "RollingUpdate"}, {"rollingUpdate", Object{{"maxUnavailable", 0}, {"maxSurge", 1}}}}},
      {"selector", Object{{"matchLabels", labels_of(from.queue, kProxy)}}},
      {"template", with_own_revision(pod_template(from, kProxy, labels_of(from.queue, kProxy), from.spec.proxy,
                                                  std::move(container), std::move(pod)))},
  };
  return out;
}

Object discovery_budget(const Blueprint& from) {
  Object out = head_of(from, "policy/v1", "PodDisruptionBudget", fmt::format("{}-discovery-pdb", from.queue), kDiscovery);
  out["spec"] = Object{{"minAvailable", 1}, {"selector", Object{{"matchLabels", labels_of(from.queue, kDiscovery)}}}};
  return out;
}

Object runtime_account(const Blueprint& from) {
  return head_of(from, "v1", "ServiceAccount", runtime_name(from.queue), kRuntime);
}

Object runtime_role(const Blueprint& from) {
  Object out = head_of(from, "rbac.authorization.k8s.io/v1", "Role", runtime_name(from.queue), kRuntime);
  out["rules"] = Array{Object{{"apiGroups", Array{"discovery.k8s.io"}},
                              {"resources", Array{"endpointslices"}},
                              {"verbs", Array{"get", "list", "watch"}}}};
  return out;
}

Object runtime_binding(const Blueprint& from) {
  Object out = head_of(from, "rbac.authorization.k8s.io/v1", "RoleBinding", runtime_name(from.queue), kRuntime);
  const std::string name = runtime_name(from.queue);
  out["roleRef"] = Object{{"apiGroup", "rbac.authorization.k8s.io"}, {"kind", "Role"}, {"name", to_json(name)}};
  out["subjects"] = Array{Object{{"kind", "ServiceAccount"}, {"name", to_json(name)}, {"namespace", to_json(from.name_space)}}};
  return out;
}

}  // namespace rq::op
