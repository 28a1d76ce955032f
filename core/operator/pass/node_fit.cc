#include "core/operator/pass/node_fit.h"

#include <algorithm>
#include <utility>

namespace rq::op {
namespace {

bool is_tolerated(std::string_view key, std::string_view value, std::string_view effect, const boost::json::array& tolerations) {
  return std::ranges::any_of(tolerations, [&](const kube::Json& toleration) {
    const auto is_open_or = [&](std::string_view member, std::string_view wanted) {
      return kube::text_at(toleration, {member}).empty() || kube::text_at(toleration, {member}) == wanted;
    };
    const bool any_value = kube::text_at(toleration, {"operator"}) == "Exists";
    return is_open_or("effect", effect) &&
           (any_value ? is_open_or("key", key)
                      : kube::text_at(toleration, {"key"}) == key && kube::text_at(toleration, {"value"}) == value);
  });
}

// `value` is null where the Node lacks the label. Gt and Lt are taken to hold.
bool meets(const kube::Json& requirement, const kube::Json* value) {
  const std::string_view how = kube::text_at(requirement, {"operator"});
  const auto& values = kube::list_at(requirement, {"values"});
  const bool listed = value != nullptr && std::ranges::find(values, *value) != values.end();
  if (how == "In" || how == "NotIn") return listed == (how == "In");
  return (value != nullptr) == (how != "DoesNotExist");
}

}  // namespace

std::string_view repelling_taint(const kube::Json& node, const boost::json::array& tolerations) {
  constexpr std::string_view kCordon = "node.kubernetes.io/unschedulable";
  if (kube::flag_at(node, {"spec", "unschedulable"}) && !is_tolerated(kCordon, "", "NoSchedule", tolerations)) return kCordon;
  for (const kube::Json& taint : kube::list_at(node, {"spec", "taints"})) {
    const std::string_view key = kube::text_at(taint, {"key"}), effect = kube::text_at(taint, {"effect"});
    if (effect != "PreferNoSchedule" && !is_tolerated(key, kube::text_at(taint, {"value"}), effect, tolerations)) return key;
  }
  return {};
}

// Drivers of local disks name the Node under a label of their own, so the volume is tried on a Node that differs only in its
// names.
bool volume_is_on(const kube::Json& volume, const kube::Json& node) {
  if (kube::find(volume, {"spec", "hostPath"}) != nullptr) return true;
  const std::string_view name = kube::name_of(node), host = kube::text_at(node, {"metadata", "labels", "kubernetes.io/hostname"});
  boost::json::object labels;
  if (const kube::Json* own = kube::find(node, {"metadata", "labels"}); own != nullptr && own->is_object())
    labels = own->get_object();
  for (auto& label : labels)
    if (const std::string_view value = kube::text_at(label.value(), {}); value == name || (value == host && !host.empty()))
      label.value() = "another-node";
  return !volume_fits(volume, boost::json::object{{"metadata", {{"name", "another-node"}, {"labels", std::move(labels)}}}});
}

bool volume_fits(const kube::Json& volume, const kube::Json& node) {
  const auto& terms = kube::list_at(volume, {"spec", "nodeAffinity", "required", "nodeSelectorTerms"});
  const auto by_label = [&](const kube::Json& requirement) {
    return meets(requirement, kube::find(node, {"metadata", "labels", kube::text_at(requirement, {"key"})}));
  };
  const auto by_name = [&](const kube::Json& requirement) { return meets(requirement, kube::find(node, {"metadata", "name"})); };
  return terms.empty() || std::ranges::any_of(terms, [&](const kube::Json& term) {
           return std::ranges::all_of(kube::list_at(term, {"matchExpressions"}), by_label) &&
                  std::ranges::all_of(kube::list_at(term, {"matchFields"}), by_name);
         });
}

}  // namespace rq::op
