// StatefulSets: Pods with ordinals, each with its own claims, which stay when the Pod goes.
//
// Not modelled: ControllerRevisions (a Pod that is made again during a rolling update always has the newest template), claims
// that are deleted with their set.
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "core/base/text.h"
#include "sim/kube/controllers/pods.h"
#include "sim/kube/controllers/workloads.h"

namespace rq::sim {
namespace {

namespace json = boost::json;
using kube::Json;

class StatefulSets final : public Controller {
 public:
  explicit StatefulSets(Store& store) : Controller(store, "kube-controller-manager") {}
  bool minds(std::string_view kind) const override { return kind == "StatefulSet" || kind == "Pod" || kind == "ServiceAccount"; }

 private:
  // One set, looked at.
  struct View {
    const Json& set;
    std::string_view name, name_space;
    std::string revision;  // of the newest template
    std::int64_t wanted;
    bool in_order;                        // one after the other
    std::map<std::int64_t, Object> pods;  // by ordinal
  };

  Instant look(Now now) override {
    again_ = Instant::never();
    for (const Object& set : objects_.all("StatefulSet")) {
      View view = view_of(*set);
      if (!is_going(*set)) {
        if (replace_ended(view) && make_missing(view) && remove_surplus(view)) update(view);
      }
      tell(view, now);
    }
    return again_;
  }

  View view_of(const Json& set) {
    View out{set,
             kube::name_of(set),
             kube::text_at(set, {"metadata", "namespace"}),
             fmt::format("{}-{}", kube::name_of(set), hash_text(*kube::find(set, {"spec", "template"}))),
             kube::number_at(set, {"spec", "replicas"}).value_or(1),
             kube::text_at(set, {"spec", "podManagementPolicy"}) != "Parallel",
             {}};
    for (const Object& pod : pods_of(objects_, set)) {
      const std::string_view name = kube::name_of(*pod);
      const auto ordinal = parse_decimal(name.substr(name.rfind('-') + 1));
      if (ordinal && name.substr(0, name.rfind('-')) == out.name) out.pods[static_cast<std::int64_t>(*ordinal)] = pod;
    }
    return out;
  }

  // The steps below say whether the next one may follow now.
  bool replace_ended(View& view) {
    const auto ended = std::ranges::find_if(view.pods, [](const auto& pod) { return has_ended(*pod.second); });
    if (ended != view.pods.end() && !is_going(*ended->second)) objects_.remove(*ended->second);
    return ended == view.pods.end() || !view.in_order;
  }

  bool make_missing(const View& view) {
    bool made = false;
    for (std::int64_t ordinal = 0; ordinal < view.wanted; ++ordinal) {
      const auto found = view.pods.find(ordinal);
      if (found == view.pods.end()) {
        if (!make(view, ordinal) || view.in_order) return false;
        made = true;
      } else if (view.in_order && (is_going(*found->second) || !is_ready(*found->second))) {
        return false;
      }
    }
    return !made;
  }

  bool make(const View& view, std::int64_t ordinal) {
    const std::string name = fmt::format("{}-{}", view.name, ordinal);
    Json pod = pod_from(view.set);
    json::object& metadata = members(pod, {"metadata"});
    metadata["name"] = name;
    json::object& labels = members(pod, {"metadata", "labels"});
    labels[sim::view(kRevision)] = view.revision;
    labels["statefulset.kubernetes.io/pod-name"] = name;
    labels["apps.kubernetes.io/pod-index"] = std::to_string(ordinal);
    json::object& spec = members(pod, {"spec"});
    spec["hostname"] = name;
    spec["subdomain"] = sim::view(kube::text_at(view.set, {"spec", "serviceName"}));
    for (const Json& form : kube::list_at(view.set, {"spec", "volumeClaimTemplates"})) {
      if (add_claim(view, form, name, spec)) continue;
      again_ = std::min(again_, objects_.now().mono + kSecond);
      return false;
    }
    const Outcome outcome = objects_.create("Pod", view.name_space, std::move(pod));
    if (outcome.status == 201) return true;
    again_ = std::min(again_, objects_.now().mono + kSecond);  // such as while its ServiceAccount is not there
    complain(objects_, view.set, "StatefulSet",
             fmt::format("create Pod {} in StatefulSet {} failed error: {}", name, view.name,
                         kube::text_at(outcome.body, {"message"})));
    return false;
  }

  // False: there is one that is being deleted, which no new Pod may use.
  bool add_claim(const View& view, const Json& form, std::string_view pod, json::object& spec) {
    const std::string volume(kube::name_of(form)), claim = fmt::format("{}-{}", volume, pod);
    Json& volumes = spec["volumes"];
    if (!volumes.is_array()) volumes = json::array();
    json::array& list = volumes.get_array();
    erase_if(list, [&](const Json& other) { return kube::text_at(other, {"name"}) == volume; });
    list.push_back({{"name", volume}, {"persistentVolumeClaim", {{"claimName", claim}}}});
    if (const Object old = objects_.find("PersistentVolumeClaim", view.name_space, claim)) return !is_going(*old);
    Json made = form;
    json::object& metadata = members(made, {"metadata"});
    metadata["name"] = claim;
    json::object& labels = members(made, {"metadata", "labels"});
    if (const Json* match = kube::find(view.set, {"spec", "selector", "matchLabels"}); match != nullptr && match->is_object())
      for (const auto& [name, value] : match->get_object()) labels[name] = value;
    objects_.create("PersistentVolumeClaim", view.name_space, std::move(made));
    return true;
  }

  // From the highest ordinal down.
  bool remove_surplus(const View& view) {
    for (auto pod = view.pods.rbegin(); pod != view.pods.rend() && pod->first >= view.wanted; ++pod) {
      if (!is_going(*pod->second)) objects_.remove(*pod->second);
      if (view.in_order) return false;
    }
    return true;
  }

  // A rolling update takes the highest old one, when all others are ready. OnDelete waits for somebody else to do it.
  void update(const View& view) {
    if (kube::text_at(view.set, {"spec", "updateStrategy", "type"}) != "RollingUpdate") return;
    const std::int64_t from = kube::number_at(view.set, {"spec", "updateStrategy", "rollingUpdate", "partition"}).value_or(0);
    for (auto pod = view.pods.rbegin(); pod != view.pods.rend() && pod->first >= from; ++pod) {
      if (is_going(*pod->second)) return;
      if (label_of(*pod->second, kRevision) != view.revision) return objects_.remove(*pod->second);
      if (!is_ready(*pod->second)) return;
    }
  }

  void tell(const View& view, Now now) {
    std::int64_t ready = 0, available = 0, updated = 0;
    const std::int64_t min_ready = kube::number_at(view.set, {"spec", "minReadySeconds"}).value_or(0);
    for (const auto& [ordinal, pod] : view.pods) {
      ready += is_ready(*pod);
      available += is_available(*pod, min_ready, now, again_);
      updated += label_of(*pod, kRevision) == view.revision;
    }
    const auto count = static_cast<std::int64_t>(view.pods.size());
    const std::string_view before = kube::text_at(view.set, {"status", "currentRevision"});
    const bool whole = updated == count && ready == count && count == view.wanted;
    json::object status{{"observedGeneration", *kube::find(view.set, {"metadata", "generation"})},
                        {"replicas", count},
                        {"readyReplicas", ready},
                        {"availableReplicas", available},
                        {"updatedReplicas", updated},
                        {"currentReplicas", whole ? count : count - updated},
                        {"currentRevision", before.empty() || whole ? view.revision : std::string(before)},
                        {"updateRevision", view.revision},
                        {"collisionCount", 0}};
    objects_.set_status(view.set, std::move(status));
  }

  Instant again_{};
};

}  // namespace

std::unique_ptr<Controller> stateful_sets(Store& store) { return std::make_unique<StatefulSets>(store); }

}  // namespace rq::sim
