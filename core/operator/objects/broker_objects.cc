// What runs the Brokers: their configuration, StatefulSet and eviction budget.
#include <algorithm>
#include <utility>

#include "core/config/config_keys.h"
#include "core/config/level_choice.h"
#include "core/config/start_drained.h"
#include "core/operator/objects/blueprint.h"
#include "core/operator/objects/protections.h"

namespace rq::op {
namespace {

Object resources_of(const Spec& spec) {
  Object out{{"requests", Object{{"cpu", to_json(spec.cpu_request)}, {"memory", to_json(spec.memory_request)}}}};
  Object limits;
  if (spec.cpu_limit) limits["cpu"] = to_json(*spec.cpu_limit);
  if (spec.memory_limit) limits["memory"] = to_json(*spec.memory_limit);
  if (!limits.empty()) out["limits"] = std::move(limits);
  return out;
}

Object mount(std::string_view name, std::string_view path, bool read_only) {
  Object out{{"name", to_json(name)}, {"mountPath", to_json(path)}};
  if (read_only) out["readOnly"] = true;
  return out;
}

Object port(std::string_view name, std::int64_t number) {
  return {{"name", to_json(name)}, {"containerPort", number}, {"protocol", "TCP"}};
}

Object broker_container(const Blueprint& from) {
  const std::string address = fmt::format("$(POD_NAME).{}.$(POD_NAMESPACE).svc", brokers_name(from.queue));
  Array mounts{mount("data", "/data", false), mount("config", "/etc/rustqueue", true),
               mount("auth", "/run/secrets/rustqueue", true)};
  if (!from.spec.tls_secret.empty()) mounts.push_back(mount("client-tls", "/run/tls/rustqueue", true));
  if (!from.spec.users_secret.empty()) mounts.push_back(mount(kUsersVolume, kUsersFolder, true));
  Array env{field_variable("POD_NAME", "metadata.name"), field_variable("POD_NAMESPACE", "metadata.namespace"),
            variable("RUSTQUEUE_BROADCAST_ADDRESS", address), variable("RUSTQUEUE_DATA_PATH", "/data"),
            variable("RUSTQUEUE_MESSAGE_INDEX_CACHE_BYTES", fmt::format("{}", from.spec.index_cache_bytes))};
  // Variables and not keys of the configuration, because old and new Pods share the ConfigMap, and refuse unknown keys.
  if (from.spec.follows_owners)
    env.push_back(variable("RUSTQUEUE_BROKER_DISCOVERY_URLS", fmt::format("http://{}:4161", discovery_name(from.queue))));
  if (from.topics) env.push_back(variable("RUSTQUEUE_TOPICS_FILE", fmt::format("/etc/rustqueue/{}", kTopicsKey)));
  if (from.adopts_level) env.push_back(variable(broker::kAdoptLevelVariable, "true"));
  if (from.new_data_level > 1) env.push_back(variable(broker::kNewDataLevelVariable, fmt::format("{}", from.new_data_level)));
  env.insert(env.end(), from.defaults.begin(), from.defaults.end());
  if (from.spec.console_letters) env.push_back(variable("RUSTQUEUE_SECURITY_CONSOLE_DEAD_LETTERS", "true"));
  if (from.spec.console_errors) env.push_back(variable("RUSTQUEUE_SECURITY_CONSOLE_ERRORS", "true"));
  // A kubelet reads it at each start of the container, so neither a scale-down nor its end changes the template.
  Object leaving{{"name", to_json(config_name(from.queue))}, {"key", to_json(kLeavingKey)}, {"optional", true}};
  env.push_back(
      Object{{"name", to_json(broker::kLeavingVariable)}, {"valueFrom", Object{{"configMapKeyRef", std::move(leaving)}}}});
  env.insert(env.end(), from.variables.begin(), from.variables.end());
  return {{"name", "broker"},
          {"image", to_json(from.image)},
          {"command", Array{"rustqueued"}},
          {"args", Array{"--config", "/etc/rustqueue/rustqueue.toml"}},
          {"ports", Array{port("tcp", 4150), port("http", 4151), port("kodo-http", 4152)}},
          {"env", std::move(env)},
          {"volumeMounts", std::move(mounts)},
          {"readinessProbe", probe_of("/v1/health", "http", 2, 2)},
          {"livenessProbe", probe_of("/ping", "http", 10, 3)},
          {"terminationMessagePolicy", "FallbackToLogsOnError"},  // The status quotes why it refused to start.
          {"resources", resources_of(from.spec)}};
}

Object broker_pod(const Blueprint& from) {
  const auto selector = label_pair(from.spec.node_selector).value();
  Array volumes{Object{{"name", "config"}, {"configMap", Object{{"name", to_json(config_name(from.queue))}}}},
                Object{{"name", "auth"}, {"secret", Object{{"secretName", to_json(from.secret)}}}}};
  if (!from.spec.tls_secret.empty())
    volumes.push_back(Object{{"name", "client-tls"}, {"secret", Object{{"secretName", to_json(from.spec.tls_secret)}}}});
  if (!from.spec.users_secret.empty())
    volumes.push_back(
        Object{{"name", to_json(kUsersVolume)}, {"secret", Object{{"secretName", to_json(from.spec.users_secret)}}}});
  Object apart{{"labelSelector", Object{{"matchLabels", labels_of(from.queue, kBroker)}}},
               {"topologyKey", to_json(from.spec.topology_key)}};
  Object out{{"serviceAccountName", to_json(runtime_name(from.queue))},
             {"terminationGracePeriodSeconds", std::max<std::int64_t>(45, from.shutdown_seconds + 15)},
             {"nodeSelector", Object{{to_json(selector.first), to_json(selector.second)}}},
             {"affinity",
              Object{{"podAntiAffinity", Object{{"requiredDuringSchedulingIgnoredDuringExecution", Array{std::move(apart)}}}}}},
             {"volumes", std::move(volumes)}};
  if (!from.spec.priority_class.empty()) out["priorityClassName"] = to_json(from.spec.priority_class);
  if (!from.spec.tolerations.empty()) out["tolerations"] = from.spec.tolerations;
  return out;
}

Object claim_template(const Blueprint& from) {
  Object spec{{"accessModes", Array{"ReadWriteOnce"}},
              {"resources", Object{{"requests", Object{{"storage", to_json(from.claim_size)}}}}}};
  if (!from.claim_class.empty()) spec["storageClassName"] = to_json(from.claim_class);
  // Claims have no owner, and a tool that deletes what it does not find in Git would take them for left-overs.
  Object annotations{{"argocd.argoproj.io/sync-options", "Prune=false,Delete=false"},
                     {"argocd.argoproj.io/compare-options", "IgnoreExtraneous"}};
  return {
      {"apiVersion", "v1"},
      {"kind", "PersistentVolumeClaim"},
      {"metadata", Object{{"name", "data"}, {"labels", labels_of(from.queue, kBroker)}, {"annotations", std::move(annotations)}}},
      {"spec", std::move(spec)}};
}

}  // namespace

Object config_map(const Blueprint& from, std::string_view leaving) {
  Object out = head_of(from, "v1", "ConfigMap", config_name(from.queue), kBroker);
  out["data"] = Object{{"rustqueue.toml", to_json(from.config)}};
  if (from.topics) out["data"].as_object()[to_json(kTopicsKey)] = to_json(*from.topics);
  if (!from.topic_sources.empty()) out["data"].as_object()[to_json(kTopicSourcesKey)] = to_json(from.topic_sources);
  if (!leaving.empty()) out["data"].as_object()[to_json(kLeavingKey)] = to_json(leaving);
  return out;
}

Object broker_set(const Blueprint& from) {
  Object out = head_of(from, "apps/v1", "StatefulSet", from.queue, kBroker);
  Object annotations = from.level_annotations;
  annotations[to_json(kImageAnnotation)] = to_json(from.image);
  if (const std::string fields = protections_of(from.spec); !fields.empty())
    annotations[to_json(kProtectionsAnnotation)] = to_json(fields);
  out["metadata"].as_object()["annotations"] = std::move(annotations);
  out["spec"] = Object{
      {"serviceName", to_json(brokers_name(from.queue))},
      {"replicas", from.brokers},
      {"podManagementPolicy", "Parallel"},
      {"updateStrategy", Object{{"type", "OnDelete"}}},
      {"persistentVolumeClaimRetentionPolicy", Object{{"whenDeleted", "Retain"}, {"whenScaled", "Retain"}}},
      {"selector", Object{{"matchLabels", labels_of(from.queue, kBroker)}}},
      {"template",
       pod_template(from, kBroker, labels_of(from.queue, kBroker), from.spec.broker, broker_container(from), broker_pod(from))},
      {"volumeClaimTemplates", Array{claim_template(from)}},
  };
  return out;
}

bool has_broker_budget(const Blueprint& from) {
  return from.spec.budget == "Always" || (from.spec.budget != "Never" && from.brokers >= 2);
}

Object broker_budget(const Blueprint& from, std::string_view emptied, std::string_view rival) {
  Object selector{{"matchLabels", labels_of(from.queue, kBroker)}};
  if (!emptied.empty())
    selector["matchExpressions"] =
        Array{Object{{"key", "statefulset.kubernetes.io/pod-name"}, {"operator", "NotIn"}, {"values", Array{to_json(emptied)}}}};
  const std::int64_t counted = emptied.empty() ? from.brokers : from.brokers - 1;
  Object out = head_of(from, "policy/v1", "PodDisruptionBudget", brokers_name(from.queue), kBroker);
  if (!rival.empty()) out["metadata"].as_object()["annotations"].emplace_object()[to_json(kHeldAnnotation)] = to_json(rival);
  out["spec"] = Object{{"minAvailable", std::max<std::int64_t>(rival.empty() ? counted - 1 : counted, 1)},
                       {"unhealthyPodEvictionPolicy", "AlwaysAllow"},
                       {"selector", std::move(selector)}};
  return out;
}

std::string_view excluded_from(const kube::Json& budget) {
  for (const kube::Json& rule : kube::list_at(budget, {"spec", "selector", "matchExpressions"}))
    for (const kube::Json& name : kube::list_at(rule, {"values"})) return kube::text_at(name, {});
  return {};
}

}  // namespace rq::op
