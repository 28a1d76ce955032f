// The trial of the diagnosis (sim/cluster/diagnosis_trial.h) in the joint simulation. It comes last, when the other clients have
// left. The user first sets what the fault needs: a small limit on connections, or certificates beside clients without TLS.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <optional>

#include "sim/cluster/diagnosis_trial.h"
#include "sim/operator/ctl_shell.h"
#include "sim/operator/events.h"
#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"
#include "sim/operator/runbook.h"

namespace rq::sim::ops {
namespace {

using cluster::Held;

class JointTrial final : public cluster::DiagnosisTrial {
 public:
  explicit JointTrial(Site& site)
      : DiagnosisTrial(site.world(), static_cast<Held>(site.plan().held)), site_(site), runbook_(site), shell_(site, "on-call") {}

  void go() {
    if (cluster::concerns_certificates(fault_)) site_.tls.install();
    if (cluster::leaks_into_brokers(fault_))
      site_.patch(fmt::format(R"({{"brokerConfig":{{"limits.max_connections":{}}}}})", cluster::kLeakConnectionsMax));
    if (fault_ == Held::leak_at_proxy)
      site_.patch(
          fmt::format(R"({{"podTemplate":{{"proxy":{{"env":[{{"name":"RUSTQUEUE_PROXY_MAX_CONNECTIONS","value":"{}"}}]}}}}}})",
                      cluster::kLeakConnectionsMax));
    if (!settle()) return;
    std::vector<const cluster::Credentials*> credentials{&plain_};
    if (cluster::concerns_certificates(fault_)) credentials.insert(credentials.begin(), &with_tls_);
    const std::vector<std::string> brokers = site_.broker_pods(), proxies = names_of("proxy");
    for (const std::string& pod : brokers) watch_broker(broker_server(pod), credentials, [] { return "q-discovery:4161"; });
    for (const std::string& pod : proxies) watch_proxy(proxy_server(pod), credentials);
    Random draws = world_.random("held");
    broker_ = brokers[draws.below(brokers.size())];
    proxy_ = proxies[draws.below(proxies.size())];
    if (const std::string broken = run(); !broken.empty()) site_.fail(broken);
  }

 private:
  std::vector<std::string> names_of(std::string_view component) {
    std::vector<std::string> names;
    for (const Object& pod : site_.pods(component)) names.emplace_back(kube::name_of(*pod));
    return names;
  }
  Process& process_of(const std::string& pod) { return site_.k8s().process(pod)->process(); }
  Server broker_server(const std::string& pod) {
    return {pod, [host = site_.broker(pod)->config().node.broadcast_address] { return host; }};
  }
  Server proxy_server(const std::string& pod) {
    // A Pod gets a new address when its Node has restarted.
    return {pod, [this, pod] { return site_.k8s().process(pod) != nullptr ? process_of(pod).ip() : pod; }};
  }

  bool settle() {
    site_.disturb(10 * kSecond);
    const auto settled = [this] {
      runbook_.follow();
      return runbook_.unsettled().empty() &&
             std::ranges::all_of(site_.pods("proxy"), [](const Object& pod) { return is_ready(*pod); });
    };
    if (site_.wait(settled, 1'800 * kSecond)) return true;
    site_.fail("JX1: liveness: the cluster does not settle around a held fault: " + runbook_.unsettled());
    return false;
  }

  void begin_fault() override {
    if (cluster::concerns_certificates(fault_)) {
      TlsFiles files = site_.tls.good();
      spoil_tls(fault_, files, site_.k8s().now().wall);
      return replace_certificate(files);
    }
    const Instant until = world_.now() + kHeldNs;
    SimDisk& volume = *site_.k8s().disk("data-" + broker_);
    switch (fault_) {
      case Held::broker_dead:
        return lose_node(site_, std::string(node_of(*site_.k8s().find("Pod", broker_))), Kubelet::Loss::power, kHeldNs);
      case Held::broker_stands_still:
        return stand_still(broker_, until);
      case Held::disk_hangs:
        return each_second(until, [this, &volume, until] {
          volume.faults.stall_ns_max = until - world_.now();
          volume.faults.stall = 1'024;
        });
      case Held::disk_full:
        volume.claims_full = true;
        return;
      case Held::broker_drained:
        return void(site_.patch(fmt::format(R"({{"maintenance":{{"broker":"{}","enabled":true}}}})", broker_)));
      case Held::proxy_dead:
        return each_second(until, [this] { site_.crash(proxy_); });
      case Held::proxy_stands_still:
        return stand_still(proxy_, until);
      case Held::proxy_loses_all_brokers:
        for (const std::string& pod : site_.broker_pods()) world_.partition(process_of(proxy_).name(), process_of(pod).name());
        return;
      case Held::discoveries_dead:
        for (const std::string& pod : names_of("discovery")) stand_still(pod, until);
        return;
      case Held::discoveries_lose_a_broker:
        for (const std::string& pod : names_of("discovery")) world_.partition(process_of(pod).name(), process_of(broker_).name());
        return;
      case Held::client_cut_off:
        return cut_clients_from(broker_, process_of(broker_).name());
      case Held::leak_at_broker:
        return leak(broker_server(broker_), plain_);
      default:
        return leak(proxy_server(proxy_), plain_);
    }
  }

  // A new certificate of the Brokers causes a rollout.
  void replace_certificate(const TlsFiles& files) {
    site_.tls.replace(fault_ >= Held::proxy_certificate_expires ? "proxy" : "broker", files);
    settle();
  }

  // Also after each restart of its container.
  void stand_still(const std::string& pod, Instant until) {
    each_second(until, [this, pod] {
      site_.trouble(pod, 2 * kSecond);
      if (ProgramProcess* process = site_.k8s().process(pod)) process->process().stand_still(2 * kSecond);
    });
  }

  void each_second(Instant until, const std::function<void()>& action) {
    if (world_.now() >= until) return;
    action();
    world_.at(kSecond, [this, until, action] { each_second(until, action); });
  }

  void end_fault() override {
    if (cluster::concerns_certificates(fault_)) return replace_certificate(site_.tls.good());
    SimDisk& volume = *site_.k8s().disk("data-" + broker_);
    volume.claims_full = false;
    volume.faults.stall = 0;
    site_.patch(R"({"maintenance":null})");
  }

  bool wait(const std::function<bool()>& condition, std::int64_t limit_ns) override { return site_.wait(condition, limit_ns); }

  kube::Json doctor() override {
    output_.reset();
    if (site_.failed()) return {};
    shell_.run({.action = ctl::Action::doctor}, [this](const CtlShell::Result& result) { output_ = result.output; });
    if (!wait([this] { return output_.has_value(); }, kHeldNs)) site_.fail("JX1: rustqueuectl does not end");
    world_.note("doctor: " + boost::json::serialize(output_.value_or(kube::Json())));
    return output_.value_or(kube::Json());
  }

  Site& site_;
  Runbook runbook_;
  CtlShell shell_;
  const cluster::Credentials plain_{}, with_tls_{.tls = true};
  std::string broker_, proxy_;  // the Pods that the fault hits
  std::optional<kube::Json> output_;
};

class HeldFault final : public Part {
 public:
  using Part::Part;

  void audit() override {
    if (site_.plan().held == 0) return;
    site_.count("trials of the diagnosis");
    trial_.emplace(site_).go();
  }

 private:
  std::optional<JointTrial> trial_;
};

}  // namespace

std::unique_ptr<Part> held_trial(Site& site, Traffic& traffic) { return std::make_unique<HeldFault>(site, traffic); }

}  // namespace rq::sim::ops
