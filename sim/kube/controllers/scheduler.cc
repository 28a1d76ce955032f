// The scheduler: gives each Pod the node that has the fewest others, of those that it may run on.
//
// Not modelled: resources, affinity to other Pods, preferences, preemption.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "sim/kube/controllers/placement.h"
#include "sim/kube/controllers/pods.h"
#include "sim/kube/controllers/workloads.h"

namespace rq::sim {
namespace {

namespace json = boost::json;
using kube::Json;

const json::array& rivals_of(const Json& pod) {
  return kube::list_at(pod, {"spec", "affinity", "podAntiAffinity", "requiredDuringSchedulingIgnoredDuringExecution"});
}

// Whether a term of `one` keeps it from nodes with `other`.
bool avoids(const Json& term, const Json& one, const Json& other) {
  const json::array& names = kube::list_at(term, {"namespaces"});
  const Json* home = kube::find(other, {"metadata", "namespace"});
  const bool there =
      names.empty() ? *home == *kube::find(one, {"metadata", "namespace"}) : std::ranges::find(names, *home) != names.end();
  return there && selects(kube::find(term, {"labelSelector"}), other);
}

class Scheduler final : public Controller {
 public:
  Scheduler(Store& store, Random random) : Controller(store, "kube-scheduler"), random_(random) {}
  bool minds(std::string_view kind) const override {
    return kind == "Pod" || kind == "Node" || kind == "PersistentVolumeClaim" || kind == "PersistentVolume" ||
           kind == "StorageClass";
  }

 private:
  struct Resident {
    Object pod;
    std::string node;
  };
  static bool is_waiting(const Json& pod) { return kube::text_at(pod, {"spec", "nodeName"}).empty() && is_active(pod); }

  Instant look(Now) override {
    nodes_ = objects_.all("Node");
    const std::vector<Object> pods = objects_.all("Pod");
    std::erase_if(promised_, [&](const auto& promise) {
      return std::ranges::none_of(pods,
                                  [&](const Object& pod) { return is_waiting(*pod) && kube::uid_of(*pod) == promise.first; });
    });
    for (const Object& pod : pods)
      if (is_waiting(*pod)) place(*pod);
    return Instant::never();
  }

  void place(const Json& pod) {
    reasons_.clear();
    const auto claims = claims_of(pod);
    if (!claims) return refuse(pod);
    running_.clear();
    for (const Object& other : objects_.all("Pod")) {
      std::string node(kube::text_at(*other, {"spec", "nodeName"}));
      if (const auto found = promised_.find(kube::uid_of(*other)); found != promised_.end()) node = found->second;
      if (!has_ended(*other) && !node.empty() && kube::uid_of(*other) != kube::uid_of(pod)) running_.push_back({other, node});
    }
    std::vector<const Json*> fit;
    std::size_t least = SIZE_MAX;
    for (const Object& node : nodes_) {
      if (const char* reason = obstacle(pod, *node, *claims)) {
        ++reasons_[reason];
        continue;
      }
      const std::string_view name = kube::name_of(*node);
      const auto load =
          static_cast<std::size_t>(std::ranges::count_if(running_, [&](const Resident& other) { return other.node == name; }));
      if (load < least) fit.clear();
      if (load <= least) fit.push_back(node.get());
      least = std::min(least, load);
    }
    if (fit.empty()) return refuse(pod);
    const std::string node(kube::name_of(*fit[random_.below(fit.size())]));
    // Volumes that wait for their first user are made for the node that he gets; he follows them there.
    bool waits = false;
    for (const Object& claim : *claims) {
      if (kube::text_at(*claim, {"status", "phase"}) == "Bound") continue;
      waits = true;
      if (kube::text_at(*claim, {"metadata", "annotations", kSelectedNode}).empty())
        objects_.merge(*claim, {{"metadata", {{"annotations", {{view(kSelectedNode), node}}}}}});
    }
    if (waits) {
      promised_.insert_or_assign(std::string(kube::uid_of(pod)), node);
      return;
    }
    objects_.merge(pod, {{"spec", {{"nodeName", node}}}}, "binding");
    tell(pod, "True", "", "");
  }

  // Nothing: one of them is in the way of any node.
  std::optional<std::vector<Object>> claims_of(const Json& pod) {
    std::vector<Object> out;
    for (const Json& volume : kube::list_at(pod, {"spec", "volumes"})) {
      const std::string_view name = kube::text_at(volume, {"persistentVolumeClaim", "claimName"});
      if (name.empty()) continue;
      const Object claim = objects_.find("PersistentVolumeClaim", kube::text_at(pod, {"metadata", "namespace"}), name);
      if (claim == nullptr || is_going(*claim)) {
        reasons_[fmt::format("persistentvolumeclaim \"{}\" not found", name)] = nodes_.size();
        return std::nullopt;
      }
      const Object storage = objects_.find("StorageClass", "", kube::text_at(*claim, {"spec", "storageClassName"}));
      const bool waits = storage != nullptr && kube::text_at(*storage, {"volumeBindingMode"}) == "WaitForFirstConsumer";
      if (kube::text_at(*claim, {"status", "phase"}) != "Bound" && !waits) {
        reasons_["pod has unbound immediate PersistentVolumeClaims"] = nodes_.size();
        return std::nullopt;
      }
      out.push_back(claim);
    }
    return out;
  }

  // What keeps the Pod from the node; null: nothing.
  const char* obstacle(const Json& pod, const Json& node, const std::vector<Object>& claims) {
    if (repelled_by(pod, node) != nullptr) return "node(s) had untolerated taint(s) or were unschedulable";
    if (!wants(pod, node)) return "node(s) didn't match Pod's node affinity/selector";
    for (const Object& claim : claims) {
      const std::string_view chosen = kube::text_at(*claim, {"metadata", "annotations", kSelectedNode});
      const bool bound = kube::text_at(*claim, {"status", "phase"}) == "Bound";
      if (!bound && !chosen.empty() && chosen != kube::name_of(node)) return "node(s) had volume node affinity conflict";
      const Object volume = objects_.find("PersistentVolume", "", kube::text_at(*claim, {"spec", "volumeName"}));
      const Json* terms =
          volume == nullptr ? nullptr : kube::find(*volume, {"spec", "nodeAffinity", "required", "nodeSelectorTerms"});
      if (terms != nullptr && !fits_terms(*terms, node)) return "node(s) had volume node affinity conflict";
    }
    for (const auto& [other, its_node] : running_) {
      const Object home = objects_.find("Node", "", its_node);
      if (home == nullptr) continue;
      const auto together = [&](const Json& term) {
        const std::string_view key = kube::text_at(term, {"topologyKey"});
        return !label_of(node, key).empty() && label_of(node, key) == label_of(*home, key);
      };
      for (const Json& term : rivals_of(pod))
        if (together(term) && avoids(term, pod, *other)) return "node(s) didn't match pod anti-affinity rules";
      for (const Json& term : rivals_of(*other))
        if (together(term) && avoids(term, *other, pod)) return "node(s) didn't satisfy existing pods anti-affinity rules";
    }
    return nullptr;
  }

  void refuse(const Json& pod) {
    std::string text = fmt::format("0/{} nodes are available:", nodes_.size());
    for (const auto& [reason, count] : reasons_) text += fmt::format(" {} {},", count, reason);
    text.back() = '.';
    tell(pod, "False", "Unschedulable", text);
  }

  void tell(const Json& pod, std::string_view state, std::string_view reason, std::string_view message) {
    const Object live = objects_.find("Pod", kube::text_at(pod, {"metadata", "namespace"}), kube::name_of(pod));
    const Json* before = kube::find(*live, {"status"});
    Json status = before == nullptr ? Json(json::object()) : *before;
    set_default(status.get_object(), "phase", "Pending");
    set_condition(status, "PodScheduled", state, reason, message, objects_.now().wall);
    objects_.set_status(pod, std::move(status));
  }

  Random random_;
  std::vector<Object> nodes_;
  std::vector<Resident> running_;
  std::map<std::string, std::string, std::less<>> promised_;  // nodes of Pods that wait for their volumes there, by uid
  std::map<std::string, std::size_t> reasons_;
};

}  // namespace

std::unique_ptr<Controller> scheduler(Store& store, Random random) { return std::make_unique<Scheduler>(store, random); }

}  // namespace rq::sim
