#include "sim/operator/runbook.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/api/scale_down.h"
#include "sim/operator/events.h"
#include "sim/operator/pod_facts.h"
#include "sim/operator/volume_moves.h"

namespace rq::sim::ops {
namespace {

bool is_good_image(std::string_view image) { return image == "rq:1" || image == "rq:2" || image == "rq:3"; }

void end_faults(Site& site) {
  Kubernetes& k8s = site.k8s();
  site.world().heal();
  k8s.server().start();
  k8s.server().faults = {};
  for (const auto& [name, one] : site.operators()) one->boot();
  for (std::size_t i = 0; i < site.nodes().size(); ++i) {
    const std::string& node = site.nodes()[i];
    if (k8s.lost(node) && node != site.lost_node) k8s.return_node(node);
    if (SimDisk* volume = k8s.disk(fmt::format("data-q-{}", i))) volume->claims_full = false;
  }
  site.disturb(5 * kSecond);
}

}  // namespace

void reset(Site& site) {
  end_faults(site);
  for (const std::string& node : site.nodes()) site.label_node(node, true);
  site.patch(
      fmt::format(R"({{"image":"rq:2","maintenance":null,"registrySecretName":null,"maxBrokers":null,"rollout":{{"paused":false,
      "rollbackToImage":null,"requireCanaryApproval":false,"allowLoneBrokerRestart":true,"retryNonce":"{}"}}}})",
                  site.next_nonce()));
  if (site.plan().fixed != 0) site.limit_brokers(site.plan().nodes);
  ask_for_size(site);
  if (site.plan().network == 0) site.count("manual: move a volume", part_volumes(site.k8s()));
}

void Runbook::act(const char* name, std::string_view spec) {
  if (site_.patch(spec)) site_.count(fmt::format("manual: {}", name));
}

void Runbook::begin() {
  end_faults(site_);
  act("end the maintenance", R"({"maintenance":null})");
  if (!is_good_image(kube::text_at(*site_.queue(), {"spec", "image"}))) act("revert the image", R"({"image":"rq:2"})");
  if (site_.secret_name() != "good") act("revert the Secret", R"({"registrySecretName":null})");
  if (ask_for_size(site_)) site_.count("manual: revert the size");
}

// A Broker with a local volume can run only on the Node of that volume.
void Runbook::mend_nodes() {
  const bool local = site_.plan().network == 0;
  site_.count("manual: move a volume", local ? part_volumes(site_.k8s()) : 0);
  // The status names the Node to label, or the retained PVC whose Node is meant.
  const std::string message(kube::text_at(*site_.queue(), {"status", "message"}));
  for (const Object& claim : site_.k8s().store().all(kind_named("PersistentVolumeClaim"))) {
    const std::string node(kube::text_at(*claim, {"metadata", "annotations", kSelectedNode}));
    const bool named = message.find(fmt::format("kubectl label node {} ", node)) != message.npos ||
                       message.find(fmt::format("retained PVC {}:", kube::name_of(*claim))) != message.npos;
    if (local && named && site_.label_node(node, true)) site_.count("manual: label a Node");
  }
  for (const Object& pod : site_.pods("broker")) {
    const Object claim = site_.k8s().find("PersistentVolumeClaim", fmt::format("data-{}", kube::name_of(*pod)));
    if (!node_of(*pod).empty() || claim == nullptr || kube::find(*pod, {"status", "conditions"}) == nullptr) continue;
    std::string node(local ? kube::text_at(*claim, {"metadata", "annotations", kSelectedNode}) : "");
    for (const std::string& spare : site_.nodes())
      if (node.empty() && !site_.eligible(spare)) node = spare;
    if (!node.empty() && site_.label_node(node, true)) site_.count("manual: label a Node");
  }
}

// A scale-down that began before a hung disk was noticed waits for that disk, and keeps its Broker drained meanwhile.
void Runbook::call_off_scale_down() {
  if (site_.wanted() >= site_.replicas()) return;
  for (const std::string& node : site_.nodes()) site_.label_node(node, true);
  site_.limit_brokers(site_.replicas());
  site_.count("manual: call a scale-down off");
}

void Runbook::follow() {
  mend_nodes();
  const Object queue = site_.queue();
  if (kube::number_at(*queue, {"status", "observedGeneration"}) != kube::number_at(*queue, {"metadata", "generation"})) return;
  const std::string_view phase = kube::text_at(*queue, {"status", "phase"});
  const std::string_view message = kube::text_at(*queue, {"status", "message"});
  if (message.find("allowLoneBrokerRestart") != message.npos || message.starts_with("rolling replacement needs at least two"))
    act("allow a lone restart", R"({"rollout":{"allowLoneBrokerRestart":true}})");
  if (const Object hung = site_.k8s().find("Pod", site_.hung_pod);
      hung != nullptr && !is_going(*hung) && message.starts_with("the rollout of discovery is stuck: " + site_.hung_pod)) {
    site_.k8s().store().remove({&kind_named("Pod"), "default", site_.hung_pod}, {}, site_.as_user());
    site_.count("manual: delete a stuck Pod");
  }
  if (phase == "RolloutPaused") act("resume the rollout", R"({"rollout":{"paused":false}})");
  if (phase == "RolloutAwaitingApproval")
    act("approve the canary", fmt::format(R"({{"rollout":{{"approvedRevision":"{}"}}}})",
                                          kube::text_at(*queue, {"status", "currentOperation", "revision"})));
  // Each retry starts a new probe of the image, which needs time to finish before the next one.
  const bool may_retry = retries_ == 0 || site_.world().now().ns / kSecond % 30 == 0;
  if (phase == "RolloutFailed" && may_retry && site_.lost_broker.empty() &&
      std::ranges::any_of(site_.pods("broker"), [this](const Object& pod) { return site_.is_outdated(*pod); })) {
    act("retry the rollout", fmt::format(R"({{"rollout":{{"retryNonce":"{}"}}}})", site_.next_nonce()));
    if (++retries_ == 2) act("raise the timeout", R"({"rollout":{"timeoutSeconds":1200}})");
  }
  // The Broker that a scale-down has to empty was evicted, and the pool has deleted its Node.
  if (message.find("it needs a labelled Node") != message.npos && std::ssize(site_.nodes()) < site_.replicas()) {
    site_.add_node(fmt::format("added-{}", site_.next_nonce()));
    site_.count("manual: add a Node");
  }
  for (const std::string& node : site_.nodes())
    if (message.find(fmt::format("its Node {} lacks the label", node)) != message.npos && site_.label_node(node, true))
      site_.count("manual: label a Node");
  if (!site_.lost_broker.empty() && !api::leaving_broker_of(*queue).empty()) call_off_scale_down();
  if (phase != "InsufficientNodes") return;
  const auto labelled = std::ranges::count_if(site_.nodes(), [&](const std::string& node) { return site_.eligible(node); });
  const auto spare = std::ranges::find_if(site_.nodes(), [&](const std::string& node) { return !site_.eligible(node); });
  if (labelled < kube::number_at(*queue, {"spec", "minBrokers"}) && spare != site_.nodes().end() &&
      site_.label_node(*spare, true))
    site_.count("manual: label a Node");
}

// With a Broker lost for good, nothing rolls out or scales down, and it is enough that the others serve.
std::string Runbook::unsettled_brokers() {
  const bool whole = site_.lost_broker.empty();
  for (std::int64_t i = 0; i < site_.replicas(); ++i) {
    const std::string name = fmt::format("q-{}", i);
    if (name == site_.lost_broker) continue;
    if (!site_.k8s().ready(name) || site_.broker(name) == nullptr || site_.broker(name)->draining())
      return name + " does not serve";
    if (whole && image_in(*site_.k8s().find("Pod", name)) != site_.target_image()) return name + " has another image";
  }
  if (!whole) return {};
  const Object queue = site_.queue();
  const std::int64_t labelled =
      std::ranges::count_if(site_.nodes(), [&](const std::string& node) { return site_.eligible(node); });
  const std::int64_t wanted = std::clamp(labelled, kube::number_at(*queue, {"spec", "minBrokers"}).value(),
                                         kube::number_at(*queue, {"spec", "maxBrokers"}).value());
  if (site_.replicas() != wanted || std::ssize(site_.pods("broker")) != wanted)
    return fmt::format("there are not {} Brokers", wanted);
  if (kube::number_at(*queue, {"status", "observedGeneration"}) != kube::number_at(*queue, {"metadata", "generation"}))
    return "the status is not current";
  return kube::text_at(*queue, {"status", "phase"}) == "Ready" ? "" : "the phase is not Ready";
}

std::string Runbook::unsettled_front() {
  for (const std::string_view component : {"discovery", "proxy"}) {
    const Object owner = site_.k8s().find(component == "proxy" ? "DaemonSet" : "Deployment", fmt::format("q-{}", component));
    if (owner == nullptr) return fmt::format("{} does not exist", component);
    const auto is_current = [&](const kube::Json& pod) {
      return image_in(pod) == site_.target_image() && revision_in(pod) == revision_in(owner->at("spec").at("template"));
    };
    // A Deployment keeps an old Pod for as long as a new one is not available.
    const Object hung = component == "discovery" ? site_.k8s().find("Pod", site_.hung_pod) : nullptr;
    const bool rolls_out = site_.lost_broker.empty() && (hung == nullptr || !is_current(*hung));
    bool serves = false;
    for (const Object& pod : site_.pods(component)) {
      if (!site_.lost_node.empty() && node_of(*pod) == site_.lost_node) {
        if (is_ready(*pod)) return "the lost Node is not noticed yet";
        continue;
      }
      if (is_going(*pod)) return fmt::format("{} is terminating", kube::name_of(*pod));
      if (rolls_out && !is_current(*pod)) return fmt::format("{} is outdated", kube::name_of(*pod));
      serves |= is_ready(*pod);
    }
    if (!serves) return fmt::format("no {} Pod is ready", component);
  }
  return {};
}

std::string Runbook::unsettled() {
  if (site_.world().now() < site_.disturbed_until) return "a fault has not ended";
  const std::string brokers = unsettled_brokers();
  return brokers.empty() ? unsettled_front() : brokers;
}

}  // namespace rq::sim::ops
