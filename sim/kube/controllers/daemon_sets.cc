// DaemonSets: one Pod on each node that fits, also on one that is cordoned or lost, and the way to a new template: with maxSurge
// the old Pod goes when the new one beside it is available.
//
// The controller puts its Pods on their nodes itself. Not modelled: ports of the host, which two Pods cannot share.
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "sim/kube/controllers/placement.h"
#include "sim/kube/controllers/pods.h"
#include "sim/kube/controllers/workloads.h"

namespace rq::sim {
namespace {

namespace json = boost::json;
using kube::Json;

class DaemonSets final : public Controller {
 public:
  explicit DaemonSets(Store& store) : Controller(store, "kube-controller-manager") {}
  bool minds(std::string_view kind) const override {
    return kind == "DaemonSet" || kind == "Pod" || kind == "Node" || kind == "ServiceAccount";
  }

 private:
  struct Seat {  // what a node has of a set
    Object node, old, fresh;
    std::vector<Object> surplus;
  };
  struct View {
    const Json& set;
    std::string revision;
    std::int64_t min_ready;
    std::map<std::string, Seat, std::less<>> seats;  // by node
  };

  Instant look(Now now) override {
    again_ = Instant::never();
    for (const Object& set : objects_.all("DaemonSet")) {
      View view{*set,
                hash_text(*kube::find(*set, {"spec", "template"})),
                kube::number_at(*set, {"spec", "minReadySeconds"}).value_or(0),
                {}};
      const Json like = sample(*set);
      for (const Object& node : objects_.all("Node"))
        if (wants(like, *node) && repelled_by(like, *node) == nullptr) view.seats[std::string(kube::name_of(*node))].node = node;
      seat(view);
      if (!is_going(*set)) {
        fill(view);
        update(view, now);
      }
      tell(view, now);
    }
    return again_;
  }

  // A Pod of the set before it has a node. It tolerates whatever befalls one.
  static Json sample(const Json& set) {
    Json pod = pod_from(set);
    Json& list = members(pod, {"spec"})["tolerations"];
    if (!list.is_array()) list = json::array();
    for (const std::string_view key : {std::string_view("node.kubernetes.io/not-ready"), kUnreachable, kUnschedulable})
      list.get_array().push_back({{"key", sim::view(key)}, {"operator", "Exists"}});
    return pod;
  }

  void seat(View& view) {
    for (const Object& pod : pods_of(objects_, view.set)) {
      const auto seat = view.seats.find(kube::text_at(*pod, {"spec", "nodeName"}));
      if (seat == view.seats.end() || has_ended(*pod)) {  // it does not belong there any more
        if (!is_going(*pod)) objects_.remove(*pod);
        continue;
      }
      if (is_going(*pod)) continue;
      Object& place = label_of(*pod, kRevision) == view.revision ? seat->second.fresh : seat->second.old;
      if (place != nullptr) {
        objects_.remove(*pod);
      } else {
        place = pod;
      }
    }
  }

  bool available(const View& view, const Object& pod, Now now) {
    return pod != nullptr && is_available(*pod, view.min_ready, now, again_);
  }

  void fill(View& view) {
    for (auto& [node, seat] : view.seats)
      if (seat.old == nullptr && seat.fresh == nullptr) make(view, node);
  }

  bool make(const View& view, std::string_view node) {
    Json pod = sample(view.set);
    json::object& metadata = members(pod, {"metadata"});
    metadata["generateName"] = fmt::format("{}-", kube::name_of(view.set));
    members(pod, {"metadata", "labels"})[sim::view(kRevision)] = view.revision;
    members(pod, {"spec"})["nodeName"] = sim::view(node);
    const Outcome outcome = objects_.create("Pod", kube::text_at(view.set, {"metadata", "namespace"}), std::move(pod));
    if (outcome.status == 201) return true;
    again_ = std::min(again_, objects_.now().mono + kSecond);
    complain(objects_, view.set, "DaemonSet", fmt::format("Error creating: {}", kube::text_at(outcome.body, {"message"})));
    return false;
  }

  void update(View& view, Now now) {
    if (kube::text_at(view.set, {"spec", "updateStrategy", "type"}) != "RollingUpdate") return;
    const auto whole = static_cast<std::int64_t>(view.seats.size());
    std::int64_t surge = share_of(view.set, {"spec", "updateStrategy", "rollingUpdate", "maxSurge"}, whole, true);
    std::int64_t spare = share_of(view.set, {"spec", "updateStrategy", "rollingUpdate", "maxUnavailable"}, whole, true);
    const bool surges = surge > 0;
    for (const auto& [node, seat] : view.seats) {
      surge -= seat.old != nullptr && seat.fresh != nullptr;
      spare -= !available(view, seat.old, now) && !available(view, seat.fresh, now);
    }
    for (const auto& [node, seat] : view.seats) {
      if (seat.old == nullptr) continue;
      const bool serves = available(view, seat.old, now);
      if (seat.fresh != nullptr) {
        if (available(view, seat.fresh, now) || !serves) objects_.remove(*seat.old);
      } else if (surges && (surge > 0 || !serves)) {
        surge -= serves && make(view, node);
        if (!serves) make(view, node);
      } else if (!surges && (spare > 0 || !serves)) {
        spare -= serves;
        objects_.remove(*seat.old);
      }
    }
  }

  void tell(const View& view, Now now) {
    std::int64_t current = 0, ready = 0, able = 0, updated = 0;
    for (const auto& [node, seat] : view.seats) {
      current += seat.old != nullptr || seat.fresh != nullptr;
      updated += seat.fresh != nullptr;
      ready += (seat.old != nullptr && is_ready(*seat.old)) || (seat.fresh != nullptr && is_ready(*seat.fresh));
      able += available(view, seat.old, now) || available(view, seat.fresh, now);
    }
    const auto wanted = static_cast<std::int64_t>(view.seats.size());
    objects_.set_status(view.set, json::object{{"observedGeneration", *kube::find(view.set, {"metadata", "generation"})},
                                               {"desiredNumberScheduled", wanted},
                                               {"currentNumberScheduled", current},
                                               {"numberMisscheduled", 0},
                                               {"updatedNumberScheduled", updated},
                                               {"numberReady", ready},
                                               {"numberAvailable", able},
                                               {"numberUnavailable", wanted - able}});
  }

  Instant again_{};
};

}  // namespace

std::unique_ptr<Controller> daemon_sets(Store& store) { return std::make_unique<DaemonSets>(store); }

}  // namespace rq::sim
