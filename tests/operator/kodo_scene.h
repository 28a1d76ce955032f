// A Scene that also has discovery and Gateway Pods, with what the Deployment and StatefulSet controllers do to them.
#pragma once

#include <gtest/gtest.h>

#include <boost/json/serialize.hpp>

#include "tests/operator/scene.h"

namespace rq::op {

class KodoScene : public Scene {
 public:
  // What a test may break.
  std::int64_t gateways_ready = 3;
  std::map<std::string, std::int64_t> discoveries_ready{{"", 2}, {"direct", 2}, {"kodo", 2}};  // by mode label
  bool gateways_roll = true;

  // The values that the chart forces.
  void enable() {
    const Json forced = boost::json::parse(R"({"minBrokers":3,"maxBrokers":3,"storageFeatureLevel":2,"imagePullPolicy":"Never",
        "bootstrapRetentionSeconds":180,"maxMessageBytes":104857600,"connectionDeliveryInflightBytes":134217728,
        "brokerResources":{"cpuRequest":"1","memoryRequest":"2Gi"}})");
    for (const auto& [name, value] : forced.get_object()) set(from_json(name), value);
    kodo("enabled", true);
    kodo("decommissionConfirmed", false);
  }
  void disable(bool confirmed) {
    queue.at("spec") = plain_spec(Object{{"image", "rq:1"}, {"imagePullPolicy", "Never"}});
    kodo("decommissionConfirmed", confirmed);
  }
  void kodo(std::string_view member, Json value) {
    Json& profile = queue.at("spec").as_object()["kodoCompatibility"];
    (profile.is_object() ? profile.get_object() : profile.emplace_object())[to_json(member)] = std::move(value);
  }

  // One pass and what Kubernetes does after it, which takes 5 s. `log` collects the steps.
  Plan turn() {
    run_front();
    Plan plan = pass();
    log.insert(log.end(), done.begin(), done.end());
    run_pods();
    run_front();
    return plan;
  }
  void run_for(std::int64_t seconds) {
    for (std::int64_t i = 0; i < seconds / 5; ++i) turn();
  }
  template <class Condition>
  bool run_until(Condition condition) {
    for (int i = 0; i < 40 && !condition(); ++i) turn();
    return condition();
  }
  bool reaches(std::string_view wanted) {
    turn();
    return run_until([&] { return phase() == wanted; });
  }
  void skip(std::int64_t seconds) { wall.ns += seconds * kSecond; }

  // ---- the stages of a migration, each from the one before
  void install() {
    ASSERT_TRUE(reaches("Ready")) << message();
    run_for(40);
  }
  void advertise() {
    enable();
    ASSERT_TRUE(run_until([&] { return advertised(); })) << message();
  }
  void open_gates() {
    kodo("producerRestartNonce", "restarted");
    skip(630);
  }
  void migrate() {
    install();
    advertise();
    open_gates();
    ASSERT_TRUE(reaches("Ready")) << message();
    log.clear();
  }

  bool advertised() const { return condition("KodoGatewaysAdvertised") == "True Advertised"; }
  std::string baseline() const {
    const Json* value = kube::find(queue, {"status", "kodoProducerRestartBaselineNonce"});
    return value == nullptr ? "none" : boost::json::serialize(*value);
  }
  std::string mode() {
    return std::string(
        kube::text_at(object(kDeployments, "q-discovery"), {"spec", "template", "metadata", "labels", kModeLabel}));
  }
  std::string route() { return std::string(kube::text_at(object(kServices, "q-discovery"), {"spec", "selector", kModeLabel})); }
  std::int64_t gateway_replicas() {  // -1: there is no StatefulSet
    if (!has(kStatefulSets, "q-kodo-gateway")) return -1;
    return kube::number_at(object(kStatefulSets, "q-kodo-gateway"), {"spec", "replicas"}).value();
  }
  std::ptrdiff_t logged(std::string_view prefix) const {
    return std::ranges::count_if(log, [&](const std::string& step) { return step.starts_with(prefix); });
  }
  std::ptrdiff_t disruptions() const {
    return logged("drain") + logged("delete pods/q-0") + logged("delete pods/q-1") + logged("delete pods/q-2");
  }

  // Pods of the newest template start at once. Those of the other mode stay until the new ones have been Ready for
  // minReadySeconds.
  void run_front() {
    gateways.clear();
    if (has(kStatefulSets, "q-kodo-gateway")) {
      Json& set = object(kStatefulSets, "q-kodo-gateway");
      const std::string revision(kube::text_at(set, {"spec", "template", "metadata", "annotations", kRevisionAnnotation}));
      if (gateways_roll) gateway_revision_ = revision;
      set.as_object()["status"] = Object{{"updateRevision", to_json(gateway_revision_)}};
      for (std::int64_t i = 0; i < gateway_replicas(); ++i)
        gateways.push_back(pod_with("controller-revision-hash", gateway_revision_, gateway_revision_, i < gateways_ready));
    }
    discoveries.clear();
    if (!has(kDeployments, "q-discovery")) return started_.clear();
    Json& deployment = object(kDeployments, "q-discovery");
    const std::string newest = mode();
    if (!started_.contains(newest) || discoveries_ready[newest] < 2) started_[newest] = wall.ns;
    const bool available = wall.ns - started_[newest] >= *kube::number_at(deployment, {"spec", "minReadySeconds"}) * kSecond;
    if (available) std::erase_if(started_, [&](const auto& set) { return set.first != newest; });
    for (const auto& [label, since] : started_)
      for (std::int64_t i = 0; i < 2; ++i) discoveries.push_back(pod_with(kModeLabel, label, "", i < discoveries_ready[label]));
    const auto pods = static_cast<std::int64_t>(discoveries.size());
    deployment.as_object()["status"] = Object{{"replicas", pods},
                                              {"updatedReplicas", 2},
                                              {"readyReplicas", pods},
                                              {"availableReplicas", available || pods > 2 ? 2 : 0}};
  }
  void forget_discovery_pods() { started_.clear(); }

  std::vector<std::string> log;

 private:
  static Json pod_with(std::string_view label, std::string_view value, std::string_view revision, bool ready) {
    Object labels, annotations;
    labels[to_json(label)] = to_json(value);
    annotations[to_json(kRevisionAnnotation)] = to_json(revision);
    Array conditions;
    conditions.push_back(Object{{"type", "Ready"}, {"status", ready ? "True" : "False"}, {"reason", "ContainersNotReady"}});
    return Object{{"metadata", Object{{"name", "pod"}, {"labels", std::move(labels)}, {"annotations", std::move(annotations)}}},
                  {"status", Object{{"conditions", std::move(conditions)}}}};
  }

  std::string gateway_revision_;
  std::map<std::string, std::int64_t> started_;  // the ReplicaSets that have Pods, by mode label
};

}  // namespace rq::op
