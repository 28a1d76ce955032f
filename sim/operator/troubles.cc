// Keeps the injector's record for what lasts: it reads the faults that are set in the world, and what the user has asked for.
//
//  I1 Every span needs a fault or a command. What a program does can shorten a span, and no status or metric opens one.
//  I2 A fault of a Pod lasts until Kubernetes has started its container once more.
//  I3 A command that was taken back lasts until the operator has had kObeyNs without a fault of the control plane.
//  I4 A user's change gives each Broker one turn, of at most kTurnNs. The operator chooses only when it begins. Only a
//     further change or a fault can call it off and grant another.
//  I5 A deleted object is back within kObeyNs, and serves within kStartNs more, unless a fault keeps the operator from that.
#include <fmt/format.h>

#include <algorithm>

#include "core/base/utc.h"
#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"

namespace rq::sim::ops {
namespace {

class Troubles final : public Part {
 public:
  using Part::Part;

  void begin() override {
    site_.miss_objects();  // the installation
    site_.on_strike = [this](const std::string& pod) { strike(pod); };
    site_.on_node_loss = [this] { note_all(); };  // The faults may end, and the Node return, before the next look.
    site_.on_start.emplace_back([this](const std::string& pod, ProgramProcess&) { on_start(pod); });
    site_.on_change.emplace_back([this](const Change& change) { on_change(change); });
    site_.k8s().server().on_loss = [this](std::string_view agent) {
      if (!agent.starts_with("operator-")) return site_.trouble(troubled::kApi, kExitNs);
      site_.trouble(troubled::kRequest);
      site_.trouble(troubled::kControl, kLookNs);
    };
    look();
  }

  std::string defect_of_call(const Tap::Request& call, const SeenPass&, const kube::Json&) override {
    if (call.body.find(R"("freeze_deliveries":true)") != call.body.npos) begin_turn(site_.broker_at(call.host));
    return {};
  }

  std::string defect_of(const Deed& deed, const kube::Json&) override {
    if (deed.kind() == "Pod" && deed.method == "DELETE" && brokers_.contains(deed.asked.place.name))
      begin_turn(deed.asked.place.name);
    return {};
  }

 private:
  static constexpr std::int64_t kLookNs = kSecond / 2;
  static constexpr std::int64_t kObeyNs = 40 * kSecond;   // an election, and a pass that waits for a silent Broker
  static constexpr std::int64_t kTurnNs = 120 * kSecond;  // the slowest consumer, and a new Pod
  static constexpr std::int64_t kStartNs = 30 * kSecond;
  static constexpr std::int64_t kOnsetNs = 20 * kSecond;
  static constexpr std::int64_t kExitNs = 5 * kSecond;       // from a fault until the process ends of it
  static constexpr std::int64_t kRecoveryNs = 10 * kSecond;  // A Broker counts as stalled for this long after its disk is back.

  struct Broker {
    Instant surplus_until{}, maintained_until{}, turn_until{}, unknown_until{};
    Instant turn_began{};
    Instant replaced{};  // when its last turn deleted its Pod
    std::string address;
    std::uint64_t stalls = 0;  // of its volume, when that was last well
    bool met = false;          // Something has run into its fault.
  };

  Instant now() { return site_.world().now(); }

  void strike(const std::string& pod) {
    struck_.insert(pod);
    site_.set_troubled(pod, true);
    // Its Service leads to it for a moment longer, however soon it is back.
    if (const Object object = site_.k8s().find("Pod", pod); object != nullptr && !brokers_.contains(pod))
      site_.trouble(std::string(label_of(*object, "app.kubernetes.io/component")), kLookNs);
  }

  void begin_turn(const std::string& pod) {
    if (pod.empty()) return;
    Broker& broker = brokers_[pod];
    if (!changed_ || *changed_ + kObeyNs <= broker.replaced) return;
    if (*changed_ + kObeyNs <= broker.turn_began && !may_be_called_off(now() - broker.turn_began)) return;
    broker.turn_began = now();
    broker.turn_until = now() + kTurnNs;
  }

  bool may_be_called_off(std::int64_t within_ns) {
    return site_.was_troubled(troubled::kControl, within_ns) || std::ranges::any_of(brokers_, [&](const auto& each) {
             return site_.was_troubled(each.first, within_ns) || site_.was_troubled(troubled::intake(each.first), within_ns);
           });
  }

  // A new Pod has a new address, of which DNS and the API server tell as late as the plan says.
  void on_start(const std::string& pod) {
    struck_.erase(pod);
    const auto at = brokers_.find(pod);
    if (at == brokers_.end()) return;
    const Plan& plan = site_.plan();
    const std::string address = site_.k8s().process(pod)->process().ip();
    const bool moved = std::exchange(at->second.address, address) != address;
    if (moved && plan.dns_lag_ms > 0) site_.trouble(troubled::way_to(pod), plan.dns_lag_ms * kMillisecond);
    at->second.unknown_until = now() + kExitNs;
  }

  void on_change(const Change& change) {
    const std::string_view kind = change.place.kind->name;
    if (change.before == nullptr) return;
    const bool edited = kind == "RustQueue" && change.after != nullptr && change.before->at("spec") != change.after->at("spec");
    if (edited || kind == "Secret") changed_ = now();
    if (edited || (kind == "Node" && change.after != nullptr)) note_commands();
    if (kind != "Pod" || (change.after != nullptr && !is_going(*change.after))) return;
    if (label_of(*change.before, "app.kubernetes.io/component") == "proxy") note_ending_proxy(change.place.name);
    const auto at = brokers_.find(change.place.name);
    const bool by_operator = at != brokers_.end() && !is_going(*change.before) && !site_.was_troubled(at->first, 0);
    if (by_operator && site_.was_troubled(troubled::turn(at->first), 0) && !site_.was_troubled(troubled::kControl, kObeyNs))
      at->second.replaced = now();
  }

  // A proxy whose DaemonSet somebody has deleted keeps its connections until after the new ones serve.
  void note_ending_proxy(const std::string& pod) {
    if (site_.was_troubled(troubled::kObjects, 0)) orphans_.insert(pod);
    if (changed_ || orphans_.contains(pod)) site_.trouble(troubled::kProxyConnections, kExitNs);
  }

  void note_commands() {
    const Object queue = site_.queue();
    const std::int64_t wanted = site_.wanted();
    for (std::int64_t i = 0; i < std::max(std::ssize(brokers_), wanted); ++i) {
      const std::string pod = fmt::format("q-{}", i);
      if (!brokers_.contains(pod)) strike(pod);  // It has yet to be installed.
      Broker& broker = brokers_[pod];
      if (i >= wanted) broker.surplus_until = now() + kObeyNs;
      if (kube::flag_at(*queue, {"spec", "maintenance", "enabled"}) &&
          kube::text_at(*queue, {"spec", "maintenance", "broker"}) == pod)
        broker.maintained_until = now() + kObeyNs;
    }
  }

  void look() {
    note_all();
    site_.world().at(kLookNs, [this] { look(); });
  }

  void note_all() {
    note_control();
    note_commands();
    for (auto& [pod, broker] : brokers_) note_broker(pod, broker);
    note_services();
  }

  void note_control() {
    ApiServer& api = site_.k8s().server();
    const Object queue = site_.queue();
    const bool api_fails = !api.process().running();
    const bool down = std::ranges::any_of(site_.operators(), [](const auto& one) { return !one.second->running(); });
    const bool halted = kube::find(*queue, {"metadata", "annotations", "rustqueue.io/pause-reconciliation"}) != nullptr;
    site_.set_troubled(troubled::kApi, api_fails);
    const bool idle = api_fails || down || halted || site_.was_troubled(troubled::kOperators, kLookNs);
    site_.set_troubled(troubled::kReports, idle);
    site_.set_troubled(troubled::kControl, idle || site_.was_troubled(troubled::kTokens, 0));
    const std::string secret = site_.secret_name();
    const bool maintains_nobody = kube::flag_at(*queue, {"spec", "maintenance", "enabled"}) &&
                                  site_.k8s().find("Pod", kube::text_at(*queue, {"spec", "maintenance", "broker"})) == nullptr;
    site_.set_troubled(troubled::kSpec, (secret != "q-auth" && secret != "good") || maintains_nobody);
  }

  bool runs(const Object& pod) {
    const ProgramProcess* process = pod == nullptr || is_going(*pod) ? nullptr : site_.k8s().process(kube::name_of(*pod));
    return process != nullptr && process->running();
  }

  bool has_lost_node(const Object& pod) { return pod != nullptr && !node_of(*pod).empty() && site_.k8s().lost(node_of(*pod)); }

  // I2. True: it is troubled.
  bool note_pod(const std::string& name, const Object& pod, bool faulty) {
    faulty |= has_lost_node(pod) || name == site_.hung_pod || (pod != nullptr && image_in(*pod) == "rq:useless");
    if (faulty) struck_.insert(name);
    if (!faulty && struck_.contains(name) && !site_.was_troubled(name, kExitNs)) struck_.erase(name);
    const bool is = faulty || (struck_.contains(name) && !runs(pod));
    site_.set_troubled(name, is);
    return is;
  }

  // I3
  bool lasts(Instant& until) {
    if (now() < until && site_.was_troubled(troubled::kControl, 0)) until = std::max(until, now() + kObeyNs);
    return now() < until;
  }

  bool mounts_another_secret(const kube::Json& pod) {
    return std::ranges::none_of(kube::list_at(pod, {"spec", "volumes"}),
                                [secret = site_.secret_name()](const kube::Json& volume) {
                                  return kube::text_at(volume, {"secret", "secretName"}) == secret;
                                });
  }

  void note_broker(const std::string& name, Broker& state) {
    const Object pod = site_.k8s().find("Pod", name);
    const SimDisk* volume = site_.k8s().disk("data-" + name);
    broker::Broker* broker = site_.broker(name);
    const bool fails = has_lost_node(pod) || (volume != nullptr && volume->faults.sync_fail + volume->faults.write_io_error > 0);
    const bool hangs = volume != nullptr && volume->faults.stall > 0, faulty = fails || hangs;
    if (volume != nullptr && !hangs && std::exchange(state.stalls, volume->stalls) < volume->stalls)
      site_.trouble(troubled::recovery(name), kRecoveryNs);
    // Nobody can know of a hang before it has held a write.
    const bool met = fails || (hangs && volume->stalls > state.stalls);
    if (!std::exchange(state.met, met) && met) site_.trouble(troubled::onset(name), kOnsetNs);
    const bool surplus = lasts(state.surplus_until), maintained = lasts(state.maintained_until), up = runs(pod);
    if (surplus && std::stoll(name.substr(2)) >= site_.replicas()) strike(name);  // It is removed.
    const bool in_turn = lasts(state.turn_until) && (!up || (broker != nullptr && broker->frozen()));
    // Its new Pod needs a Node, and the objects that it mounts.
    const auto is_withdrawn = [this](const std::string& node) {
      return site_.k8s().lost(node) || !site_.eligible(node) ||
             kube::flag_at(*site_.k8s().find("Node", node), {"spec", "unschedulable"});
    };
    if (in_turn && !up &&
        (site_.was_troubled(troubled::kObjects, 0) || (!site_.calm && std::ranges::any_of(site_.nodes(), is_withdrawn))))
      strike(name);
    if (note_pod(name, pod, faulty) && in_turn) state.turn_until = now() + kTurnNs;
    const bool full = volume != nullptr &&
                      (volume->claims_full || (broker != nullptr && broker->config().storage.min_free_bytes > volume->capacity));
    site_.set_troubled(troubled::space(name), full);
    site_.set_troubled(troubled::surplus(name), surplus);
    site_.set_troubled(troubled::turn(name), in_turn);
    site_.set_troubled(troubled::intake(name), full || ((surplus || maintained) && (broker == nullptr || broker->draining())));

    // After a start, discovery needs the API server and the Broker's token. With management, so does the Console for its fences.
    const bool hidden =
        now() < state.unknown_until && (!site_.k8s().server().process().running() || site_.was_troubled(troubled::kTokens, 0));
    if (hidden) state.unknown_until = now() + kExitNs;
    const bool late = now() < state.unknown_until && site_.was_troubled(troubled::kApi, 0);
    const bool unfenced = broker != nullptr && broker->serving() && !broker->engine().fences_ready();
    if (unfenced && mounts_another_secret(*pod)) site_.trouble(troubled::kConsole);
    const auto lately = [this](const char* part) { return site_.was_troubled(part, kOnsetNs); };
    site_.set_troubled(
        troubled::way_to(name),
        hidden || late || discovery_is_ahead_ ||
            (unfenced && std::ranges::any_of(std::array{troubled::kConsole, troubled::kApi, troubled::kTokens}, lately)));
  }

  // A Console on a lost Node may still be running, so its successor manages nothing until Kubernetes would have killed it.
  bool is_in_grace_period(const kube::Json& pod) {
    return site_.k8s().now().wall.ns / kSecond <= parse_rfc3339(kube::text_at(pod, {"metadata", "deletionTimestamp"}));
  }

  void note_services() {
    struct Pods {
      bool troubled = false, misleads = false, serves = false;
    };
    std::map<std::string_view, Pods> services{
        {troubled::kProxy, {}}, {troubled::kDiscovery, {}}, {troubled::kConsole, {}}, {troubled::kGateway, {}}};
    for (const Object& pod : site_.k8s().store().all(kind_named("Pod"))) {
      const auto at = services.find(label_of(*pod, "app.kubernetes.io/component"));
      if (at == services.end()) continue;
      const std::string name(kube::name_of(*pod));
      if (at->first == troubled::kProxy && is_going(*pod)) note_ending_proxy(name);
      if (at->first == troubled::kDiscovery && !is_going(*pod) && !runs(pod)) discovery_is_ahead_ = true;
      const bool is = note_pod(name, pod, false) || site_.was_troubled(name, 0);
      at->second.troubled |= is;
      at->second.misleads |= is && (is_ready(*pod) || (at->first == troubled::kConsole && is_in_grace_period(*pod)));
      at->second.serves |= !is && runs(pod);
    }
    discovery_is_ahead_ = discovery_is_ahead_ && site_.was_troubled(troubled::kTokens, 0);
    for (const auto& [service, pods] : services) {
      const bool cause = pods.troubled || site_.was_troubled(service, 0);
      site_.set_troubled(std::string(service), pods.misleads || (cause && !pods.serves));
    }
    if (!site_.was_troubled(troubled::kObjects, kExitNs)) return;
    constexpr std::pair<const char*, const char*> kNeeded[] = {
        {"Service", "q-proxy"},       {"Service", "q-discovery"},      {"Service", "q-brokers"},
        {"ConfigMap", "q-config"},    {"ServiceAccount", "q-runtime"}, {"Role", "q-runtime"},
        {"RoleBinding", "q-runtime"}, {"DaemonSet", "q-proxy"},        {"Deployment", "q-discovery"}};
    const bool missing =
        std::ranges::any_of(kNeeded, [this](const auto& one) { return site_.k8s().find(one.first, one.second) == nullptr; });
    const bool excused = std::ranges::any_of(std::array{troubled::kDeletion, troubled::kControl, troubled::kSpec},
                                             [&](const char* part) { return site_.was_troubled(part, kObeyNs + kStartNs); });
    site_.set_troubled(troubled::kObjects,
                       excused && (missing || !services[troubled::kProxy].serves || !services[troubled::kDiscovery].serves));
  }

  std::map<std::string, Broker> brokers_;  // all that were ever wanted
  std::set<std::string> struck_;           // Pods that have not started since their last fault
  std::set<std::string> orphans_;          // proxy Pods that began to end while an object was missing
  bool discovery_is_ahead_ = false;        // One has started during a rotation, so it lacks the token that Brokers still have.
  std::optional<Instant> changed_;         // when a user last changed the spec or a Secret
};

}  // namespace

std::unique_ptr<Part> troubles(Site& site, Traffic& traffic) { return std::make_unique<Troubles>(site, traffic); }

}  // namespace rq::sim::ops
