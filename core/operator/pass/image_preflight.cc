// What an image and the programs that run can do, beside what the specification asks for.
#include <algorithm>
#include <boost/json/serialize.hpp>
#include <string_view>
#include <utility>

#include "core/base/fingerprint.h"
#include "core/base/text.h"
#include "core/operator/objects/validation.h"
#include "core/operator/pass/preflight.h"
#include "core/operator/pass/rollout.h"

namespace rq::op {
namespace {

using Gate = Verdict::Gate;

constexpr std::size_t kNameMax = 20;  // of the queue's, so that the whole one fits into a label

std::string contract_of(const Blueprint& from) {
  const Spec& spec = from.spec;
  std::string text = fmt::format("{}\n{}\n{}\n{}\n{}\n{}\n{}\n{}", from.uid, from.image, spec.pull_policy, spec.feature_level,
                                 spec.message_bytes, batch_bytes_of(spec), spec.websocket.enabled, spec.rollout.retry);
  // A Pod that could not be placed gets a successor when that is mended.
  if (!spec.probe.empty() || !spec.pull_secrets.empty())
    text += boost::json::serialize(Array{spec.probe.tolerations, spec.probe.labels, spec.probe.resources, spec.pull_secrets});
  if (!spec.probe.nodes.empty()) text += boost::json::serialize(spec.probe.nodes);
  if (!spec.probe.affinity.empty() || !spec.probe.env.empty() || !spec.probe.volumes.empty())
    text += boost::json::serialize(Array{spec.probe.affinity, spec.probe.env, spec.probe.volumes, spec.probe.mounts});
  if (!spec.users_secret.empty()) text += "\nUsers";
  if (spec.platform_user) text += "\nPlatform";
  return fingerprint(text);
}

std::string name_of_probe(const Blueprint& from, std::string_view contract) {
  std::string_view queue = std::string_view(from.queue).substr(0, kNameMax);
  while (queue.ends_with('-') || queue.ends_with('.')) queue.remove_suffix(1);
  return fmt::format("{}-preflight-{}", queue, contract);
}

Object probe_pod(const Blueprint& from, std::string_view contract) {
  Object container{{"name", "probe"},
                   {"image", to_json(from.image)},
                   {"command", Array{"rustqueued"}},
                   {"args", Array{"--capabilities-output", "/dev/termination-log"}},
                   {"resources", Object{{"requests", Object{{"cpu", "10m"}, {"memory", "32Mi"}}},
                                        {"limits", Object{{"cpu", "500m"}, {"memory", "128Mi"}}}}}};
  Object labels = labels_of(from.queue, kProbe);
  labels.erase(to_json(kNameLabel));
  Object pod = pod_template(from, kProbe, std::move(labels), from.spec.probe, std::move(container),
                            Object{{"restartPolicy", "Never"}, {"automountServiceAccountToken", false}});
  Object& metadata = pod["metadata"].as_object();
  metadata["name"] = to_json(name_of_probe(from, contract));
  metadata["namespace"] = to_json(from.name_space);
  metadata["ownerReferences"] = Array{owner_of(from.queue, from.uid)};
  metadata["annotations"].as_object().erase(to_json(kRevisionAnnotation));
  metadata["annotations"].as_object()[to_json(kContractAnnotation)] = to_json(contract);
  pod["apiVersion"] = "v1";
  pod["kind"] = "Pod";
  return pod;
}

Step remove_pod(const Blueprint& from, const Json& pod, std::optional<std::int64_t> grace_seconds = {}) {
  return {.request = {.verb = kube::Verb::remove,
                      .resource = kPods,
                      .name_space = from.name_space,
                      .name = std::string(kube::name_of(pod)),
                      .body = kube::deletion({.uid = kube::uid_of(pod), .grace_seconds = grace_seconds})}};
}

std::string owner_uid_of(const Json& object) {
  for (const Json& owner : kube::list_at(object, {"metadata", "ownerReferences"}))
    if (kube::flag_at(owner, {"controller"})) return std::string(kube::text_at(owner, {"uid"}));
  return {};
}

// What the target image and the running Brokers both need, with data at this feature level. Empty: the binary has it all.
std::string unmet_demand(const wire::Capabilities& has, const Spec& spec, std::int64_t level) {
  if (has.version.empty() || has.format != 7) return fmt::format("it uses data format {}, but format 7 is required", has.format);
  if (level < has.least_reader || level > has.most_reader || level > has.most_writer)
    return fmt::format("it supports storage feature levels up to {}, but level {} is in use or requested", has.most_writer,
                       level);
  if (has.message_bytes < spec.message_bytes)
    return fmt::format("it accepts messages of up to {} bytes, but spec.maxMessageBytes is {}", has.message_bytes,
                       spec.message_bytes);
  if (has.batch_bytes < batch_bytes_of(spec))
    return fmt::format("it accepts batches of up to {} bytes, but {} are required", has.batch_bytes, batch_bytes_of(spec));
  if (!spec.users_secret.empty() && !has.users_file) return "it knows no users file, but spec.usersSecretName is set";
  return {};
}

// What the target image lacks; empty: nothing. Running Brokers are held to less, so that a queue can always roll forward.
std::string missing_ability(const wire::Capabilities& has, const Blueprint& from, const Observation& seen) {
  constexpr std::uint64_t kOldestMinor = 17;
  const Spec& spec = from.spec;
  const std::string_view version = has.version;
  if (version.starts_with("0.") && parse_decimal(version.substr(2, version.find('.', 2) - 2)).value_or(0) < kOldestMinor)
    return fmt::format("it is version {}, but this operator needs 0.{}.0 or later", version, kOldestMinor);
  // A retained volume can have a higher level than the Brokers are told.
  std::int64_t level = spec.feature_level;
  for (const Pod& pod : seen.brokers)
    if (const Answer* answer = seen.answer(pod)) level = std::max(level, answer->level);
  if (std::string unmet = unmet_demand(has, spec, level); !unmet.empty()) return unmet;
  if (spec.websocket.enabled && !has.live_feed) return "it has no live feed, but spec.websocket.enabled is true";
  if (from.needs_time_zones && !has.time_zones) return "it knows no time zones, but a declared schedule has one";
  if (spec.kodo.enabled && !has.kodo_gateway) return "it has no Kodo Gateway, but spec.kodoCompatibility.enabled is true";
  return {};
}

// A kubelet sorts the statuses by name, and admission may have added containers. Null: there is none yet.
const Json* probe_status(const Json& pod) {
  for (const Json& container : kube::list_at(pod, {"status", "containerStatuses"}))
    if (kube::text_at(container, {"name"}) == "probe") return &container;
  return nullptr;
}

// A Node that was drained, shut down or restarted says nothing about the image.
bool was_interrupted(const Json& pod, const Json* status) {
  const std::string_view end = status == nullptr ? std::string_view() : kube::text_at(*status, {"state", "terminated", "reason"});
  const bool evicted = kube::text_at(pod, {"status", "phase"}) == "Failed" && !kube::text_at(pod, {"status", "reason"}).empty();
  return evicted || end == "Unknown" || end == "ContainerStatusUnknown";
}

Verdict judge_report(const Blueprint& from, const Observation& seen, const Json* status) {
  if (status == nullptr || kube::text_at(*status, {"imageID"}).empty())
    return {Gate::blocked, fmt::format("image {} was not run: its Pod has no image id", from.image)};
  const std::string_view report = kube::text_at(*status, {"state", "terminated", "message"});
  const auto ability = wire::read_capabilities(report);
  if (!ability)
    return {Gate::error, fmt::format("image {} did not report its capabilities: is it a RustQueue image?", from.image)};
  if (const std::string missing = missing_ability(*ability, from, seen); !missing.empty())
    return {Gate::blocked, fmt::format("image {} is incompatible: {}", from.image, missing)};
  return {};
}

Verdict judge_waiting(const Blueprint& from, const Json& object) {
  constexpr std::string_view kHopeless[] = {"ImagePullBackOff", "ErrImagePull", "InvalidImageName", "ErrImageNeverPull",
                                            "CreateContainerConfigError"};
  if (const Json* status = probe_status(object)) {
    const std::string_view reason = kube::text_at(*status, {"state", "waiting", "reason"});
    if (std::ranges::find(kHopeless, reason) != std::end(kHopeless))
      return {Gate::blocked, fmt::format("image {} cannot be started: {} {}", from.image, reason,
                                         kube::text_at(*status, {"state", "waiting", "message"}).substr(0, 200))};
  }
  const Pod pod = pod_of(object);
  const bool explains = pod.stuck || pod.creating_since;
  return {Gate::pending, fmt::format("checking the capabilities of image {}{}{}", from.image, explains ? ": " : "",
                                     explains ? pod.trouble : std::string())};
}

}  // namespace

Verdict judge_image(const Blueprint& blueprint, const Observation& seen) {
  const std::string contract = contract_of(blueprint), name = name_of_probe(blueprint, contract);
  const Object wanted = probe_pod(blueprint, contract);
  const auto at = std::ranges::find_if(seen.probes, [&](const Json* pod) { return kube::name_of(*pod) == name; });
  const std::string pending = fmt::format("checking the capabilities of image {}", blueprint.image);
  if (at == seen.probes.end())
    return {Gate::pending,
            pending,
            {{.request = {.verb = kube::Verb::create,
                          .resource = kPods,
                          .name_space = blueprint.name_space,
                          .body = wanted,
                          .manager = std::string(kManager)}}}};
  const Json& pod = **at;
  if (owner_uid_of(pod) != blueprint.uid)
    return {Gate::blocked, fmt::format("Pod {} is not owned by this RustQueue: delete or rename it", name)};
  // The Pod's phase is not enough: with a sidecar, the Pod runs on after the probe has ended.
  const Json* status = probe_status(pod);
  const Json* end = status == nullptr ? nullptr : kube::find(*status, {"state", "terminated"});
  const bool going = kube::find(pod, {"metadata", "deletionTimestamp"}) != nullptr;
  // No kubelet will ever finish or remove it. It has no state, so it can go at once.
  if ((going || end == nullptr) && seen.lost_nodes.contains(std::string(kube::text_at(pod, {"spec", "nodeName"}))))
    return {Gate::pending, pending, {remove_pod(blueprint, pod, 0)}};
  if (going) return {Gate::pending, pending};
  // Admission may change the image's registry, the pull policy and the resources, as it will for the Brokers. So the Pod is known
  // by its owner and its contract, not by its spec.
  const std::string_view signed_contract = kube::text_at(pod, {"metadata", "annotations", kContractAnnotation});
  if (was_interrupted(pod, status) || (!signed_contract.empty() && signed_contract != contract))
    return {Gate::pending, pending, {remove_pod(blueprint, pod)}};
  const std::string_view phase = kube::text_at(pod, {"status", "phase"});
  const bool failed = end != nullptr ? kube::number_at(*end, {"exitCode"}).value_or(0) != 0 : phase == "Failed";
  if (!failed && (end != nullptr || phase == "Succeeded")) return judge_report(blueprint, seen, status);
  if (failed)
    return {Gate::blocked,
            fmt::format("image {} failed the capability check; change spec.rollout.retryNonce to retry", blueprint.image)};
  return judge_waiting(blueprint, pod);
}

std::vector<Step> remove_old_probes(const Blueprint& blueprint, const Observation& seen) {
  const std::string name = name_of_probe(blueprint, contract_of(blueprint));
  std::vector<Step> out;
  for (const Json* pod : seen.probes) {
    const bool going = kube::find(*pod, {"metadata", "deletionTimestamp"}) != nullptr;
    const bool own = owner_uid_of(*pod) == blueprint.uid;
    if (kube::name_of(*pod) != name && own && !going) {
      out.push_back(remove_pod(blueprint, *pod));
      out.back().best_effort = true;
    }
  }
  return out;
}

std::string silence_of(const Observation& seen, const Pod& pod) {
  if (seen.lost_nodes.contains(pod.node))
    return fmt::format("{} is not responding: its Node {} is gone or not ready", pod.name, pod.node);
  const Answer* answer = seen.answer(pod);
  const bool explains = answer != nullptr && answer->health && !answer->health->reason.empty();
  const std::string why = explains || pod.ip.empty() || is_stuck(seen, pod) ? trouble_of(seen, pod)
                          : answer == nullptr                               ? "it has not been queried"
                                                                            : answer->trouble;
  return fmt::format("{} is not responding: {}", pod.name, why);
}

BrokersVerdict judge_brokers(const Blueprint& blueprint, const Observation& seen, std::string_view skipped) {
  BrokersVerdict out;
  const auto end = [&](Gate gate, std::string message) {
    if (out.gate == Gate::blocked) return;
    if (out.gate == Gate::ready || gate == Gate::blocked) out.message = std::move(message);
    out.gate = gate;
  };
  if (seen.brokers.empty()) end(Gate::pending, "no Broker Pod exists yet");
  for (const Pod& pod : seen.brokers) {
    if (pod.name == skipped) continue;
    const Answer* answer = seen.answer(pod);
    if (answer == nullptr || !answer->trouble.empty()) {
      out.unreachable.push_back(&pod);
      end(Gate::pending, silence_of(seen, pod));
      continue;
    }
    const std::int64_t level = std::max(blueprint.spec.feature_level, answer->level);
    if (const std::string missing = unmet_demand(answer->binary, blueprint.spec, level); !missing.empty()) {
      end(Gate::blocked, fmt::format("{} does not support this spec: {}. Roll out the new image first, then change the spec",
                                     pod.name, missing));
    } else if (answer->format != 7 || answer->least_reader > answer->binary.most_reader) {
      end(Gate::blocked, fmt::format("{} has data that its binary cannot read: format {}, level {}", pod.name, answer->format,
                                     answer->least_reader));
    }
  }
  return out;
}

}  // namespace rq::op
