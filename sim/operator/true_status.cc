// Holds the status against the simulated world. None of these may be false for kBehindNs while the control plane is untroubled:
//
//  Y1 Ready: every Broker runs, takes publishes, and has a ready Pod. If only a scale-down remains, the other Brokers run.
//  Y2 Closed: after the rollout of requireCredentials every Broker requires TLS, unless Stalled says that it is open. External
//     access that is turned off has no Service.
//  Y3 Upgraded: after a rollout every Broker has the image and the revision, unless the message says that it keeps its own.
//  Y4 Reachable: with ExternalAccessReady, the lookup and every Broker have a load balancer. A refused one is no ReconcileError.
//  Y5 Emptied: a volume with that mark has no Broker and no unfinished message. The message names a retained one without it.
#include <fmt/format.h>

#include <algorithm>

#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"

namespace rq::sim::ops {
namespace {

class TrueStatus final : public Part {
 public:
  using Part::Part;

  void begin() override {
    const std::string untruth =
        site_.is_observed() && !site_.was_troubled(troubled::kControl, 20 * kSecond) ? first_untruth() : "";
    if (std::exchange(untruth_, untruth) != untruth) since_ = site_.world().now();
    if (!untruth.empty() && site_.world().now() - since_ >= kBehindNs) site_.fail(untruth);
    site_.world().at(2 * kSecond, [this] { begin(); });
  }

 private:
  static constexpr std::int64_t kBehindNs = 30 * kSecond;

  static std::string_view reason_of(const kube::Json& queue, std::string_view type) {
    for (const kube::Json& condition : kube::list_at(queue, {"status", "conditions"}))
      if (kube::text_at(condition, {"type"}) == type) return kube::text_at(condition, {"reason"});
    return {};
  }
  static bool says(const kube::Json& queue, std::string_view words) {
    return kube::text_at(queue, {"status", "message"}).find(words) != std::string_view::npos;
  }

  std::string first_untruth() {
    const Object queue = site_.queue();
    for (const auto rule : {&TrueStatus::of_brokers, &TrueStatus::of_access, &TrueStatus::of_volumes})
      if (std::string untruth = (this->*rule)(*queue); !untruth.empty()) return untruth;
    return {};
  }

  std::string of_brokers(const kube::Json& queue) {
    const bool ready = has_condition(queue, "Ready");
    if (!ready && reason_of(queue, "ScalingDown") != "OnlyOperation") return {};
    for (std::int64_t i = 0; i < std::max(site_.replicas(), site_.wanted()); ++i) {
      const std::string name = fmt::format("q-{}", i);
      const broker::Broker* broker = site_.broker(name);
      if (ready && (broker == nullptr || broker->draining() || !site_.k8s().ready(name)))
        return "Y1: it is Ready without " + name;
      if (broker == nullptr && i < site_.replicas() - 1) return "Y1: the rollout is complete without " + name;
      if (broker == nullptr) continue;
      const bool open = kube::flag_at(queue, {"spec", "requireCredentials"}) && !broker->config().security.tls.required;
      if (open && reason_of(queue, "Stalled") != "BrokerOpen")
        return fmt::format("Y2: the rollout is complete, and {} is open", name);
      const Object pod = site_.k8s().find("Pod", name);
      // After a reinstall, a Broker rightly keeps the configuration from before the queue adopted its level.
      const Object set = site_.k8s().find("StatefulSet", kQueueName);
      const bool outdated = site_.plan().reinstall == 0 ? site_.is_outdated(*pod)
                                                        : revision_in(*pod) != revision_in(set->at("spec").at("template"));
      if ((image_in(*pod) != site_.target_image() || outdated) && !says(queue, name + " keeps its old revision"))
        return fmt::format("Y3: the rollout is complete, and {} is outdated", name);
    }
    return {};
  }

  std::string of_access(const kube::Json& queue) {
    if (site_.plan().external == 0) return {};
    if (kube::text_at(queue, {"status", "phase"}) == "ReconcileError" && says(queue, "exceeded quota"))
      return "Y4: a quota stops the operator";
    for (std::int64_t i = -1; i < site_.replicas(); ++i) {
      const std::string name = i < 0 ? "q-ext-lookup" : fmt::format("q-ext-{}", i);
      const Object service = site_.k8s().find("Service", name);
      if (service != nullptr && !kube::flag_at(queue, {"spec", "externalAccess", "enabled"}))
        return "Y2: external access is off, but not " + name;
      if (has_condition(queue, "ExternalAccessReady") &&
          (service == nullptr || kube::list_at(*service, {"status", "loadBalancer", "ingress"}).empty()))
        return "Y4: it is ExternalAccessReady without a load balancer for " + name;
    }
    return {};
  }

  std::string of_volumes(const kube::Json& queue) {
    for (const Object& claim : site_.k8s().store().all(kind_named("PersistentVolumeClaim"))) {
      const std::string name(kube::name_of(*claim)), pod = name.substr(std::string_view("data-").size());
      const bool marked = kube::find(*claim, {"metadata", "annotations", "rustqueue.io/emptied"}) != nullptr;
      const bool used = std::stoll(pod.substr(2)) < site_.replicas();
      if (marked && (used || !site_.ledger().stranded(pod).empty()))
        return fmt::format("Y5: {} is wrongly marked as emptied", name);
      if (!marked && !used && site_.k8s().disk(name) != nullptr && has_condition(queue, "Ready") && !says(queue, name))
        return "Y5: the status does not name the retained " + name;
    }
    return {};
  }

  std::string untruth_;
  Instant since_{};
};

}  // namespace

std::unique_ptr<Part> true_status(Site& site, Traffic& traffic) { return std::make_unique<TrueStatus>(site, traffic); }

}  // namespace rq::sim::ops
