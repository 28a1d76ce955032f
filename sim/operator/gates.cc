#include "sim/operator/gates.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>

#include "core/base/text.h"
#include "core/operator/objects/blueprint.h"
#include "core/operator/objects/names.h"
#include "sim/kube/quantity.h"
#include "sim/operator/pod_facts.h"

namespace rq::sim::ops {

namespace {

using kube::Json;

std::string purpose_of(std::string_view image, const Json& queue) {
  return fmt::format("{} {} {}", image, kube::text_at(queue, {"spec", "rollout", "retryNonce"}),
                     kube::number_at(queue, {"spec", "maxMessageBytes"}).value_or(0));
}

}  // namespace

std::string exceptions_of(const Json& budget) {
  return fmt::format("{} {}", op::excluded_from(budget),
                     kube::text_at(budget, {"metadata", "annotations", "rustqueue.io/held-for"}));
}

void Gates::on_change(const Change& change) {
  if (change.place.kind->name != "Pod" || change.after == nullptr) return;
  const Json& pod = *change.after;
  if (kube::list_at(pod, {"metadata", "ownerReferences"}).empty()) return;
  for (const Json& container : kube::list_at(pod, {"status", "containerStatuses"})) {
    if (kube::number_at(container, {"state", "terminated", "exitCode"}) != 0) continue;
    boost::system::error_code bad;
    const Json report = boost::json::parse(std::string(kube::text_at(container, {"state", "terminated", "message"})), bad);
    if (kube::number_at(report, {"data_format"}) == 7)
      passed_[change.place.name] = kube::number_at(report, {"maximum_writer_feature_level"}).value_or(0);
  }
}

void Gates::begin(SeenPass& pass) {
  for (const std::string& pod : site_.broker_pods())
    if (const ProgramProcess* process = site_.k8s().process(pod); process != nullptr && !process->running())
      pass.down.emplace(kube::version_of(*site_.k8s().find("Pod", pod)), process->boots);
}

std::pair<std::string, std::uint64_t> Gates::life_of(const Deed& deed) const {
  return {std::string(deed.agent), site_.operator_named(deed.agent).boots};
}

// Against the budget as the operator's watch showed it at some time of the pass.
bool Gates::changes_exclusion(const Deed& deed) {
  const std::string wanted = exceptions_of(deed.body);
  return deed.method == "PATCH" &&
         std::ranges::any_of(deed.pass.exclusions, [&](const std::string& seen) { return seen != wanted; });
}

bool Gates::is_for_brokers(const Deed& deed) {
  // The topics file alone restarts nobody, and must get through while a Broker is down.
  if (deed.kind() == "ConfigMap") return !deed.pass.misses_config && kube::find(deed.body, {"data", "rustqueue.toml"}) != nullptr;
  if (deed.kind() == "PodDisruptionBudget") return deed.name() == op::brokers_name(kQueueName) && !changes_exclusion(deed);
  return (deed.kind() == "StatefulSet" && deed.name() == kQueueName) || deed.name() == op::broker_policy_name(kQueueName);
}

std::string Gates::defect_of(const Deed& deed, const Json& queue) {
  if (deed.kind() == "Pod" && deed.method == "POST") probes_[purpose_of(image_in(deed.body), queue)].emplace(deed.name());
  if (deed.name() == op::claim_name(kQueueName, 0)) growers_.insert(life_of(deed));
  const std::string_view phase = kube::text_at(deed.body, {"status", "phase"});
  // With Upgradeable, the phase Preflight only says that a Broker's disk is full or hangs, which must not block a repair.
  const bool waits = (phase == "Rolling" || phase == "Preflight") && !has_condition(deed.body, "Upgradeable");
  if (!deed.pass.broker_change.empty() && (waits || phase == "PreflightBlocked" || phase.starts_with("Storage")))
    return fmt::format("JP4: {} in a pass that ends as {}", deed.pass.broker_change, phase);
  if (!is_for_brokers(deed)) return {};
  if (std::string defect = defect_of_image(deed, queue); !defect.empty()) return defect;
  if (kube::find(deed.body, {"spec", "replicas"}) != nullptr && kube::find(deed.body, {"spec", "template"}) == nullptr) return {};
  deed.pass.broker_change = deed.text();
  if (std::string defect = defect_of_brokers(deed); !defect.empty()) return defect;
  return defect_of_volume(deed, queue);
}

std::string Gates::defect_of_image(const Deed& deed, const Json& queue) const {
  std::string_view image = kube::text_at(queue, {"spec", "rollout", "rollbackToImage"});
  if (image.empty()) image = kube::text_at(queue, {"spec", "image"});
  if (const Json* pod = kube::find(deed.body, {"spec", "template"})) image = image_in(*pod);
  const auto level = static_cast<std::int64_t>(
      parse_decimal(kube::text_at(deed.body, {"metadata", "annotations", op::kLevelAnnotation})).value_or(1));
  const auto will_do = [&](const std::string& probe) { return passed_.contains(probe) && passed_.at(probe) >= level; };
  const auto made = probes_.find(purpose_of(image, queue));
  if (made != probes_.end() && std::ranges::any_of(made->second, will_do)) return {};
  return fmt::format("JP1: {}, and image {} has passed no probe", deed.text(), image);
}

// A template is written from a list of Pods that the pass has asked for, so it knows each that has not changed since.
std::string Gates::defect_of_brokers(const Deed& deed) const {
  const Json* wanted = kube::find(deed.body, {"spec", "template"});
  if (wanted == nullptr) return {};
  for (const std::string& name : site_.broker_pods()) {
    const Object pod = site_.k8s().find("Pod", name);
    const ProgramProcess* process = site_.k8s().process(name);
    const auto down = deed.pass.down.find(std::string(kube::version_of(*pod)));
    if (down == deed.pass.down.end() || process == nullptr || process->boots != down->second) continue;
    if (!fails_to_start(*pod) || revision_in(*pod) == revision_in(*wanted))
      return fmt::format("JP2: {} while {} is down", deed.text(), name);
  }
  return {};
}

// The first Broker's claim is never an orphan. A watch that is behind shows it smaller than it is, never larger.
std::string Gates::defect_of_volume(const Deed& deed, const Json& queue) const {
  if (!growers_.contains(life_of(deed))) return {};
  const Object claim = site_.k8s().find("PersistentVolumeClaim", op::claim_name(kQueueName, 0));
  const std::string_view has = kube::text_at(*claim, {"status", "capacity", "storage"}),
                         wanted = kube::text_at(queue, {"spec", "storageSize"});
  if (sim::bytes_of(has) >= sim::bytes_of(wanted)) return {};
  return fmt::format("JP3: {} while a volume has {} of {}", deed.text(), has, wanted);
}

}  // namespace rq::sim::ops
