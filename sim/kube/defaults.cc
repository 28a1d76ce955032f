#include "sim/kube/defaults.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/base64.h"
#include "core/base/hash.h"
#include "core/operator/schema/schema.h"
#include "sim/kube/json_edit.h"

namespace rq::sim {
namespace {

namespace json = boost::json;
using kube::Json;

// The elements of a list that are objects, to change them.
template <class Change>
void for_each(json::object& in, std::string_view list, Change change) {
  Json* found = in.if_contains(view(list));
  if (found == nullptr || !found->is_array()) return;
  for (Json& element : found->get_array())
    if (json::object* object = element.if_object()) change(*object);
}

// A tag other than "latest", or a digest, always names the same.
bool moves(std::string_view image) {
  if (image.find('@') != image.npos) return false;
  const std::string_view name = image.substr(image.rfind('/') + 1);
  const std::size_t colon = name.find(':');
  return colon == name.npos || name.substr(colon + 1) == "latest";
}

void probe_defaults(json::object& container, std::string_view name) {
  Json* found = container.if_contains(view(name));
  if (found == nullptr || !found->is_object()) return;
  json::object& probe = found->get_object();
  set_default(probe, "timeoutSeconds", 1);
  set_default(probe, "periodSeconds", 10);
  set_default(probe, "successThreshold", 1);
  set_default(probe, "failureThreshold", 3);
  if (Json* get = probe.if_contains("httpGet"); get != nullptr && get->is_object()) {
    set_default(get->get_object(), "path", "/");
    set_default(get->get_object(), "scheme", "HTTP");
  }
}

void container_defaults(json::object& container) {
  set_default(container, "terminationMessagePath", "/dev/termination-log");
  set_default(container, "terminationMessagePolicy", "File");
  set_default(container, "resources", json::object());
  // A quantity that was written as a number comes back as text.
  if (json::object* resources = container["resources"].if_object())
    for (auto& amounts : *resources)
      if (json::object* by_name = amounts.value().if_object())
        for (auto& amount : *by_name)
          if (amount.value().is_int64()) amount.value() = std::to_string(amount.value().get_int64());
  set_default(container, "imagePullPolicy", moves(kube::text_at(container, {"image"})) ? "Always" : "IfNotPresent");
  for_each(container, "ports", [](json::object& port) { set_default(port, "protocol", "TCP"); });
  for_each(container, "env", [](json::object& variable) {
    Json* from = variable.if_contains("valueFrom");
    Json* field = from == nullptr || !from->is_object() ? nullptr : from->get_object().if_contains("fieldRef");
    if (field != nullptr && field->is_object()) set_default(field->get_object(), "apiVersion", "v1");
  });
  for (const std::string_view probe : {"livenessProbe", "readinessProbe", "startupProbe"}) probe_defaults(container, probe);
}

void pod_defaults(json::object& spec) {
  set_default(spec, "restartPolicy", "Always");
  set_default(spec, "dnsPolicy", "ClusterFirst");
  set_default(spec, "schedulerName", "default-scheduler");
  set_default(spec, "securityContext", json::object());
  set_default(spec, "terminationGracePeriodSeconds", 30);
  for (const std::string_view list : {"initContainers", "containers"}) for_each(spec, list, container_defaults);
  for_each(spec, "volumes", [](json::object& volume) {
    for (const std::string_view source : {"secret", "configMap"})
      if (Json* found = volume.if_contains(view(source)); found != nullptr && found->is_object())
        set_default(found->get_object(), "defaultMode", 0644);
  });
}

void workload_defaults(const Kind& kind, json::object& spec) {
  if (Json* pod = spec.if_contains("template"); pod != nullptr && pod->is_object()) pod_defaults(members(*pod, {"spec"}));
  if (kind.name != "DaemonSet") set_default(spec, "replicas", 1);
  if (kind.name != "ReplicaSet") set_default(spec, "revisionHistoryLimit", 10);
  if (kind.name == "StatefulSet") {
    set_default(spec, "podManagementPolicy", "OrderedReady");
    json::object& strategy = members(spec["updateStrategy"], {});
    set_default(strategy, "type", "RollingUpdate");
    if (strategy["type"] == "RollingUpdate") set_default(members(strategy["rollingUpdate"], {}), "partition", 0);
    json::object& retention = members(spec["persistentVolumeClaimRetentionPolicy"], {});
    set_default(retention, "whenDeleted", "Retain");
    set_default(retention, "whenScaled", "Retain");
    for_each(spec, "volumeClaimTemplates", [](json::object& claim) {
      set_default(claim, "apiVersion", "v1");
      set_default(claim, "kind", "PersistentVolumeClaim");
      set_default(members(claim["spec"], {}), "volumeMode", "Filesystem");
      set_default(members(claim["status"], {}), "phase", "Pending");
    });
  }
  const bool daemon = kind.name == "DaemonSet";
  if (!daemon && kind.name != "Deployment") return;
  json::object& strategy = members(spec[daemon ? "updateStrategy" : "strategy"], {});
  set_default(strategy, "type", "RollingUpdate");
  if (strategy["type"] != "RollingUpdate") return;
  json::object& rolling = members(strategy["rollingUpdate"], {});
  set_default(rolling, "maxUnavailable", daemon ? Json(1) : Json("25%"));
  set_default(rolling, "maxSurge", daemon ? Json(0) : Json("25%"));
  if (!daemon) set_default(spec, "progressDeadlineSeconds", 600);
}

void service_defaults(const Json& object, json::object& spec) {
  set_default(spec, "type", "ClusterIP");
  set_default(spec, "sessionAffinity", "None");
  set_default(spec, "internalTrafficPolicy", "Cluster");
  for_each(spec, "ports", [](json::object& port) {
    set_default(port, "protocol", "TCP");
    set_default(port, "targetPort", port["port"]);
  });
  // An address that its name decides, so that it stays.
  const std::uint64_t number = hash64(kube::text_at(object, {"metadata", "namespace"})) ^ hash64(kube::name_of(object));
  set_default(spec, "clusterIP", Json(fmt::format("10.96.{}.{}", number >> 8 & 255, number & 255)));
  set_default(spec, "clusterIPs", json::array{spec["clusterIP"]});
}

// Texts of a Secret are a way to write its data, and are not kept.
void take_texts(json::object& secret) {
  set_default(secret, "type", "Opaque");
  Json* texts = secret.if_contains("stringData");
  if (texts == nullptr) return;
  if (texts->is_object()) {
    for (const auto& [name, text] : texts->get_object())
      if (text.is_string()) members(secret["data"], {})[name] = to_base64(view(json::string_view(text.get_string())));
  }
  secret.erase("stringData");
}

}  // namespace

const op::CustomKind* custom_kind(const Kind& kind) {
  for (const op::CustomKind* own : {&op::kRustQueue, &op::kRustQueueTopic, &op::kRustQueueChannel})
    if (own->name == kind.name) return own;
  return nullptr;
}

void set_defaults(const Kind& kind, Json& object) {
  if (const op::CustomKind* own = custom_kind(kind)) return op::complete(*own, object);
  json::object& all = object.get_object();
  if (kind.name == "Secret") return take_texts(all);
  if (kind.name == "StorageClass") {
    set_default(all, "reclaimPolicy", "Delete");
    return set_default(all, "volumeBindingMode", "Immediate");
  }
  Json* spec = all.if_contains("spec");
  if (spec == nullptr || !spec->is_object()) return;
  if (kind.name == "Pod") {
    pod_defaults(spec->get_object());
    set_default(spec->get_object(), "enableServiceLinks", true);
  }
  if (kind.name == "Service") service_defaults(object, spec->get_object());
  if (kind.name == "PersistentVolumeClaim") set_default(spec->get_object(), "volumeMode", "Filesystem");
  if (kind.resource.group == "apps") workload_defaults(kind, spec->get_object());
}

}  // namespace rq::sim
