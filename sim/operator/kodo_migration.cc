// A person takes a running Kodo through the manual: enable, restart and confirm, wait for Ready, stop Kodo, decommission. On the
// way the person takes steps too early and takes them back, Gateways and Brokers die, and a few accidents reset the fence.
// kodo_rules.cc judges what the operator does meanwhile.
//
//  JK9 The migration ends, Kodo uses the Gateways, and the decommission removes them.
#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "sim/operator/events.h"
#include "sim/operator/kodo_facts.h"
#include "sim/operator/kodo_workload.h"
#include "sim/operator/part.h"

namespace rq::sim::ops {
namespace {

// What the chart renders with the profile, and without it.
constexpr std::string_view kKodoOn = R"({"maxBrokers":3,"storageFeatureLevel":2,"maxMessageBytes":104857600,
    "connectionDeliveryInflightBytes":134217728,"brokerResources":{"cpuRequest":"1","memoryRequest":"2Gi"},
    "kodoCompatibility":{"enabled":true,"decommissionConfirmed":false}})";
constexpr std::string_view kKodoOff = R"({{"maxBrokers":null,"storageFeatureLevel":null,"maxMessageBytes":null,
    "connectionDeliveryInflightBytes":null,"brokerResources":null,
    "kodoCompatibility":{{"enabled":false,"decommissionConfirmed":{}}}}})";

class KodoMigration final : public Part {
 public:
  KodoMigration(Site& site, Traffic& traffic) : Part(site, traffic), draws_(site.world().random("kodo")) {}

  void begin() override {
    const Plan& plan = site_.plan();
    if (plan.kodo == 0) return;
    site_.patch(R"({"imagePullPolicy":"Never"})");
    kodo_.emplace(site_);
    site_.timetable().every("early steps", plan.kodo_early_ms, [this](Random&) { act_too_early(); });
    site_.timetable().every("Kodo crashes", plan.kodo_crash_ms, [this](Random&) { in_a_burst(&KodoMigration::kill); });
    for (std::int64_t i = 0; i < plan.kodo_accidents; ++i)
      site_.world().at(static_cast<std::int64_t>(draws_.between(40, 900)) * kSecond,
                       [this] { in_a_burst(&KodoMigration::accident); });
    tick();
  }

  bool busy() const override { return kodo_ && stage_ != Stage::done && site_.world().now() < Instant{} + 3'000 * kSecond; }

  void heal() override {
    if (kodo_ && !site_.wait([this] { return stage_ == Stage::done; }, 3'000 * kSecond))
      site_.fail(fmt::format("JK9: liveness: the Kodo migration stays in stage {}", static_cast<int>(stage_)));
  }

  void audit() override {
    if (kodo_ && (site_.k8s().find("StatefulSet", "q-kodo-gateway") != nullptr || !site_.pods("kodo-gateway").empty()))
      site_.fail("JK9: the Gateways outlive the decommission");
    if (kodo_ && site_.figures.counts["Kodo attempts at a Gateway"] == 0) site_.fail("JK9: Kodo never used a Gateway");
  }

  // A rollout is over in a minute, so deaths at random times seldom meet it.
  std::string defect_of_call(const Tap::Request& call, const SeenPass&, const kube::Json&) override {
    const bool drains = call.target == "/v1/drain" && call.body.find(R"("enabled":true)") != call.body.npos;
    if (drains && stage_ == Stage::migrating && ambushes_ < site_.plan().kodo_ambushes) {
      ++ambushes_;
      site_.world().at(0, [this] { kill_one("kodo-gateway"); });
    }
    return {};
  }

 private:
  enum class Stage : std::uint8_t { installing, standard, migrating, migrated, stopping, decommissioning, done };

  void tick() {
    kodo_->look();
    if (site_.plan().kodo_edit_s != 0 && has_condition(*site_.queue(), "KodoGatewaysAdvertised") && !std::exchange(edits_, true))
      site_.world().at(site_.plan().kodo_edit_s * kSecond, [this] { edit_selector(); });
    if (site_.world().now() >= next_step_at_) step();
    if (stage_ != Stage::done) site_.world().at(2 * kSecond, [this] { tick(); });
  }

  void enter(Stage stage, std::uint64_t pause_seconds_max) {
    stage_ = stage;
    next_step_at_ = site_.world().now() + static_cast<std::int64_t>(draws_.below(pause_seconds_max + 1)) * kSecond;
  }

  void step() {
    const Object queue = site_.queue();
    if (kube::number_at(*queue, {"status", "observedGeneration"}) != kube::number_at(*queue, {"metadata", "generation"})) return;
    if (kube::text_at(*queue, {"status", "phase"}) == "RolloutFailed") {
      site_.count("manual: retry the rollout");
      site_.patch(fmt::format(R"({{"rollout":{{"retryNonce":"{}"}}}})", site_.next_nonce()));
    }
    const bool ready = has_condition(*queue, "Ready");
    switch (stage_) {
      case Stage::installing:
        if (!ready) return;
        kodo_->start();
        return enter(Stage::standard, 40);
      case Stage::standard:
        site_.patch(kKodoOn);
        if (site_.plan().kodo_early_ms != 0 && draws_.chance(512)) site_.world().at(2 * kSecond, [this] { change_nonce(); });
        return enter(Stage::migrating, 0);
      case Stage::migrating:
        return ready ? enter(Stage::migrated, 90) : confirm_restart(*queue);
      case Stage::migrated:
        kodo_->stop();
        return enter(Stage::stopping, 0);
      case Stage::stopping:
        if (!kodo_->stopped()) return;
        site_.patch(fmt::format(kKodoOff, true));
        return enter(Stage::decommissioning, 0);
      case Stage::decommissioning:
        if (ready) stage_ = Stage::done;
        return;
      case Stage::done:
        return;
    }
  }

  // Sometimes the person comes back only after the grace period, so that the nonce alone holds the Brokers.
  void confirm_restart(const kube::Json& queue) {
    if (!has_condition(queue, "KodoGatewaysAdvertised") || has_condition(queue, "KodoProducerRestartConfirmed")) return;
    if (!std::exchange(has_waited_, true)) {
      next_step_at_ = site_.world().now() + (draws_.chance(400) ? kKodoGraceNs + 20 * kSecond : 20 * kSecond);
      return;
    }
    has_waited_ = false;
    site_.count("Kodo restarts");
    kodo_->restart_publisher();
    change_nonce();
  }

  void change_nonce() {
    site_.patch(fmt::format(R"({{"kodoCompatibility":{{"producerRestartNonce":"{}"}}}})", site_.next_nonce()));
  }

  void act_too_early() {
    if (undo_ || (stage_ != Stage::migrating && stage_ != Stage::migrated)) return;
    site_.count("Kodo steps too early");
    std::string undo(kKodoOn);
    switch (draws_.below(4)) {
      case 0:
        if (!has_condition(*site_.queue(), "KodoGatewaysActive")) return;  // before that, disabling needs no confirmation
        site_.patch(fmt::format(kKodoOff, false));
        break;
      case 1:
        site_.patch(R"({"kodoCompatibility":{"decommissionConfirmed":true}})");
        break;
      case 2:
        site_.patch(fmt::format(R"({{"maintenance":{{"broker":"q-{}","enabled":true}}}})", draws_.below(3)));
        undo = R"({"maintenance":null})";
        break;
      default:
        if (!site_.queue()->at("status").as_object().contains("kodoProducerRestartBaselineNonce")) return change_nonce();
        site_.patch(fmt::format(R"({{"image":"rq:{}"}})", 1 + draws_.below(2)));
        return;
    }
    // No regular step is taken meanwhile. An earlier one that was due follows when this is undone.
    undo_ = undo;
    const Instant due = std::exchange(next_step_at_, Instant::never());
    site_.world().at(static_cast<std::int64_t>(draws_.between(3, 30)) * kSecond, [this, due] {
      site_.patch(*std::exchange(undo_, std::nullopt));
      next_step_at_ = due;
    });
  }

  // During the first grace period the discovery Pods in direct mode still serve, so Kodo may find the Brokers again.
  void edit_selector() {
    if (site_.k8s().find("Service", "q-discovery") == nullptr) return;
    site_.merge("Service", "q-discovery", fmt::format(R"({{"spec":{{"selector":{{"{}":"direct"}}}}}})", kDiscoveryModeLabel));
  }

  void in_a_burst(void (KodoMigration::*fault)()) {
    if (stage_ == Stage::installing || stage_ == Stage::done) return;
    kodo_->burst();
    site_.world().at(static_cast<std::int64_t>(draws_.below(200)) * kMillisecond, [this, fault] {
      if (!site_.calm) (this->*fault)();
    });
  }

  void kill_one(std::string_view component) {
    std::vector<Object> pods = site_.pods(component);
    std::erase_if(pods, [&](const Object& pod) { return node_of(*pod).empty() || site_.k8s().lost(node_of(*pod)); });
    if (pods.empty()) return;
    const std::string name(kube::name_of(*pods[draws_.below(pods.size())]));
    if (draws_.chance(512)) {
      site_.crash(name);
    } else {
      site_.delete_pod(name);
    }
  }

  void kill() { kill_one(draws_.chance(680) ? "kodo-gateway" : "broker"); }

  // Each of these may cost the advertisement, and with it another grace period, so a seed has only a few.
  void accident() {
    const std::string& node = site_.nodes()[draws_.below(site_.nodes().size())];
    switch (draws_.below(4)) {
      case 0:
        return kill_one("discovery");
      case 1:
        site_.miss_objects();
        site_.k8s().store().remove({&kind_named("Deployment"), "default", "q-discovery"}, {}, site_.as_user());
        return;
      case 2:
        kill_api(site_, draws_);
        return;
      default:
        if (!site_.k8s().lost(node))
          lose_node(site_, node, Kubelet::Loss::power, static_cast<std::int64_t>(draws_.between(5, 90)) * kSecond);
    }
  }

  Random draws_;
  std::optional<KodoWorkload> kodo_;
  Stage stage_ = Stage::installing;
  Instant next_step_at_{};
  std::optional<std::string> undo_;  // the patch that takes an early step back
  std::int64_t ambushes_ = 0;
  bool has_waited_ = false, edits_ = false;
};

}  // namespace

std::unique_ptr<Part> kodo_migration(Site& site, Traffic& traffic) { return std::make_unique<KodoMigration>(site, traffic); }

}  // namespace rq::sim::ops
