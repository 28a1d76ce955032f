#include "core/operator/objects/blueprint.h"

#include <utility>

#include "core/base/bytes.h"
#include "core/base/crc32c.h"
#include "core/operator/objects/pod_settings.h"

namespace rq::op {
namespace {

constexpr std::int64_t kUser = 65'532;

}  // namespace

Object labels_of(std::string_view queue, std::string_view component) {
  return {{to_json(kNameLabel), "rustqueue"},
          {to_json(kInstanceLabel), to_json(queue)},
          {to_json(kManagedByLabel), to_json(kManager)},
          {to_json(kComponentLabel), to_json(component)}};
}

Object owner_of(std::string_view queue, std::string_view uid) {
  return {{"apiVersion", api::kApiVersion},
          {"kind", "RustQueue"},
          {"name", to_json(queue)},
          {"uid", to_json(uid)},
          {"controller", true},
          {"blockOwnerDeletion", true}};
}

Object head_of(const Blueprint& from, std::string_view api_version, std::string_view kind, std::string_view name,
               std::string_view component) {
  return {{"apiVersion", to_json(api_version)},
          {"kind", to_json(kind)},
          {"metadata", Object{{"name", to_json(name)},
                              {"namespace", to_json(from.name_space)},
                              {"labels", labels_of(from.queue, component)},
                              {"ownerReferences", Array{owner_of(from.queue, from.uid)}}}}};
}

Object variable(std::string_view name, std::string_view value) { return {{"name", to_json(name)}, {"value", to_json(value)}}; }

Object field_variable(std::string_view name, std::string_view path) {
  return {{"name", to_json(name)}, {"valueFrom", Object{{"fieldRef", Object{{"fieldPath", to_json(path)}}}}}};
}

Object probe_of(std::string_view path, std::string_view port, std::int64_t period_seconds, std::int64_t failures) {
  return {{"httpGet", Object{{"path", to_json(path)}, {"port", to_json(port)}}},
          {"periodSeconds", period_seconds},
          {"failureThreshold", failures}};
}

Object container_security() {
  return {
      {"allowPrivilegeEscalation", false}, {"readOnlyRootFilesystem", true}, {"capabilities", Object{{"drop", Array{"ALL"}}}}};
}

Object pod_template(const Blueprint& from, std::string_view component, Object labels, const PodSettings& settings,
                    Object container, Object pod) {
  Object all = settings.labels;
  for (auto& [name, value] : labels) all[name] = std::move(value);
  Object annotations = settings.annotations;
  annotations[to_json(kRevisionAnnotation)] = to_json(from.revision);

  container["imagePullPolicy"] = to_json(from.spec.pull_policy);
  container["securityContext"] = container_security();
  Object security{{"runAsNonRoot", true}};
  if (!from.spec.platform_user) {
    security["runAsUser"] = kUser;
    security["runAsGroup"] = kUser;
  }
  security["seccompProfile"] = Object{{"type", "RuntimeDefault"}};
  if (component == kBroker) {
    annotations[to_json(kInputsAnnotation)] = to_json(from.inputs);
    if (from.spec.is_secured()) annotations[to_json(kSecuredAnnotation)] = std::to_string(crc32c(bytes_of(from.config)));
    if (!from.spec.platform_user) security["fsGroup"] = kUser;
    security["fsGroupChangePolicy"] = "OnRootMismatch";
  }
  pod["securityContext"] = std::move(security);
  if (!from.spec.pull_secrets.empty()) pod["imagePullSecrets"] = from.spec.pull_secrets;
  add_settings(from, component, settings, container, pod);
  pod["containers"] = Array{std::move(container)};
  return {{"metadata", Object{{"labels", std::move(all)}, {"annotations", std::move(annotations)}}}, {"spec", std::move(pod)}};
}

Object service_of(const Blueprint& from, std::string_view name, std::string_view component, const std::vector<Port>& ports,
                  bool headless) {
  Object out = head_of(from, "v1", "Service", name, component);
  Array list;
  for (const Port& port : ports)
    list.push_back(
        Object{{"name", to_json(port.name)}, {"port", port.number}, {"targetPort", to_json(port.name)}, {"protocol", "TCP"}});
  // The operator and discovery call Pods by IP address. A mesh that routes HTTP by its Host header would refuse that.
  if (headless)
    for (auto& port : list) port.get_object()["appProtocol"] = "tcp";
  Object spec{{"selector", labels_of(from.queue, component)}, {"ports", std::move(list)}};
  if (headless) {
    spec["clusterIP"] = "None";
    spec["publishNotReadyAddresses"] = true;
  }
  if (!from.spec.family_policy.empty()) spec["ipFamilyPolicy"] = to_json(from.spec.family_policy);
  if (!from.spec.families.empty()) spec["ipFamilies"] = from.spec.families;
  out["spec"] = std::move(spec);
  return out;
}

}  // namespace rq::op
