// Holds the status against the simulated world. None of these may be false for kBehindNs while an operator can report:
//
//  JY1 Ready: every Broker runs, takes publishes, and has a ready Pod. If only a scale-down remains, the other Brokers run.
//  JY2 Closed: after the rollout of client certificates every Broker requires TLS, unless Stalled says that it is open.
//     External access that is turned off has no Service.
//  JY3 Upgraded: after a rollout every Broker has the image and the revision, unless the message says that it keeps its own.
//  JY4 Reachable: with ExternalAccessReady, the lookup and every Broker have a load balancer. A refused one is no ReconcileError.
//  JY5 Emptied: a volume with that mark has no Broker and no unfinished message. The message names a retained one without it.
//  JY6 Degraded: it is true while a Broker that has served is down outside its turn, its start and its maintenance, while one
//     admits nobody, lacks its name for the proxy, or has a full or hung disk outside a drain and its start. Without such a
//     cause, only the phase makes it true.
//  JY7 UsersApplied: it is true exactly while every Broker runs with the file in the Secret.
//
// These two hold for every status that is written:
//
//  JY8 No Broker is called unavailable unless the record has a fault, or a container has exited. A planned restart is neither,
//      until its rollout has run out of time. JF5 judges that timeout.
//  JY9 A silent Broker opens no rollout, unless something has changed.
#include <fmt/format.h>

#include <algorithm>

#include "core/base/base64.h"
#include "core/base/crc32c.h"
#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"

namespace rq::sim::ops {
namespace {

class TrueStatus final : public Part {
 public:
  using Part::Part;

  void begin() override {
    site_.on_change.emplace_back([this](const Change& change) { note(change); });
    look();
  }

  std::string defect_of(const Deed& deed, const kube::Json& queue) override {
    if (deed.kind() != "RustQueue") return {};
    const std::int64_t lately_ns = site_.world().now() - deed.pass.began + kBehindNs;
    const auto phase_in = [](const kube::Json& object) { return kube::text_at(object, {"status", "currentOperation", "phase"}); };
    const bool overdue = phase_in(queue) == "Failed" && std::ranges::any_of(added_, [&](const auto& each) {
                           return site_.was_troubled(troubled::turn(each.first), lately_ns);
                         });
    if (reason_of(deed.body, "Degraded") == "BrokerUnavailable" && !overdue && !has_had_fault(lately_ns) &&
        std::ranges::none_of(deed.pass.brokers, has_exited) && std::ranges::none_of(site_.pods("broker"), has_exited))
      // The record is up to a look behind.
      site_.world().at(kSecond, [this] {
        if (!has_had_fault(kSecond)) site_.fail("JY8: it calls a Broker unavailable without a fault");
      });
    const bool opens = phase_in(queue) == "Completed" && phase_in(deed.body) == "Preflight";
    const bool changed = site_.world().now() - changed_ < lately_ns || !has_condition(queue, "Ready");
    return opens && !changed && !site_.was_troubled(troubled::kControl, lately_ns) ? "JY9: it opens a rollout without a change"
                                                                                   : "";
  }

 private:
  static constexpr std::int64_t kBehindNs = 30 * kSecond;
  static constexpr std::int64_t kRetryNs = 10 * kSecond;   // of a pass that has failed
  static constexpr std::int64_t kStartNs = 120 * kSecond;  // of a Broker that is added

  void look() {
    const bool can_report = site_.is_observed() && !site_.was_troubled(troubled::kReports, kRetryNs);
    const bool judges = can_report && !site_.was_troubled(troubled::kRequest, kRetryNs);
    if (!site_.calm) site_.count("seconds of faults", 2);
    if (!site_.calm && judges) site_.count("seconds of faults with the rules of the status", 2);
    const std::string untruth = can_report ? first_untruth() : "";
    // A lost request only stops the clock, so losses that recur cannot excuse an untruth for ever.
    untrue_ns_ = std::exchange(untruth_, untruth) != untruth ? 0 : untrue_ns_ + (judges ? 2 * kSecond : 0);
    if (!untruth.empty() && untrue_ns_ >= kBehindNs) site_.fail(untruth);
    site_.world().at(2 * kSecond, [this] { look(); });
  }

  void note(const Change& change) {
    const std::string_view kind = change.place.kind->name;
    const Instant now = site_.world().now();
    if (change.after == nullptr) return;
    if (kind == "Pod" && change.before == nullptr) created_[change.place.name] = now;
    if (kind == "Pod" && is_ready(*change.after) && label_of(*change.after, "app.kubernetes.io/component") == "broker")
      served_on_[change.place.name] = claim_of(change.place.name);
    const bool edited =
        kind == "RustQueue" && (change.before == nullptr || change.before->at("spec") != change.after->at("spec"));
    if (kind == "RustQueue" && !edited) trace_status(*change.after);
    if (edited || kind == "Secret" || kind == "ConfigMap") changed_ = now;
    if (kind != "StatefulSet" || change.place.name != kQueueName) return;
    const auto count = [](const Object& set) { return set == nullptr ? 0 : kube::number_at(*set, {"spec", "replicas"}).value(); };
    for (std::int64_t i = count(change.before); i < count(change.after); ++i) added_[fmt::format("q-{}", i)] = now;
  }

  void trace_status(const kube::Json& queue) {
    const auto operation = [&](std::string_view member) { return kube::text_at(queue, {"status", "currentOperation", member}); };
    site_.world().note(fmt::format("status: {}: {} ({} {} {})", kube::text_at(queue, {"status", "phase"}),
                                   kube::text_at(queue, {"status", "message"}), operation("kind"), operation("phase"),
                                   operation("currentBroker")));
  }

  std::string claim_of(const std::string& pod) {
    const Object claim = site_.k8s().find("PersistentVolumeClaim", "data-" + pod);
    return claim == nullptr ? "none" : std::string(kube::uid_of(*claim));
  }

  // As with a users file that is invalid, and through the back-off after its correction.
  static bool has_exited(const Object& pod) {
    return !is_ready(*pod) &&
           std::ranges::any_of(kube::list_at(*pod, {"status", "containerStatuses"}), [](const kube::Json& one) {
             return kube::find(one, {"lastState", "terminated"}) != nullptr;
           });
  }

  // A fault of the control plane can lose the record of a restart, and a wrong clock its time.
  bool has_had_fault(std::int64_t within_ns) {
    bool found = site_.plan().skew_s > 0 || site_.was_troubled(troubled::kControl, within_ns);
    for (const auto& [pod, time] : added_) found |= site_.was_troubled(pod, within_ns);
    return found;
  }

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
    for (const auto rule : {&TrueStatus::of_brokers, &TrueStatus::of_access, &TrueStatus::of_volumes, &TrueStatus::of_degradation,
                            &TrueStatus::of_users})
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
        return "JY1: it is Ready without " + name;
      if (broker == nullptr && i < site_.replicas() - 1) return "JY1: the rollout is complete without " + name;
      if (broker == nullptr) continue;
      const bool open = kube::text_at(queue, {"spec", "clientTls", "clientAuth"}) == "require-verify" &&
                        !broker->config().security.tls.required;
      if (open && reason_of(queue, "Stalled") != "BrokerOpen")
        return fmt::format("JY2: the rollout is complete, and {} is open", name);
      const Object pod = site_.k8s().find("Pod", name);
      if ((image_in(*pod) != site_.target_image() || site_.is_outdated(*pod)) && !says(queue, name + " keeps its old revision"))
        return fmt::format("JY3: the rollout is complete, and {} is outdated", name);
    }
    return {};
  }

  std::string of_access(const kube::Json& queue) {
    if (site_.plan().external == 0) return {};
    if (kube::text_at(queue, {"status", "phase"}) == "ReconcileError" && says(queue, "exceeded quota") && says(queue, "q-ext-"))
      return "JY4: a quota stops the operator";
    for (std::int64_t i = -1; i < site_.replicas(); ++i) {
      const std::string name = i < 0 ? "q-ext-lookup" : fmt::format("q-ext-{}", i);
      const Object service = site_.k8s().find("Service", name);
      if (service != nullptr && !kube::flag_at(queue, {"spec", "externalAccess", "enabled"}))
        return "JY2: external access is off, but not " + name;
      if (has_condition(queue, "ExternalAccessReady") &&
          (service == nullptr || kube::list_at(*service, {"status", "loadBalancer", "ingress"}).empty()))
        return "JY4: it is ExternalAccessReady without a load balancer for " + name;
    }
    return {};
  }

  std::string of_volumes(const kube::Json& queue) {
    for (const Object& claim : site_.k8s().store().all(kind_named("PersistentVolumeClaim"))) {
      const std::string name(kube::name_of(*claim)), pod = name.substr(std::string_view("data-").size());
      const bool marked = kube::find(*claim, {"metadata", "annotations", "rustqueue.io/emptied"}) != nullptr;
      const bool used = std::stoll(pod.substr(2)) < site_.replicas();
      if (marked && (used || !site_.ledger().stranded(pod).empty()))
        return fmt::format("JY5: {} is wrongly marked as emptied", name);
      if (!marked && !used && site_.k8s().disk(name) != nullptr && has_condition(queue, "Ready") && !says(queue, name))
        return "JY5: the status does not name the retained " + name;
    }
    return {};
  }

  // Null: it does not run, or its Node is lost.
  broker::Broker* running(const std::string& pod) {
    broker::Broker* broker = site_.broker(pod);
    return broker != nullptr && site_.k8s().lost(node_of(*site_.k8s().find("Pod", pod))) ? nullptr : broker;
  }

  bool may_be_away(const std::string& pod, const kube::Json& queue) {
    const bool maintained = kube::flag_at(queue, {"spec", "maintenance", "enabled"}) &&
                            kube::text_at(queue, {"spec", "maintenance", "broker"}) == pod;
    return maintained || served_on_[pod] != claim_of(pod) || site_.world().now() - added_[pod] < kStartNs ||
           site_.was_troubled(troubled::turn(pod), 0);
  }

  // A hang shows only once it holds a write, and the kubelet's probe tells that it does.
  std::string harm_by_disk(const std::string& pod, broker::Broker& broker) {
    const std::int64_t start_ns = kStartNs + site_.plan().skew_s * kSecond;
    if (broker.draining() || site_.world().now() - created_[pod] < start_ns) return {};
    if (site_.was_troubled(troubled::space(pod), 0) && broker.disk_pressure()) return "is full";
    const bool hangs = site_.k8s().disk("data-" + pod)->faults.stall > 0;
    return hangs && !site_.k8s().ready(pod) && broker.engine().fences_ready() ? "hangs" : "";
  }

  // Why the queue is certainly degraded by this Broker; empty: it need not be.
  std::string harm_by(const std::string& pod, const kube::Json& queue) {
    broker::Broker* broker = running(pod);
    if (broker == nullptr) return may_be_away(pod, queue) ? "" : "is down";
    if (!broker->serving() || site_.was_troubled(troubled::kTokens, 0)) return {};
    if (std::string harm = harm_by_disk(pod, *broker); !harm.empty() && !may_be_away(pod, queue)) return harm;
    const wire::AccessState access = broker->access_state();
    if (access.refused_in_a_row > 0 && !access.clients_at_fault) return "admits nobody";
    const auto& certificate = site_.k8s().process(pod)->process().tls.certificate;
    const bool lacks = certificate && !certificate->has_names && !kube::text_at(queue, {"spec", "proxyTlsSecretName"}).empty();
    return lacks ? "lacks its name" : "";
  }

  std::string of_degradation(const kube::Json& queue) {
    const bool degraded = has_condition(queue, "Degraded");
    bool has_cause =
        reason_of(queue, "Degraded") == kube::text_at(queue, {"status", "phase"}) || site_.was_troubled(troubled::kTokens, 0);
    for (std::int64_t i = 0; i < site_.replicas(); ++i) {
      const std::string pod = fmt::format("q-{}", i), harm = harm_by(pod, queue);
      if (!degraded && !harm.empty()) return fmt::format("JY6: it is not Degraded, and {} {}", pod, harm);
      has_cause |= !harm.empty() || running(pod) == nullptr || !running(pod)->serving() || site_.was_troubled(pod, 0) ||
                   running(pod)->disk_pressure();
    }
    return degraded && !has_cause ? "JY6: it is Degraded without a cause" : "";
  }

  std::string of_users(const kube::Json& queue) {
    const Object secret = site_.k8s().find("Secret", kube::text_at(queue, {"spec", "usersSecretName"}));
    if (secret == nullptr) return {};
    const std::int64_t wanted = crc32c(rq::bytes_of(from_base64(kube::text_at(*secret, {"data", "users.toml"})).value()));
    std::string lagging;
    for (std::int64_t i = 0; i < site_.replicas(); ++i) {
      const std::string pod = fmt::format("q-{}", i);
      const broker::Broker* broker = running(pod);
      if (broker == nullptr || !broker->serving() || broker->access_state().users_crc32c != wanted) lagging = pod;
    }
    if (has_condition(queue, "UsersApplied") == lagging.empty()) return {};
    return lagging.empty() ? "JY7: every Broker has the users, and it denies that" : "JY7: it is UsersApplied without " + lagging;
  }

  std::string untruth_;
  std::int64_t untrue_ns_ = 0;
  Instant changed_{};                             // the spec, a Secret or the configuration
  std::map<std::string, Instant> added_;          // when the StatefulSet last got each Broker
  std::map<std::string, Instant> created_;        // the latest Pod of each name
  std::map<std::string, std::string> served_on_;  // the uid of the PVC with which each Broker was last ready
};

}  // namespace

std::unique_ptr<Part> true_status(Site& site, Traffic& traffic) { return std::make_unique<TrueStatus>(site, traffic); }

}  // namespace rq::sim::ops
