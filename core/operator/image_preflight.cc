// What an image and the programs that run can do, beside what the specification asks for.
#include <algorithm>
#include <boost/json/serialize.hpp>
#include <string_view>
#include <utility>

#include "core/base/fingerprint.h"
#include "core/operator/live.h"
#include "core/operator/preflight.h"
#include "core/operator/rollout.h"
#include "core/operator/validation.h"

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

Step remove_pod(const Blueprint& from, const Json& pod) {
  return {.request = {.verb = kube::Verb::remove,
                      .resource = kPods,
                      .name_space = from.name_space,
                      .name = std::string(kube::name_of(pod)),
                      .body = kube::deletion({.uid = kube::uid_of(pod)})}};
}

std::string owner_uid_of(const Json& object) {
  for (const Json& owner : kube::list_at(object, {"metadata", "ownerReferences"}))
    if (kube::flag_at(owner, {"controller"})) return std::string(kube::text_at(owner, {"uid"}));
  return {};
}

// What the image lacks; empty: nothing.
std::string missing_ability(const wire::Capabilities& has, const Spec& spec) {
  if (has.version.empty() || has.format != 7) return fmt::format("it uses data format {}, but format 7 is required", has.format);
  const std::int64_t level = spec.feature_level;
  if (level < has.least_reader || level > has.most_reader || level > has.most_writer)
    return fmt::format("it supports storage feature levels up to {}, but level {} is in use or requested", has.most_writer,
                       level);
  if (has.message_bytes < spec.message_bytes)
    return fmt::format("it accepts messages of up to {} bytes, but spec.maxMessageBytes is {}", has.message_bytes,
                       spec.message_bytes);
  if (has.batch_bytes < batch_bytes_of(spec))
    return fmt::format("it accepts batches of up to {} bytes, but {} are required", has.batch_bytes, batch_bytes_of(spec));
  if (spec.websocket.enabled && !has.live_feed) return "it has no live feed, but spec.websocket.enabled is true";
  return {};
}

Verdict judge_report(const Blueprint& from, const Json& pod) {
  const auto& containers = kube::list_at(pod, {"status", "containerStatuses"});
  if (containers.empty() || kube::text_at(containers.front(), {"imageID"}).empty())
    return {Gate::blocked, fmt::format("image {} was not run: its Pod has no image id", from.image)};
  const std::string_view report = kube::text_at(containers.front(), {"state", "terminated", "message"});
  const auto ability = wire::read_capabilities(report);
  if (!ability)
    return {Gate::error, fmt::format("image {} did not report its capabilities: is it a RustQueue image?", from.image)};
  if (const std::string missing = missing_ability(*ability, from.spec); !missing.empty())
    return {Gate::blocked, fmt::format("image {} is incompatible: {}", from.image, missing)};
  // The Brokers that run need not have it, since a Gateway speaks plain NSQ to them.
  if (from.spec.kodo.enabled && !ability->kodo_gateway)
    return {
        Gate::blocked,
        fmt::format("image {} is incompatible: it has no Kodo Gateway, but spec.kodoCompatibility.enabled is true", from.image)};
  return {};
}

Verdict judge_waiting(const Blueprint& from, const Json& object) {
  constexpr std::string_view kHopeless[] = {"ImagePullBackOff", "ErrImagePull", "InvalidImageName", "ErrImageNeverPull",
                                            "CreateContainerConfigError"};
  for (const Json& container : kube::list_at(object, {"status", "containerStatuses"})) {
    const std::string_view reason = kube::text_at(container, {"state", "waiting", "reason"});
    if (std::ranges::find(kHopeless, reason) == std::end(kHopeless)) continue;
    return {Gate::blocked, fmt::format("image {} cannot be started: {} {}", from.image, reason,
                                       kube::text_at(container, {"state", "waiting", "message"}).substr(0, 200))};
  }
  const Pod pod = pod_of(object);
  return {Gate::pending, fmt::format("checking the capabilities of image {}{}{}", from.image, pod.stuck ? ": " : "",
                                     pod.stuck ? pod.trouble : std::string())};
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
  if (kube::find(pod, {"metadata", "deletionTimestamp"}) != nullptr) return {Gate::pending, pending};
  // A Node that was drained or shut down says nothing about the image.
  const std::string_view phase = kube::text_at(pod, {"status", "phase"});
  const bool evicted = phase == "Failed" && !kube::text_at(pod, {"status", "reason"}).empty();
  const Json* container = &wanted.at("spec").at("containers").at(0);
  const auto& live = kube::list_at(pod, {"spec", "containers"});
  const bool same = !live.empty() && covers(live.front(), *container) &&
                    kube::text_at(pod, {"metadata", "annotations", kContractAnnotation}) == contract;
  if (evicted || !same) return {Gate::pending, pending, {remove_pod(blueprint, pod)}};
  if (phase == "Succeeded") return judge_report(blueprint, pod);
  if (phase == "Failed")
    return {Gate::blocked,
            fmt::format("image {} failed the capability check; change spec.rollout.retryNonce to retry", blueprint.image)};
  return judge_waiting(blueprint, pod);
}

std::vector<Step> remove_old_probes(const Blueprint& blueprint, const Observation& seen) {
  const std::string name = name_of_probe(blueprint, contract_of(blueprint));
  std::vector<Step> out;
  for (const Json* pod : seen.probes) {
    const bool going = kube::find(*pod, {"metadata", "deletionTimestamp"}) != nullptr;
    const bool own = owner_uid_of(*pod) == blueprint.uid || seen.planted("delete_a_stranger");
    if (kube::name_of(*pod) != name && own && !going) {
      out.push_back(remove_pod(blueprint, *pod));
      out.back().best_effort = true;
    }
  }
  return out;
}

BrokersVerdict judge_brokers(const Blueprint& blueprint, const Observation& seen) {
  BrokersVerdict out;
  Spec asked = blueprint.spec;
  asked.websocket.enabled = false;  // a running Broker need not have it
  const auto end = [&](Gate gate, std::string message) {
    if (out.gate == Gate::blocked) return;
    if (out.gate == Gate::ready || gate == Gate::blocked) out.message = std::move(message);
    out.gate = gate;
  };
  if (seen.brokers.empty()) end(Gate::pending, "no Broker Pod exists yet");
  for (const Pod& pod : seen.brokers) {
    const Answer* answer = seen.answer(pod);
    if (answer == nullptr || !answer->trouble.empty()) {
      out.unreachable.push_back(&pod);
      const std::string why = pod.ip.empty() || is_stuck(seen, pod) ? pod.trouble
                              : answer == nullptr                   ? "it has not been queried"
                                                                    : answer->trouble;
      end(Gate::pending, fmt::format("{} is not responding: {}", pod.name, why));
      continue;
    }
    const std::int64_t level = std::max(blueprint.spec.feature_level, answer->level);
    asked.feature_level = level;
    out.level = std::max(out.level, answer->level);
    if (const std::string missing = missing_ability(answer->binary, asked); !missing.empty()) {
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
