// Deployments: one ReplicaSet for each template, and the way from the old ones to the newest, with maxSurge and maxUnavailable.
//
// Not modelled: Recreate, pausing, progress deadlines, rolling back.
#include <algorithm>

#include "sim/kube/controllers/pods.h"
#include "sim/kube/controllers/workloads.h"

namespace rq::sim {
namespace {

namespace json = boost::json;
using kube::Json;

constexpr std::string_view kHash = "pod-template-hash";

std::int64_t replicas_of(const Json& set) { return kube::number_at(set, {"spec", "replicas"}).value_or(0); }
std::int64_t told(const Json& set, std::string_view name) { return kube::number_at(set, {"status", name}).value_or(0); }

class Deployments final : public Controller {
 public:
  explicit Deployments(Store& store) : Controller(store, "kube-controller-manager") {}
  bool minds(std::string_view kind) const override { return kind == "Deployment" || kind == "ReplicaSet"; }

 private:
  Instant look(Now) override {
    for (const Object& deployment : objects_.all("Deployment")) {
      const std::string hash = hash_text(*kube::find(*deployment, {"spec", "template"}));
      Object newest;
      std::vector<Object> old;
      for (const Object& set : objects_.all("ReplicaSet", kube::text_at(*deployment, {"metadata", "namespace"}))) {
        if (!is_owned(*set, kube::uid_of(*deployment))) continue;
        if (label_of(*set, kHash) == hash) {
          newest = set;
        } else {
          old.push_back(set);
        }
      }
      if (!is_going(*deployment)) {
        if (newest == nullptr) {
          make(*deployment, hash, old);
        } else {
          roll(*deployment, *newest, old);
          forget(*deployment, old);
        }
      }
      tell(*deployment, newest, old);
    }
    return Instant::never();
  }

  // How many there may be, and how many have to be available.
  static std::int64_t most(const Json& deployment) {
    const std::int64_t wanted = replicas_of(deployment);
    return wanted + share_of(deployment, {"spec", "strategy", "rollingUpdate", "maxSurge"}, wanted, true);
  }
  static std::int64_t least(const Json& deployment) {
    const std::int64_t wanted = replicas_of(deployment);
    return wanted - share_of(deployment, {"spec", "strategy", "rollingUpdate", "maxUnavailable"}, wanted, false);
  }
  static std::int64_t sum(const std::vector<Object>& sets) {
    std::int64_t out = 0;
    for (const Object& set : sets) out += replicas_of(*set);
    return out;
  }

  void make(const Json& deployment, const std::string& hash, const std::vector<Object>& old) {
    Json form = *kube::find(deployment, {"spec", "template"}), selector = *kube::find(deployment, {"spec", "selector"});
    members(form, {"metadata", "labels"})[view(kHash)] = hash;
    members(selector, {"matchLabels"})[view(kHash)] = hash;
    const std::int64_t room = std::max<std::int64_t>(0, most(deployment) - sum(old));
    const Json labels = *kube::find(form, {"metadata", "labels"});
    json::object spec{{"replicas", std::min(room, replicas_of(deployment))},
                      {"minReadySeconds", kube::number_at(deployment, {"spec", "minReadySeconds"}).value_or(0)},
                      {"selector", std::move(selector)},
                      {"template", std::move(form)}};
    json::object metadata{{"name", std::string(kube::name_of(deployment)) + "-" + hash},
                          {"labels", labels},
                          {"ownerReferences", json::array{owner_reference(deployment)}}};
    objects_.create("ReplicaSet", kube::text_at(deployment, {"metadata", "namespace"}),
                    {{"metadata", std::move(metadata)}, {"spec", std::move(spec)}});
  }

  void scale(const Json& set, std::int64_t replicas) {
    if (replicas != replicas_of(set)) objects_.merge(set, {{"spec", {{"replicas", replicas}}}});
  }

  void roll(const Json& deployment, const Json& newest, const std::vector<Object>& old) {
    const std::int64_t wanted = replicas_of(deployment), now = replicas_of(newest);
    if (const std::int64_t seconds = kube::number_at(deployment, {"spec", "minReadySeconds"}).value_or(0);
        seconds != kube::number_at(newest, {"spec", "minReadySeconds"}).value_or(0)) {
      objects_.merge(newest, {{"spec", {{"minReadySeconds", seconds}}}});
      return;
    }
    if (now > wanted) return scale(newest, wanted);
    const std::int64_t room = std::max<std::int64_t>(0, most(deployment) - now - sum(old));
    if (now < wanted && room > 0) return scale(newest, std::min(wanted, now + room));
    // Old ones go: first those that are not available anyway, then as many as the available new ones make up for.
    std::int64_t spare = now + sum(old) - least(deployment) - (now - told(newest, "availableReplicas"));
    for (const bool useless : {true, false}) {
      for (const Object& set : old) {
        const std::int64_t unavailable = replicas_of(*set) - told(*set, "availableReplicas");
        const std::int64_t gone = std::min(spare, useless ? unavailable : replicas_of(*set));
        if (gone <= 0) continue;
        return scale(*set, replicas_of(*set) - gone);  // the rest at the next look, with new figures
      }
    }
  }

  void forget(const Json& deployment, const std::vector<Object>& old) {
    std::int64_t kept = 0;
    for (const Object& set : old) {
      if (replicas_of(*set) > 0 || told(*set, "replicas") > 0) continue;
      if (++kept > kube::number_at(deployment, {"spec", "revisionHistoryLimit"}).value_or(10)) objects_.remove(*set);
    }
  }

  void tell(const Json& deployment, const Object& newest, const std::vector<Object>& old) {
    std::vector<Object> all = old;
    if (newest != nullptr) all.push_back(newest);
    std::int64_t count = 0, ready = 0, available = 0;
    for (const Object& set : all) {
      count += told(*set, "replicas");
      ready += told(*set, "readyReplicas");
      available += told(*set, "availableReplicas");
    }
    const Json* before = kube::find(deployment, {"status"});
    Json status = before == nullptr ? Json(json::object()) : *before;
    json::object& members = status.get_object();
    members["observedGeneration"] = *kube::find(deployment, {"metadata", "generation"});
    members["replicas"] = count;
    members["updatedReplicas"] = newest == nullptr ? 0 : told(*newest, "replicas");
    members["readyReplicas"] = ready;
    members["availableReplicas"] = available;
    members["unavailableReplicas"] = std::max<std::int64_t>(0, std::max(count, replicas_of(deployment)) - available);
    const bool enough = available >= least(deployment);
    set_condition(status, "Available", enough ? "True" : "False",
                  enough ? "MinimumReplicasAvailable" : "MinimumReplicasUnavailable", "", objects_.now().wall);
    objects_.set_status(deployment, std::move(status));
  }
};

}  // namespace

std::unique_ptr<Controller> deployments(Store& store) { return std::make_unique<Deployments>(store); }

}  // namespace rq::sim
