// The operator looks ahead before it takes a step:
//
//  JF1 It deletes no serving Broker whose local volume is on a Node without the label.
//  JF2 It adds no Broker without a volume while another one with a volume has yet to get its Node. So if two local volumes end up
//     on one Node, which healing counts, a Pod was removed while another Broker was already waiting for a Node.
//  JF3 It deletes a Broker no sooner than 5 s after its drain began.
//  JF4 It does not end a maintenance that has begun and is still requested.
//  JF5 An operation fails only after its own timeout. The runbook gives a new retryNonce only while a Broker is outdated.
#include <fmt/format.h>

#include <algorithm>

#include "core/operator/operator.h"
#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"

namespace rq::sim::ops {
namespace {

class Foresight final : public Part {
 public:
  using Part::Part;

  void begin() override {
    site_.on_change.emplace_back([this](const Change& change) {
      const std::string_view kind = change.place.kind->name;
      if (kind == "Node") nodes_changed_ = site_.world().now();
      if (kind == "PersistentVolumeClaim" || (kind == "Pod" && change.place.name.starts_with("q-")))
        changed_[change.place.name] = site_.world().now();
    });
  }

  std::string defect_of_call(const Tap::Request& call, const SeenPass& pass, const kube::Json& queue) override {
    if (call.target == "/v1/capabilities") note_watches(pass, queue);
    const std::string name = site_.broker_at(call.host);
    if (call.target != "/v1/drain" || call.method != "POST" || name.empty()) return {};
    if (call.body.find(R"("enabled":true)") != call.body.npos) {
      if (site_.broker(name) != nullptr && !site_.broker(name)->draining()) drain_asked_[name] = site_.world().now();
      return {};
    }
    const auto operation = [&](std::string_view member) { return kube::text_at(queue, {"status", "currentOperation", member}); };
    const bool holds = kube::flag_at(queue, {"spec", "maintenance", "enabled"}) &&
                       kube::text_at(queue, {"spec", "maintenance", "broker"}) == name && operation("kind") == "Maintenance" &&
                       operation("target") == name && operation("phase") != "Blocked";
    const bool gated = site_.k8s().find("StatefulSet", "q-kodo-gateway") != nullptr;
    return holds && !gated ? fmt::format("JF4: it returns {} to service during its maintenance", name) : "";
  }

  std::string defect_of(const Deed& deed, const kube::Json& queue) override {
    if (deed.kind() == "Pod" && deed.method == "DELETE") return defect_of_deletion(deed);
    if (deed.kind() == "StatefulSet" && deed.name() == kQueueName) return defect_of_growth(deed);
    return deed.kind() == "RustQueue" ? defect_of_failure(deed, queue) : "";
  }

 private:
  // Nodes are known from a watch, which may be behind. A pass asks the Brokers before it plans.
  void note_watches(const SeenPass& pass, const kube::Json& queue) {
    const std::string leader = site_.holder();
    if (watch_current_.contains(pass.began) || !site_.operators().contains(leader) || !site_.operator_named(leader).running())
      return;
    const op::Observation seen = dynamic_cast<op::Operator&>(site_.operator_named(leader).program()).cache().look_at(queue);
    const auto nodes = site_.k8s().store().all(kind_named("Node"));
    watch_current_[pass.began] = std::ranges::all_of(nodes, [&](const Object& node) {
      const auto known = seen.nodes->find(std::string(kube::name_of(*node)));
      return known != seen.nodes->end() && kube::version_of(known->second) == kube::version_of(*node);
    });
  }

  bool knows_nodes(const SeenPass& pass) { return watch_current_[pass.began] && nodes_changed_ < pass.began; }
  bool is_known(const SeenPass& pass, const std::string& object) { return changed_[object] < pass.began; }

  std::string defect_of_deletion(const Deed& deed) {
    const std::string name(deed.name());
    const Object pod = site_.k8s().find("Pod", name);
    const broker::Broker* broker = site_.broker(name);
    if (broker == nullptr || !broker->draining() || is_going(*pod) || fails_to_start(*pod)) return {};
    if (site_.world().now() - drain_asked_[name] < 5 * kSecond) return "JF3: " + deed.text() + " within 5 s of its drain";
    const bool strands = site_.plan().network == 0 && !site_.eligible(std::string(node_of(*pod))) && knows_nodes(deed.pass);
    return strands ? "JF1: " + deed.text() + ", which cannot come back to its volume" : "";
  }

  std::string defect_of_growth(const Deed& deed) {
    const std::int64_t had = site_.replicas(), wanted = kube::number_at(deed.body, {"spec", "replicas"}).value_or(0);
    const Object set = site_.k8s().find("StatefulSet", kQueueName);
    if (wanted <= had || set == nullptr || !knows_nodes(deed.pass)) return {};
    if (site_.k8s().find("PersistentVolumeClaim", fmt::format("data-q-{}", wanted - 1)) != nullptr) return {};
    for (std::int64_t ordinal = 0; ordinal < wanted; ++ordinal) {
      const std::string name = fmt::format("q-{}", ordinal);
      const Object claim = site_.k8s().find("PersistentVolumeClaim", "data-" + name), pod = site_.k8s().find("Pod", name);
      if (site_.k8s().disk("data-" + name) == nullptr || (pod != nullptr && !node_of(*pod).empty())) continue;
      const Object home = site_.k8s().find("Node", kube::text_at(*claim, {"metadata", "annotations", kSelectedNode}));
      if (home != nullptr && has_condition(*home, "Ready") && is_known(deed.pass, name) && is_known(deed.pass, "data-" + name))
        return fmt::format("JF2: it adds q-{} before {} has the Node of its volume", wanted - 1, name);
    }
    return {};
  }

  // An operator measures the time by its own clock from a start that another one may have written.
  std::string defect_of_failure(const Deed& deed, const kube::Json& queue) {
    const auto said = [&](std::string_view member) { return kube::text_at(deed.body, {"status", "currentOperation", member}); };
    const Instant began = began_.emplace(fmt::format("{} {}", said("id"), said("startedAt")), deed.pass.began).first->second;
    if (said("phase") != "Failed" || kube::text_at(queue, {"status", "currentOperation", "phase"}) == "Failed") return {};
    const std::int64_t least_s = kube::number_at(queue, {"spec", "rollout", "timeoutSeconds"}).value() - site_.plan().skew_s - 1;
    return site_.world().now() - began < least_s * kSecond ? "JF5: an operation fails before its timeout" : "";
  }

  Instant nodes_changed_{};
  std::map<Instant, bool> watch_current_;   // of Nodes, for each pass by its beginning
  std::map<std::string, Instant> changed_;  // Pods and PVCs, by name
  std::map<std::string, Instant> drain_asked_;
  std::map<std::string, Instant> began_;  // operations, by their id and the start that their status gives
};

}  // namespace

std::unique_ptr<Part> foresight(Site& site, Traffic& traffic) { return std::make_unique<Foresight>(site, traffic); }

}  // namespace rq::sim::ops
