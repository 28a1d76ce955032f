#include "core/operator/pass/placement.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/operator/objects/names.h"
#include "core/operator/pass/node_fit.h"

namespace rq::op {

Placement::Placement(const Observation& seen, const Spec& spec, std::int64_t current, std::int64_t desired)
    : seen_(seen), spec_(spec), current_(current), desired_(desired), tolerations_(spec.tolerations) {
  if (const auto label = label_pair(spec.node_selector)) std::tie(label_key_, label_value_) = *label;
  tolerations_.insert(tolerations_.end(), spec.broker.tolerations.begin(), spec.broker.tolerations.end());
  // Admission adds the same tolerations to every Broker Pod.
  if (!seen.brokers.empty())
    tolerations_.insert(tolerations_.end(), seen.brokers[0].tolerations.begin(), seen.brokers[0].tolerations.end());
  for (const auto* claims : {&seen.unlabelled_claims, &seen.claims})
    for (const Claim& item : *claims)
      if (item.ordinal) claims_[*item.ordinal] = &item;
  for (const Pod& pod : seen.brokers) {
    const Json* node = node_named(pod.node);
    if (node != nullptr && pod.ordinal && *pod.ordinal < current && !domain_of(*node).empty())
      residents_.emplace(domain_of(*node), &pod);
  }
}

// ---- Nodes and volumes

const Json* Placement::node_named(const std::string& name) const {
  if (seen_.nodes == nullptr) return nullptr;
  const auto at = seen_.nodes->find(name);
  return at == seen_.nodes->end() ? nullptr : &at->second;
}

const Claim* Placement::claim(std::int64_t ordinal) const {
  const auto at = claims_.find(ordinal);
  return at == claims_.end() ? nullptr : at->second;
}

bool Placement::has_volume(std::int64_t ordinal) const { return claim(ordinal) != nullptr && claim(ordinal)->has_volume(); }

const Json* Placement::volume_of(std::int64_t ordinal) const {
  if (seen_.volumes == nullptr || claim(ordinal) == nullptr) return nullptr;
  const auto at = seen_.volumes->find(claim(ordinal)->volume);
  return at == seen_.volumes->end() ? nullptr : &at->second;
}

bool Placement::reaches(std::int64_t ordinal, const Json& node, bool if_unknown) const {
  if (!has_volume(ordinal)) return true;
  const Json* volume = volume_of(ordinal);
  return volume == nullptr ? if_unknown : volume_fits(*volume, node);
}

bool Placement::is_eligible(const Json& node) const {
  return kube::text_at(node, {"metadata", "labels", label_key_}) == label_value_;
}

std::string_view Placement::domain_of(const Json& node) const {
  return kube::text_at(node, {"metadata", "labels", spec_.topology_key});
}

// Why a new Broker Pod cannot run on this Node once `leaving` is gone; empty: it can.
std::string Placement::defect_of_node(const Json& node, const Pod* leaving) const {
  if (!is_eligible(node)) return fmt::format("lacks the label {}={}", label_key_, label_value_);
  if (!is_node_ready(node)) return "is not ready";
  if (const std::string_view taint = repelling_taint(node, tolerations_); !taint.empty())
    return taint.ends_with("/unschedulable") ? "is cordoned" : fmt::format("has the taint {}", taint);
  for (auto [at, end] = residents_.equal_range(domain_of(node)); at != end; ++at)
    if (at->second != leaving) return fmt::format("shares its {} with the Node of {}", spec_.topology_key, at->second->name);
  return {};
}

bool Placement::is_lost(const Pod& pod) const {
  if (!pod.node.empty()) return seen_.lost_nodes.contains(pod.node);
  return seen_.nodes != nullptr && pod.ordinal && volume_of(*pod.ordinal) != nullptr &&
         std::ranges::none_of(*seen_.nodes, [&](const auto& node) {
           return is_node_ready(node.second) && reaches(*pod.ordinal, node.second, true);
         });
}

bool Placement::is_stranded(const Pod& pod) const {
  if (!pod.unschedulable || !pod.ordinal || !has_volume(*pod.ordinal) || seen_.nodes == nullptr) return false;
  return std::ranges::none_of(*seen_.nodes, [&](const auto& named) {
    const Json& node = named.second;
    return is_eligible(node) && repelling_taint(node, tolerations_).empty() && reaches(*pod.ordinal, node, true);
  });
}

// ---- before a Pod is deleted

std::optional<Hazard> Placement::claim_hazard(const Pod& pod) const {
  const Claim* own = pod.ordinal ? claim(*pod.ordinal) : nullptr;
  if (own == nullptr || !own->terminating || pod.node.empty()) return std::nullopt;
  return Hazard{
      Hazard::kClaim,
      fmt::format("PVC {} is being deleted and goes with its messages when Pod {} ends, so the operator does not replace "
                  "that Pod. Set the reclaim policy of PersistentVolume {} to Retain, or empty the Broker with "
                  "spec.maintenance; then delete the Pod",
                  own->name, pod.name, own->volume)};
}

std::optional<Hazard> Placement::node_hazard(const Pod& pod) const {
  if (seen_.nodes == nullptr || !pod.ordinal || *pod.ordinal >= desired_ || !has_volume(*pod.ordinal) || is_lost(pod))
    return std::nullopt;
  const Json* home = node_named(pod.node);
  if (home != nullptr && is_eligible(*home)) return std::nullopt;
  for (const auto& [name, node] : *seen_.nodes) {
    if (!reaches(*pod.ordinal, node, false)) continue;
    if (is_eligible(node)) return std::nullopt;
    if (home == nullptr) home = &node;
  }
  if (home == nullptr) return std::nullopt;
  std::string message = fmt::format(
      "the volume of {0} is on Node {1}, which lacks the label {2}={3}, so {0} cannot restart: kubectl label node {1} {2}={3}",
      pod.name, kube::name_of(*home), label_key_, label_value_);
  // The first Broker beyond the target runs on the Node that was meant, or has left its volume there.
  for (const auto& [name, node] : *seen_.nodes)
    if (is_eligible(node) && has_volume(desired_) && reaches(desired_, node, false))
      return Hazard{
          Hazard::kNode,
          message + fmt::format(". To scale down, lower {}, and unlabel Node {} of the highest Broker once that has gone",
                                kCountSetting, name)};
  return Hazard{Hazard::kNode, std::move(message)};
}

std::optional<Hazard> Placement::hazard() const {
  for (const Pod& pod : seen_.brokers)
    if (auto found = claim_hazard(pod)) return found;
  for (const Pod& pod : seen_.brokers)
    if (auto found = node_hazard(pod)) return found;
  return std::nullopt;
}

std::string Placement::restart_obstacle(const Pod& pod) const {
  if (const auto found = claim_hazard(pod)) return found->message;
  const Json* home = node_named(pod.node);
  if (home == nullptr || !pod.ordinal) return {};
  const std::string defect = defect_of_node(*home, &pod);
  if (defect.empty()) return {};
  for (const auto& [name, node] : *seen_.nodes)
    if (is_eligible(node) && reaches(*pod.ordinal, node, false) && defect_of_node(node, &pod).empty()) return {};
  if (const auto found = node_hazard(pod)) return found->message;
  return fmt::format("{} is not replaced, because it could not start again: its Node {} {}, and no free Node can use its volume",
                     pod.name, pod.node, defect);
}

// ---- scaling

bool Placement::gains_node_by_scale_down(const Pod& pod) const {
  return pod.unschedulable && pod.ordinal && std::ranges::any_of(seen_.brokers, [&](const Pod& leaving) {
           const Json* node = node_named(leaving.node);
           return leaving.ordinal >= desired_ && node != nullptr && reaches(*pod.ordinal, *node, true) &&
                  defect_of_node(*node, &leaving).empty();
         });
}

// A cordon does not count, because a drain begins with one and ends without it.
const Pod* Placement::rival() const {
  for (const Pod& pod : seen_.brokers) {
    if (!pod.unschedulable || pod.ordinal < desired_ || pod.ordinal >= current_) continue;
    for (const Pod& staying : seen_.brokers) {
      const Json* node = staying.ordinal < desired_ ? node_named(staying.node) : nullptr;
      if (node != nullptr && is_eligible(*node) && reaches(*pod.ordinal, *node, false)) return &pod;
    }
  }
  return nullptr;
}

const Pod* Placement::displaced() const {
  const auto at = std::ranges::find_if(
      seen_.brokers, [this](const Pod& pod) { return pod.ordinal < desired_ && gains_node_by_scale_down(pod); });
  return at == seen_.brokers.end() ? nullptr : &*at;
}

// The name of a Broker that has a volume and is about to need a Node; empty: there is none.
std::string Placement::broker_without_node() const {
  for (std::int64_t ordinal = 0; ordinal < current_; ++ordinal) {
    const auto pod = std::ranges::find_if(seen_.brokers, [&](const Pod& item) { return item.ordinal == ordinal; });
    const bool settled = pod != seen_.brokers.end() && ((!pod->node.empty() && !pod->terminating) || is_lost(*pod));
    if (!settled && has_volume(ordinal)) return broker_name(kube::name_of(seen_.queue), static_cast<std::uint32_t>(ordinal));
  }
  return {};
}

// Removes a Node that this Broker can use from `free`, with all others of its topology domain. False: there is none.
bool Placement::take_node(std::vector<const Json*>& free, std::int64_t ordinal) const {
  const auto at = std::ranges::find_if(free, [&](const Json* node) { return reaches(ordinal, *node, true); });
  if (at == free.end()) return false;
  const std::string_view domain = domain_of(**at);
  free.erase(at);
  if (!domain.empty()) std::erase_if(free, [&](const Json* node) { return domain_of(*node) == domain; });
  return true;
}

Growth Placement::growth() const {
  if (desired_ <= current_) return {current_};
  if (current_ == 0) {
    // Brokers with retained volumes start first.
    std::int64_t retained = desired_;
    while (retained > 0 && !has_volume(retained - 1)) --retained;
    return {retained > 0 ? retained : desired_};
  }
  if (const std::string waiting = broker_without_node(); !waiting.empty())
    return {current_, fmt::format("{} has a volume and needs its Node first", waiting)};
  std::vector<const Json*> free;
  if (seen_.nodes != nullptr)
    for (const auto& [name, node] : *seen_.nodes)
      if (is_eligible(node) && defect_of_node(node, nullptr).empty()) free.push_back(&node);
  // In a surge upgrade, the spare Node is for the Broker whose Node is being drained.
  for (const Pod& pod : seen_.brokers)
    if (const Json* node = node_named(pod.node);
        node != nullptr && pod.ordinal && kube::flag_at(*node, {"spec", "unschedulable"}))
      take_node(free, *pod.ordinal);
  bool reuses = false;
  for (std::int64_t next = current_; next < desired_; ++next) {
    if (reuses && !has_volume(next)) return {next, "Brokers with retained volumes start first"};
    reuses |= has_volume(next);
    // Below the minimum a Pending Pod is wanted: it makes an autoscaler add a Node.
    if (take_node(free, next) || seen_.nodes == nullptr || next < spec_.min_brokers) continue;
    if (free.empty())
      return {next, "the other labelled Nodes are not ready, tainted, cordoned, or needed by Brokers that exist already"};
    return {next,
            fmt::format("no free labelled Node can use the retained PVC {}: label the Node of its volume, or delete the PVC",
                        claim(next)->name)};
  }
  return {desired_};
}

}  // namespace rq::op
