// Faults of the data path, each in a burst of publishes: killed containers, failed fsyncs, hung disks, power loss during a write,
// and one Broker or discovery Pod that stays broken for good.
#include <algorithm>
#include <utility>

#include "sim/operator/events.h"
#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"

namespace rq::sim::ops {
namespace {

class DataFaults final : public Part {
 public:
  DataFaults(Site& site, Traffic& traffic) : Part(site, traffic), draws_(site.world().random("data faults")) {}

  void begin() override {
    const Plan& plan = site_.plan();
    in_bursts("crashes", plan.crash_ms, &DataFaults::crash);
    in_bursts("fsyncs", plan.sync_ms, &DataFaults::fail_fsyncs);
    in_bursts("hung disks", plan.stall_ms, &DataFaults::hang_disk);
    in_bursts("blackouts", plan.blackout_ms, &DataFaults::arm_blackout);
    site_.on_append.emplace_back([this](const std::string& broker) { on_append(broker); });
    if (plan.lost != 0) site_.world().at(plan.safety_ms / 2 * kMillisecond, [this] { break_for_good(); });
  }

 private:
  void in_bursts(const char* name, std::int64_t mean_ms, void (DataFaults::*fault)()) {
    site_.timetable().every(name, mean_ms, [this, fault](Random& draws) {
      traffic_.stir();
      site_.world().at(static_cast<std::int64_t>(draws.below(200)) * kMillisecond, [this, fault] {
        if (!site_.calm) (this->*fault)();
      });
    });
  }

  // A Pod on a Node that runs; null: there is none.
  Object any_pod(std::string_view component) {
    std::vector<Object> pods = site_.pods(component);
    std::erase_if(pods, [&](const Object& pod) { return node_of(*pod).empty() || site_.k8s().lost(node_of(*pod)); });
    return pods.empty() ? nullptr : pods[draws_.below(pods.size())];
  }

  void crash() {
    constexpr std::string_view kComponents[] = {"broker", "broker", "discovery", "proxy", "console"};
    if (const Object pod = any_pod(kComponents[draws_.below(5)])) site_.crash(kube::name_of(*pod));
  }

  void fail_fsyncs() {
    const Object pod = any_pod("broker");
    SimDisk* volume = pod == nullptr ? nullptr : site_.k8s().disk(std::string("data-").append(kube::name_of(*pod)));
    if (volume == nullptr) return;
    volume->faults.sync_fail = 512;
    site_.disturb(5 * kSecond);
    site_.world().at(2 * kSecond, [volume] { volume->faults.sync_fail = 0; });
  }

  void hang_disk() {
    const Object pod = any_pod("broker");
    const auto ns = static_cast<std::int64_t>(draws_.between(2, 60)) * kSecond;
    if (pod == nullptr) return;
    hang_disk_of(std::string(kube::name_of(*pod)), ns);
    site_.disturb(ns + 10 * kSecond);
  }

  void hang_disk_of(const std::string& pod, std::int64_t ns) {
    SimDisk* volume = site_.k8s().disk("data-" + pod);
    if (volume == nullptr || volume->faults.stall > 0) return;
    site_.count("hung disks");
    site_.ledger().on_freeze(pod, site_.world().now() + (ns + 3 * kSecond));
    hold_calls(site_, *volume, site_.world().now() + ns);
  }

  void arm_blackout() { armed_ = true; }

  // The power fails before the fsync of this write, or around it.
  void on_append(const std::string& broker) {
    if (!std::exchange(armed_, false)) return;
    const auto delay =
        static_cast<std::int64_t>(draws_.below(static_cast<std::uint64_t>(site_.plan().disk_us) + 1)) * kMicrosecond;
    site_.world().at(delay, [this, broker] {
      const Object pod = site_.k8s().find("Pod", broker);
      if (site_.calm || pod == nullptr || node_of(*pod).empty() || site_.k8s().lost(node_of(*pod))) return;
      lose_node(site_, std::string(node_of(*pod)), Kubelet::Loss::power,
                static_cast<std::int64_t>(draws_.between(1, 15)) * kSecond);
    });
  }

  // It waits for a moment at which at least two Brokers serve and none is on its way out.
  void break_for_good() {
    if (site_.calm) return;
    auto brokers = site_.broker_pods();
    const auto serves = [&](const std::string& pod) {
      return site_.k8s().ready(pod) && site_.broker(pod) != nullptr && !site_.broker(pod)->draining() &&
             site_.k8s().disk("data-" + pod)->faults.stall == 0;
    };
    const bool whole = std::ssize(brokers) == site_.replicas() && brokers.size() >= 2 && std::ranges::all_of(brokers, serves);
    const Object pod = site_.plan().lost == 3 ? any_pod("discovery") : whole ? any_pod("broker") : nullptr;
    if (pod == nullptr) return site_.world().at(kSecond, [this] { break_for_good(); });
    const std::string name(kube::name_of(*pod));
    traffic_.stir();
    site_.count("seeds with a part broken for good");
    if (site_.plan().lost == 3) return hang(site_.hung_pod = name);
    site_.lost_broker = name;
    site_.ledger().write_off(name);
    std::erase(brokers, name);
    site_.ledger().keep_channels_of(brokers);
    if (site_.plan().lost == 4) return hang_disk_of(name, 86'400 * kSecond);
    if (site_.plan().lost == 1) {
      DiskFaults& faults = site_.k8s().disk("data-" + name)->faults;
      faults.write_io_error = faults.read_io_error = 1'024;
      site_.crash(name);
    } else {
      site_.lost_node = node_of(*pod);
      site_.lose_node(site_.lost_node, Kubelet::Loss::power);
    }
  }

  // Also after each restart of its container.
  void hang(const std::string& pod) {
    if (ProgramProcess* process = site_.k8s().process(pod)) process->process().stand_still(2 * kSecond);
    site_.world().at(kSecond, [this, pod] { hang(pod); });
  }

  Random draws_;
  bool armed_ = false;
};

}  // namespace

std::unique_ptr<Part> data_faults(Site& site, Traffic& traffic) { return std::make_unique<DataFaults>(site, traffic); }

}  // namespace rq::sim::ops
