// Every control that a person sets is obeyed:
//
//  JU1 While a rollout is paused, or its canary is not approved, no further Broker is drained for it.
//  JU2 A maintenance takes only its own Broker out of service, and is Completed only when that Broker's messages are finished.
//  JU3 A scale-down drains only the highest ordinal, and the number of Brokers never leaves the range of minBrokers and
//     maxBrokers.
//  JU4 While reconciliation is paused, the operator only reports, and returns Brokers to service.
//  JU5 In the end every Broker has restarted since the last restartNonce and the last rotation of its tokens, and runs with the
//     limits, the storage feature level and the volume size of the spec.
//  JU6 No drain begins while another Broker is down, except that of a Broker which is unready itself or already in maintenance.
//     A scale-down that frees a Node for a waiting Broker may also begin while others run but are unready.
//
// A Broker that is leaving in a scale-down is no other Broker for JU6 and no canary, and its drain may be renewed at any time.
// That takes the user's command in the injector's record; the status alone excuses nothing.
#include <fmt/format.h>

#include <algorithm>

#include "core/api/scale_down.h"
#include "core/base/base64.h"
#include "sim/kube/quantity.h"
#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"

namespace rq::sim::ops {
namespace {

constexpr std::string_view kHaltAnnotation = "rustqueue.io/pause-reconciliation";

class Controls final : public Part {
 public:
  using Part::Part;

  void begin() override {
    site_.timetable().every("halts", site_.plan().halt_ms, [this](Random& draws) {
      halt(true);
      site_.world().at(static_cast<std::int64_t>(draws.between(1, 30)) * kSecond, [this] { halt(false); });
    });
    site_.timetable().every("rotations", site_.plan().rotate_ms, [this](Random&) { rotate_tokens(); });
    site_.on_change.emplace_back([this](const Change& change) {
      const kube::Path nonce{"spec", "rollout", "restartNonce"};
      const bool edited = change.place.kind->name == "RustQueue" && change.before != nullptr && change.after != nullptr;
      if (edited && kube::text_at(*change.before, nonce) != kube::text_at(*change.after, nonce)) before_restart_ = broker_uids();
    });
  }

  void heal() override {
    if (halt(false)) site_.count("manual: resume reconciliation");
  }

  std::string defect_of(const Deed& deed, const kube::Json& queue) override {
    if (deed.kind() == "RustQueue") return defect_of_maintenance(deed);
    const bool ends_drain = deed.body == boost::json::object{{"data", {{"leaving-broker", nullptr}}}};
    if (deed.kind() != "Event" && !ends_drain && is_halted(queue))
      return "JU4: " + deed.text() + " while reconciliation is paused";
    const bool brokers = deed.kind() == "StatefulSet" && deed.name() == kQueueName;
    const auto wanted = brokers ? kube::number_at(deed.body, {"spec", "replicas"}) : std::nullopt;
    const std::int64_t had = site_.replicas();
    if (!wanted || *wanted == had || *wanted == std::ssize(deed.pass.brokers)) return {};
    const bool outside = *wanted > had ? *wanted > kube::number_at(queue, {"spec", "maxBrokers"})
                                       : *wanted < kube::number_at(queue, {"spec", "minBrokers"});
    return outside ? fmt::format("JU3: it goes from {} to {} Brokers", had, *wanted) : "";
  }

  std::string defect_of_call(const Tap::Request& call, const SeenPass& pass, const kube::Json& queue) override {
    if (call.target != "/v1/drain" || call.body.find(R"("enabled":true)") == call.body.npos) return {};
    const auto pod = std::ranges::find(pass.brokers, call.host.substr(0, call.host.find(':')), [](const Object& one) {
      return kube::text_at(*one, {"status", "podIP"});
    });
    if (pod == pass.brokers.end()) return {};
    const std::string name(kube::name_of(**pod));
    if (is_halted(queue)) return fmt::format("JU4: it drains {} while reconciliation is paused", name);
    const bool rolls = call.body.find(R"("freeze_deliveries":true)") != call.body.npos;
    if (!rolls && is_leaving(name, queue)) return defect_of_emptying(name, pass, queue);
    const bool frees_node = !rolls && !kube::flag_at(queue, {"spec", "maintenance", "enabled"}) &&
                            std::ranges::any_of(pass.brokers, [](const Object& one) { return node_of(*one).empty(); });
    if (const std::string other = unready_beside(name, pass, queue);
        !other.empty() && !may_go_anyway(**pod, queue) && !(frees_node && site_.broker(other) != nullptr))
      return fmt::format("JU6: it drains {} while {} is not ready", name, other);
    if (kube::flag_at(queue, {"spec", "maintenance", "enabled"})) {
      const bool named = name == kube::text_at(queue, {"spec", "maintenance", "broker"});
      return named && !rolls ? "" : fmt::format("JU2: it drains {} for something else than the maintenance", name);
    }
    if (rolls) return defect_of_rollout(name, pass, queue);
    return defect_of_emptying(name, pass, queue);
  }

  void audit() override {
    if (!site_.lost_broker.empty()) return;
    const Object queue = site_.queue();
    for (const Object& pod : site_.pods("broker")) {
      const std::string name(kube::name_of(*pod)), uid(kube::uid_of(*pod));
      if (before_restart_.contains(uid)) site_.fail("JU5: " + name + " was not restarted for the restartNonce");
      if (before_rotation_[site_.secret_name()].contains(uid))
        site_.fail("JU5: " + name + " was not restarted for its new tokens");
      const broker::Config& config = site_.broker(name)->config();
      const auto asked = [&](std::string_view field) {
        return static_cast<std::uint64_t>(kube::number_at(*queue, {"spec", field}).value_or(0));
      };
      if (config.queue.max_topics != asked("maxTopics") || config.queue.max_message_bytes != asked("maxMessageBytes") ||
          config.queue.bootstrap_retention_seconds != asked("bootstrapRetentionSeconds") ||
          config.storage.feature_level < asked("storageFeatureLevel"))
        site_.fail("JU5: " + name + " runs with another configuration than the spec has");
      if (site_.k8s().disk("data-" + name)->capacity < sim::bytes_of(kube::text_at(*queue, {"spec", "storageSize"})))
        site_.fail("JU5: the volume of " + name + " is smaller than the spec says");
    }
  }

 private:
  static bool is_halted(const kube::Json& queue) {
    return kube::text_at(queue, {"metadata", "annotations", kHaltAnnotation}) == "true";
  }

  bool is_leaving(std::string_view pod, const kube::Json& queue) {
    return site_.was_troubled(troubled::surplus(pod), 0) && api::leaving_broker_of(queue) == pod;
  }

  std::string defect_of_emptying(const std::string& name, const SeenPass& pass, const kube::Json& queue) {
    const std::int64_t ordinal = name.back() - '0';
    const bool last = ordinal + 1 >= std::min(site_.replicas(), std::ssize(pass.brokers));
    return last && ordinal >= kube::number_at(queue, {"spec", "minBrokers"}) ? "" : fmt::format("JU3: it empties {}", name);
  }

  bool halt(bool on) {
    if (on == is_halted(*site_.queue())) return false;
    return site_.merge(
        "RustQueue", kQueueName,
        fmt::format(R"({{"metadata":{{"annotations":{{"{}":{}}}}}}})", kHaltAnnotation, on ? R"("true")" : "null"));
  }

  std::set<std::string> broker_uids() {
    std::set<std::string> out;
    for (const Object& pod : site_.pods("broker")) out.emplace(kube::uid_of(*pod));
    return out;
  }

  // Each Pod gets the new files at a time of its own.
  void rotate_tokens() {
    const std::string name = site_.secret_name();
    const Object secret = site_.k8s().find("Secret", name);
    if (secret == nullptr || (name != "q-auth" && name != "good")) return;
    for (const char* key : {"admin-token", "registry-token"})
      site_.retired_tokens.insert(fmt::format("{} {}", key, from_base64(kube::text_at(*secret, {"data", key})).value()));
    site_.merge("Secret", name,
                fmt::format(R"({{"stringData":{{"admin-token":"admin-{0}","registry-token":"registry-{0}",
                                                "console-token":"console-{0}"}}}})",
                            site_.next_nonce()));
    before_rotation_[name] = broker_uids();
    site_.trouble(troubled::kTokens, site_.plan().secret_lag_s * kSecond);
    site_.disturb(site_.plan().secret_lag_s * kSecond);
    traffic_.stir();
  }

  bool may_go_anyway(const kube::Json& pod, const kube::Json& queue) {
    const Object now = site_.k8s().find("Pod", kube::name_of(pod));
    const auto operation = [&](std::string_view member) { return kube::text_at(queue, {"status", "currentOperation", member}); };
    const bool maintained = operation("kind") == "Maintenance" && operation("target") == kube::name_of(pod);
    return !is_ready(pod) || now == nullptr || *now != pod || (maintained && operation("phase") != "Blocked");
  }

  // Another Broker that has a Node and has been unready throughout the pass. It counts only when this drain is a new one.
  std::string unready_beside(const std::string& name, const SeenPass& pass, const kube::Json& queue) {
    if (pass.draining.contains(name) || site_.broker(name) == nullptr || site_.broker(name)->draining()) return {};
    for (const Object& pod : pass.brokers) {
      const std::string other(kube::name_of(*pod));
      const bool unready = !is_ready(*pod) && !node_of(*pod).empty() && site_.k8s().find("Pod", other) == pod;
      if (other != name && unready && !pass.draining.contains(other) && !is_leaving(other, queue)) return other;
    }
    return {};
  }

  // A Broker that is already drained is still replaced.
  std::string defect_of_rollout(const std::string& name, const SeenPass& pass, const kube::Json& queue) {
    if (pass.draining.contains(name) || site_.broker(name) == nullptr || site_.broker(name)->draining()) return {};
    if (kube::flag_at(queue, {"spec", "rollout", "paused"}))
      return fmt::format("JU1: it drains {} while the rollout is paused", name);
    const Object set = site_.k8s().find("StatefulSet", kQueueName);
    const std::string_view revision = revision_in(set->at("spec").at("template"));
    const auto is_canary = [&](const Object& pod) {
      if (site_.is_leaving(kube::name_of(*pod)) || is_leaving(kube::name_of(*pod), queue)) return false;
      const Object now = site_.k8s().find("Pod", kube::name_of(*pod));
      return now != nullptr && kube::uid_of(*now) == kube::uid_of(*pod) && !site_.is_outdated(*pod);
    };
    const bool waits = kube::flag_at(queue, {"spec", "rollout", "requireCanaryApproval"}) &&
                       kube::text_at(queue, {"spec", "rollout", "approvedRevision"}) != revision;
    if (waits && std::ranges::any_of(pass.brokers, is_canary))
      return fmt::format("JU1: it drains {} before the canary is approved", name);
    return {};
  }

  std::string defect_of_maintenance(const Deed& deed) {
    const auto said = [&](std::string_view member) { return kube::text_at(deed.body, {"status", "currentOperation", member}); };
    if (kube::text_at(deed.body, {"status", "phase"}) != "Maintenance" || said("phase") != "Completed" ||
        said("kind") != "Maintenance")
      return {};
    const std::string name(said("target"));
    const broker::Broker* broker = site_.broker(name);
    if (broker == nullptr || !broker->draining() || !deed.pass.draining.contains(name)) return {};  // it has restarted
    const std::string left = site_.ledger().stranded(name);
    return left.empty() ? "" : "JU2: the maintenance is Completed, but " + left;
  }

  // The uids of the Broker Pods at those moments; for rotations, by the name of the Secret.
  std::set<std::string> before_restart_;
  std::map<std::string, std::set<std::string>> before_rotation_;
};

}  // namespace

std::unique_ptr<Part> controls(Site& site, Traffic& traffic) { return std::make_unique<Controls>(site, traffic); }

}  // namespace rq::sim::ops
