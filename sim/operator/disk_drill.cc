// One disk of the settled cluster fills up or hangs, or all of them do. Nobody has changed the spec.
//
//  JY11 The queue is Degraded with that cause, names those Brokers, and is in Preflight. No rollout opens, and none fails.
//  JY12 On a full cluster a new Broker becomes ready, and growing the volumes makes the others ready without a restart.
#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <span>

#include "core/api/conditions.h"
#include "sim/operator/errands.h"
#include "sim/operator/events.h"
#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"
#include "sim/operator/runbook.h"

namespace rq::sim::ops {
namespace {

class DiskDrill final : public Part {
 public:
  using Part::Part;

  void audit() override {
    const std::int64_t full = site_.plan().full;
    if (full == 0 || !settle()) return;
    victims_ = site_.broker_pods();
    if (full % 2 == 1) victims_ = {victims_[site_.world().random("disk drill").below(victims_.size())]};
    hangs_ = full > 2;
    before_ = operation();
    holds_ = true;
    for (const std::string& pod : victims_) hangs_ ? hang(pod) : fill(pod, volume_of(pod).capacity);
    if (is_reported() && !hangs_ && add_broker()) grow_volumes();
    holds_ = false;
    if (settle()) site_.count(hangs_ ? "drills with hung disks" : "drills with full disks");
  }

 private:
  static constexpr std::int64_t kNoticeNs = 45 * kSecond;  // a reading of the volume, the kubelet's probes, and a pass
  static constexpr std::int64_t kHeldNs = 90 * kSecond;    // with the notice, longer than the shorter timeouts of a rollout
  static constexpr std::int64_t kCureNs = 300 * kSecond;

  SimDisk& volume_of(const std::string& pod) { return *site_.k8s().disk("data-" + pod); }
  kube::Json operation() const { return site_.queue()->at("status").at("currentOperation"); }

  bool settle() {
    Runbook runbook(site_);
    const auto settled = [&] {
      runbook.follow();
      return runbook.unsettled().empty();
    };
    if (!site_.wait(settled, 1'800 * kSecond))
      site_.fail("JX1: liveness: the cluster does not settle around troubled disks: " + runbook.unsettled());
    return !site_.failed();
  }

  // What fills the volume keeps its size, so a larger one has room.
  void fill(const std::string& pod, std::uint64_t filler_bytes) {
    SimDisk& volume = volume_of(pod);
    volume.claims_full = holds_ && volume.capacity <= filler_bytes;
    if (volume.claims_full) site_.world().at(kSecond, [this, pod, filler_bytes] { fill(pod, filler_bytes); });
  }

  // A hang shows only when it holds a write, and the clients have left. Every call ends when the drill does.
  void hang(const std::string& pod) {
    const Instant until = site_.world().now() + (kNoticeNs + kHeldNs + 2 * kSecond);
    site_.disturb(until - site_.world().now());
    hold_calls(site_, volume_of(pod), until);
    Errands& errands = errands_.emplace_back(site_, "writer-" + pod);
    errands.add({.pod = pod,
                 .method = "POST",
                 .target = "/topic/create?topic=hung",
                 .then = [&errands](const HttpReply&) { errands.stop(); },
                 .once = true});
    errands.run([] {});
  }

  // Empty: the status is as JY11 says.
  std::string untruth() const {
    const Object queue = site_.queue();
    const kube::Json& degraded = *api::find_condition(*queue, api::kDegraded);
    const std::string_view cause = hangs_ ? "StorageStalled" : "DiskPressure";
    if (!has_condition(*queue, "Degraded") || kube::text_at(degraded, {"reason"}) != cause)
      return fmt::format("it is not Degraded by {}", cause);
    for (const std::string& pod : std::span(victims_).first(std::min<std::size_t>(victims_.size(), 5)))
      if (kube::text_at(degraded, {"message"}).find(pod) == std::string_view::npos) return "Degraded does not name " + pod;
    return kube::text_at(*queue, {"status", "phase"}) == "Preflight" ? "" : "the phase is not Preflight";
  }

  bool is_reported() {
    const auto opens = [this] { return operation() != before_; };
    site_.wait(opens, kNoticeNs);
    site_.wait([&] { return opens() || !untruth().empty(); }, kHeldNs);
    const std::string wrong = opens() ? "a rollout opens" : untruth();
    if (!wrong.empty())
      site_.fail(
          fmt::format("JY11: {} of {} disks {}, and {}", victims_.size(), site_.replicas(), hangs_ ? "hang" : "are full", wrong));
    return !site_.failed();
  }

  bool add_broker() {
    const std::int64_t brokers = site_.replicas();
    const std::string added = fmt::format("q-{}", brokers);
    // A retained volume may keep a new Broker from every Node.
    if (site_.k8s().find("PersistentVolumeClaim", "data-" + added) != nullptr) return true;
    site_.patch(fmt::format(R"({{"minBrokers":{0},"maxBrokers":{0}}})", brokers + 1));
    site_.add_node("roomy");
    const auto serves = [&] {
      return site_.k8s().ready(added) && untruth().empty() && kube::text_at(operation(), {"phase"}) == "Completed";
    };
    if (!site_.wait(serves, kCureNs)) site_.fail(fmt::format("JY12: {} is not added beside full disks", added));
    site_.count("Brokers added beside full disks");
    return !site_.failed();
  }

  void grow_volumes() {
    const auto uids = [this] {
      std::string out;
      for (const Object& pod : site_.pods("broker")) out += kube::uid_of(*pod);
      return out;
    };
    const std::string before = uids();
    for (const std::string& pod : victims_)
      site_.gigabytes = std::max(site_.gigabytes, static_cast<std::int64_t>(volume_of(pod).capacity >> 30));
    site_.gigabytes *= 2;
    ask_for_size(site_);
    const auto cured = [this] {
      return site_.is_observed() && has_condition(*site_.queue(), "Ready") && !has_condition(*site_.queue(), "Degraded");
    };
    if (!site_.wait(cured, kCureNs)) site_.fail("JY12: larger volumes do not end the disk pressure");
    if (uids() != before) site_.fail("JY12: a Broker is replaced while its volume grows");
  }

  std::vector<std::string> victims_;
  std::deque<Errands> errands_;
  kube::Json before_;  // the operation
  bool hangs_ = false, holds_ = false;
};

}  // namespace

std::unique_ptr<Part> disk_drill(Site& site, Traffic& traffic) { return std::make_unique<DiskDrill>(site, traffic); }

}  // namespace rq::sim::ops
