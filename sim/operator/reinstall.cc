// A settled cluster is uninstalled with its operators, and installed over the retained volumes with the default storage feature
// level. The ledger goes on, so the messages that were left are still owed.
//
//  JR1 Every Broker serves again, with the level and the pulling that it had, also if an operator dies meanwhile.
//  JR2 The queue takes the lowest of those levels. They differ if a Broker has started without room for its journal.
//  JR3 No Broker is replaced or restarted for it.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <map>

#include "core/storage/format/new_data.h"
#include "core/storage/format/paths.h"
#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"

namespace rq::sim::ops {
namespace {

class Reinstall final : public Part {
 public:
  using Part::Part;

  // With management, the Console would have to be reinstalled too. Larger messages need their level in the spec.
  void probe() override {
    const Plan& plan = site_.plan();
    const Object queue = site_.queue();
    if (plan.reinstall == 0 || plan.console == 2 || plan.lost != 0) return;
    if (kube::number_at(*queue, {"spec", "maxMessageBytes"}) > 64 << 20) return;
    const Levels before = levels();
    const std::int64_t level = std::ranges::min_element(before, {}, &Levels::value_type::second)->second;
    const std::int64_t brokers = site_.replicas(), pulling = pulling_brokers();
    if (plan.fresh == 0) remove_markers();
    if (!uninstall_and_install(queue->at("spec"))) return;
    const auto serves = [&] { return has_condition(*site_.queue(), "Ready") && site_.replicas() == brokers; };
    if (!holds(site_.wait(serves, kStepNs), "JR1: the cluster does not come back")) return;
    site_.wait([] { return false; }, 30 * kSecond);
    if (!holds(site_.wait(serves, kStepNs), "JR1: the cluster does not stay ready")) return;
    watches_ = false;
    holds(level > 0 && levels() == before, "JR1: a Broker has another level");
    holds(pulling_brokers() == pulling, "JR1: pulling has changed");
    holds(kube::number_at(*site_.queue(), {"status", "activeStorageFeatureLevel"}) == level, "JR2: the queue has another level");
    site_.count(level > 1 ? "reinstalls that adopt a level" : "reinstalls at level 1");
  }

  std::string defect_of_call(const Tap::Request& call, const SeenPass&, const kube::Json&) override {
    const bool drains = call.target == "/v1/drain" && call.body.find(R"("enabled":true)") != call.body.npos;
    return watches_ && drains ? "JR3: it drains a Broker after the reinstall" : "";
  }

 private:
  static constexpr std::int64_t kStepNs = 600 * kSecond;

  using Levels = std::map<std::string, std::int64_t>;  // by Pod; 0 if its Broker does not run

  Levels levels() {
    Levels out;
    for (const std::string& pod : site_.broker_pods())
      out[pod] = site_.broker(pod) == nullptr ? 0 : site_.broker(pod)->engine().identity().active_writer_level;
    RQ_CHECK(!out.empty());
    return out;
  }

  std::int64_t pulling_brokers() {
    return std::ranges::count_if(site_.broker_pods(), [this](const std::string& pod) {
      return site_.broker(pod) != nullptr && site_.broker(pod)->config().queue.http_consumers;
    });
  }

  // The volumes of a real installation of 0.16.0 have none, but this release has created those of the seed.
  void remove_markers() {
    for (const std::string& pod : site_.broker_pods())
      site_.k8s().disk("data-" + pod)->remove(storage::DataPaths("/data").in_root(storage::kNewInstallationMarker));
  }

  bool holds(bool condition, std::string_view otherwise) {
    if (!condition) site_.fail(fmt::format("reinstall: {}", otherwise));
    return condition;
  }

  // The new RustQueue exists at once, since the oracles read it. No operator runs before the old one's objects are collected.
  bool uninstall_and_install(kube::Json spec) {
    for (const auto& [name, one] : site_.operators()) one->kill();
    site_.world().run_for(5 * kSecond);  // for their last requests
    site_.miss_objects();
    for (const std::string& pod : site_.broker_pods()) site_.on_strike(pod);
    site_.k8s().store().remove({&kind_named("RustQueue"), "default", std::string(kQueueName)}, {}, site_.as_user());
    spec.as_object().erase("storageFeatureLevel");
    site_.create("RustQueue", fmt::format(R"({{"apiVersion":"rustqueue.io/v1alpha1","kind":"RustQueue","metadata":{{"name":"q"}},
                                              "spec":{}}})",
                                          boost::json::serialize(spec)));
    const auto is_gone = [this] {
      return std::ranges::all_of(std::array{"broker", "discovery", "proxy"},
                                 [this](const char* each) { return site_.pods(each).empty(); });
    };
    if (!holds(site_.wait(is_gone, kStepNs), "JX1: its Pods stay")) return false;
    for (const auto& [name, one] : site_.operators()) one->boot();
    watches_ = true;
    site_.world().run_for(static_cast<std::int64_t>(site_.world().random("reinstall").below(40'000)) * kMillisecond);
    ProgramProcess& leader = site_.operator_named(site_.holder());
    site_.trouble(troubled::kOperators);
    leader.kill();
    leader.boot();
    return true;
  }

  bool watches_ = false;
};

}  // namespace

std::unique_ptr<Part> reinstall(Site& site, Traffic& traffic) { return std::make_unique<Reinstall>(site, traffic); }

}  // namespace rq::sim::ops
