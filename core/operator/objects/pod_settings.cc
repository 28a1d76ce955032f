#include "core/operator/objects/pod_settings.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <set>
#include <utility>

namespace rq::op {
namespace {

constexpr std::string_view kPatchedAnnotation = "rustqueue.io/volume-annotations";  // their names, each followed by a blank

// Objects are merged, and lists are appended to.
void add_json(Json& to, const Json& more) {
  if (to.is_array() && more.is_array()) {
    to.get_array().insert(to.get_array().end(), more.get_array().begin(), more.get_array().end());
  } else if (to.is_object() && more.is_object()) {
    for (const auto& [name, value] : more.get_object()) add_json(to.get_object()[name], value);
  } else {
    to = more;
  }
}

void add_variables(Json& variables, const Array& more) {
  Array& env = variables.is_array() ? variables.get_array() : variables.emplace_array();
  for (Json item : more) {
    if (kube::find(item, {"valueFrom"}) != nullptr) item.as_object().erase("value");
    const auto same = std::ranges::find_if(env, [&](const auto& own) { return own.at("name") == item.at("name"); });
    if (same == env.end()) {
      env.push_back(std::move(item));
    } else {
      *same = std::move(item);
    }
  }
}

std::string defect_of_variables(const PodSettings& settings) {
  for (const Json& item : settings.env) {
    const Json* source = kube::find(item, {"valueFrom"});
    if (source != nullptr && (!kube::text_at(item, {"value"}).empty() || source->as_object().size() != 1))
      return fmt::format("env has {}: it must have either value, or valueFrom with one source", kube::text_at(item, {"name"}));
  }
  return {};
}

bool is_operators_path(std::string_view path) {
  const std::string given = fmt::format("{}{}", path, path.ends_with('/') ? "" : "/");
  for (const std::string_view own : {"/data/", "/etc/rustqueue/", "/run/secrets/rustqueue/", "/run/tls/rustqueue/"})
    if (given.starts_with(own) || own.starts_with(given)) return true;
  return false;
}

std::string defect_of_extra_volumes(const PodSettings& settings) {
  const std::set<std::string_view> own{"data", "config", "auth", "client-tls", kExternal};
  std::set<std::string_view> names;
  for (const Json& volume : settings.volumes) {
    const std::string_view name = kube::text_at(volume, {"name"});
    if (own.contains(name) || name.starts_with("older-auth-") || !names.insert(name).second)
      return fmt::format("volumes has {}: that name is in use already", name);
    // The API server drops a source that the CRD lacks, and would take the rest for an emptyDir.
    if (volume.as_object().size() != 2)
      return fmt::format("volumes has {}: it must have one of secret, configMap, emptyDir, persistentVolumeClaim and csi", name);
  }
  for (const Json& mount : settings.mounts) {
    const std::string_view name = kube::text_at(mount, {"name"}), path = kube::text_at(mount, {"mountPath"});
    if (!names.contains(name)) return fmt::format("volumeMounts has {}: it must name an entry of volumes", name);
    if (is_operators_path(path))
      return fmt::format("volumeMounts has {}: it overlaps a directory that the operator mounts", path);
  }
  return {};
}

Object annotation_patch(const Claim& claim, const Object& wanted) {
  const Json has(claim.annotations);
  const std::string_view before = kube::text_at(has, {kPatchedAnnotation});
  Object out;
  for (const auto& member : claim.annotations) {
    const std::string name(from_json(member.key()));
    if (!wanted.contains(name) && fmt::format(" {}", before).find(" " + name + " ") != std::string::npos) out[name] = nullptr;
  }
  std::string names;
  for (const auto& [name, value] : wanted) {
    names += fmt::format("{} ", from_json(name));
    if (const Json* now = claim.annotations.if_contains(name); now == nullptr || *now != value) out[name] = value;
  }
  if (names != before) out[to_json(kPatchedAnnotation)] = names.empty() ? Json() : Json(to_json(names));
  return out;
}

}  // namespace

void add_settings(const Blueprint& from, std::string_view component, const PodSettings& settings, Object& container,
                  Object& pod) {
  if (!settings.resources.empty()) container["resources"] = settings.resources;
  if (!settings.env.empty()) add_variables(container["env"], settings.env);
  if (!settings.mounts.empty()) add_json(container["volumeMounts"], settings.mounts);
  if (!settings.volumes.empty()) add_json(pod["volumes"], settings.volumes);
  if (!settings.affinity.empty()) add_json(pod["affinity"], settings.affinity);
  if (!settings.nodes.empty()) add_json(pod["nodeSelector"], settings.nodes);
  if (!settings.priority_class.empty()) pod["priorityClassName"] = to_json(settings.priority_class);
  if (!settings.tolerations.empty()) add_json(pod["tolerations"], settings.tolerations);
  if (settings.spread.empty()) return;
  Array& spread = pod["topologySpreadConstraints"].emplace_array();
  for (const auto& item : settings.spread) {
    Object constraint = item.get_object();
    constraint["labelSelector"] = Object{{"matchLabels", labels_of(from.queue, component)}};
    spread.push_back(std::move(constraint));
  }
}

std::string defect_of_settings(const Spec& spec) {
  // The operator counts Nodes, and judges whether a Broker would get one back, by that label alone.
  if (kube::find(Json(spec.broker.affinity), {"nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution"}) != nullptr)
    return "spec.podTemplate.broker.affinity has a required nodeAffinity: it may only be preferred, because each Node with the "
           "label of spec.eligibleNodeSelector gets a Broker";
  const std::pair<std::string_view, const PodSettings*> all[] = {{"broker", &spec.broker},
                                                                 {"discovery", &spec.discovery},
                                                                 {"proxy", &spec.proxy},
                                                                 {"gateway", &spec.gateway},
                                                                 {"probe", &spec.probe}};
  for (const auto& [component, settings] : all)
    for (const std::string& defect : {defect_of_variables(*settings), defect_of_extra_volumes(*settings)})
      if (!defect.empty()) return fmt::format("spec.podTemplate.{}.{}", component, defect);
  for (const auto& member : spec.volume_annotations) {
    const std::string name(from_json(member.key()));
    if (name == kPatchedAnnotation || !RE2::FullMatch(name, "([-a-z0-9.]{1,253}/)?[[:alnum:]]([-\\w.]{0,61}[[:alnum:]])?"))
      return fmt::format("spec.volumeAnnotations has \"{}\": it must be the name of an annotation, such as example.com/backup",
                         name);
  }
  return {};
}

std::vector<Step> annotate_claims(const Observation& seen, const Spec& spec) {
  std::vector<Step> out;
  for (const Claim& claim : seen.claims) {
    Object patch = annotation_patch(claim, spec.volume_annotations);
    if (patch.empty() || claim.terminating) continue;
    out.push_back({.request = {.verb = kube::Verb::merge,
                               .resource = kClaims,
                               .name_space = std::string(kube::text_at(seen.queue, {"metadata", "namespace"})),
                               .name = claim.name,
                               .body = Object{{"metadata", Object{{"annotations", std::move(patch)}}}},
                               .manager = std::string(kManager)},
                   .best_effort = true});
  }
  return out;
}

}  // namespace rq::op
