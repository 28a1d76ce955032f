// The Brokers' volumes: their class, and the way to their size.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "core/kube/quantity.h"
#include "core/operator/pass/preflight.h"

namespace rq::op {
namespace {

using Gate = Verdict::Gate;

constexpr std::int64_t kResizeNs = 60 * kSecond;  // a kubelet does it without a restart where it can

const Json* find_class(const Observation& seen, std::string_view name) {
  const auto at = std::ranges::find_if(seen.classes, [&](const Json* item) { return kube::name_of(*item) == name; });
  return at == seen.classes.end() ? nullptr : *at;
}

std::string names_of_classes(const Observation& seen) {
  std::vector<std::string_view> names;
  for (const Json* item : seen.classes) names.push_back(kube::name_of(*item));
  return names.empty() ? "it has none" : fmt::format("it has {}", fmt::join(names, ", "));
}

bool is_default(const Json* storage_class) {
  for (const std::string_view name :
       {"storageclass.kubernetes.io/is-default-class", "storageclass.beta.kubernetes.io/is-default-class"})
    if (kube::text_at(*storage_class, {"metadata", "annotations", name}) == "true") return true;
  return false;
}

Step grow(const Blueprint& from, const Claim& claim) {
  Object storage{{"storage", to_json(from.spec.storage_size)}};
  return {.request = {.verb = kube::Verb::merge,
                      .resource = kClaims,
                      .name_space = from.name_space,
                      .name = claim.name,
                      .body = Object{{"spec", Object{{"resources", Object{{"requests", std::move(storage)}}}}}},
                      .manager = std::string(kManager)}};
}

// A request that the volume has not reached is no size yet: a failed expansion can be taken back.
std::uint64_t settled_size(const Claim& claim) {
  return claim.capacity == 0 ? claim.requested : std::min(claim.requested, claim.capacity);
}

// A size below that of every volume. Some may stay larger than the size that is wanted: those that an expansion reached before it
// failed on the others and was corrected.
std::string defect_of_size(const Spec& spec, const std::vector<const Claim*>& claims, std::uint64_t wanted) {
  const auto smallest = std::ranges::min_element(claims, {}, [](const Claim* claim) { return settled_size(*claim); });
  if (smallest == claims.end() || wanted >= settled_size(**smallest)) return {};
  const std::uint64_t size = settled_size(**smallest);
  return fmt::format(
      "PVC {} has {} bytes, but spec.storageSize is {}: a volume cannot shrink; set spec.storageSize to {}Gi or more",
      (*smallest)->name, size, spec.storage_size, (size + (1ULL << 30) - 1) >> 30);
}

// Why this claim cannot be as it should; empty: it can.
std::string defect_of(const Blueprint& from, const Observation& seen, const Claim& claim, std::uint64_t wanted) {
  const Spec& spec = from.spec;
  if (!spec.storage_class.empty() && claim.storage_class != spec.storage_class)
    return fmt::format(
        "PVC {} has storage class {}, but spec.storageClassName is {}: a volume cannot change its class; set it back", claim.name,
        claim.storage_class, spec.storage_class);
  if (claim.resize_failed && wanted == claim.requested && wanted > claim.capacity)
    return fmt::format("PVC {} cannot grow to spec.storageSize {}: {}. Set a size that it can have; it has {} bytes", claim.name,
                       spec.storage_size, claim.resize_error, claim.capacity);
  // Where classes cannot be read, the server says whether a volume may grow.
  if (wanted <= claim.requested || !seen.whole_cluster) return {};
  const Json* storage_class = find_class(seen, claim.storage_class);
  if (storage_class != nullptr && kube::flag_at(*storage_class, {"allowVolumeExpansion"})) return {};
  return fmt::format("PVC {} cannot grow to spec.storageSize {}: storage class {} does not allow it", claim.name,
                     spec.storage_size, claim.storage_class);
}

// A server lets a request be lowered only after a failure, and only to more than the volume has.
bool needs_new_request(const Claim& claim, std::uint64_t wanted) {
  const bool corrects = !claim.resize_error.empty() && wanted > claim.capacity;
  return claim.requested < wanted || (claim.requested > wanted && corrects);
}

}  // namespace

// One without a class is no fault by itself: somebody may have made a volume without one for it.
std::string claim_without_class(const Observation& seen) {
  const auto claim =
      std::ranges::find_if(seen.claims, [](const Claim& item) { return item.storage_class.empty() && item.capacity == 0; });
  if (claim == seen.claims.end() || std::ranges::any_of(seen.classes, is_default)) return {};
  const std::string found = seen.whole_cluster ? fmt::format("the cluster has no default one: {}", names_of_classes(seen))
                                               : "kubectl get storageclass shows whether one is the default";
  return fmt::format(
      "PVC {} has no storage class, and {}. Give one the annotation storageclass.kubernetes.io/is-default-class=true, or "
      "delete the RustQueue and its PVCs and name one in spec.storageClassName",
      claim->name, found);
}

VolumesVerdict judge_volumes(const Blueprint& blueprint, const Observation& seen, std::int64_t desired) {
  VolumesVerdict out;
  const Spec& spec = blueprint.spec;
  if (seen.whole_cluster && !spec.storage_class.empty() && find_class(seen, spec.storage_class) == nullptr) {
    out.gate = Gate::error;
    out.message =
        fmt::format("the cluster has no storage class {} of spec.storageClassName: {}; an empty one means the default class",
                    spec.storage_class, names_of_classes(seen));
    return out;
  }
  const std::uint64_t wanted = kube::storage_bytes(spec.storage_size).value_or(0);
  std::vector<const Claim*> in_use;
  for (const Claim& claim : seen.claims) {
    if (!claim.ordinal || *claim.ordinal < desired) {
      in_use.push_back(&claim);
      continue;
    }
    out.orphans.push_back(claim.name);  // Nothing mounts it, so nothing would make it grow.
  }
  std::ranges::sort(out.orphans);
  // Either all claims are changed or none.
  out.message = defect_of_size(spec, in_use, wanted);
  for (const Claim* claim : in_use)
    if (out.message.empty()) out.message = defect_of(blueprint, seen, *claim, wanted);
  if (!out.message.empty()) {
    out.gate = Gate::blocked;
    return out;
  }
  for (const Claim* claim : in_use) {
    if (claim->capacity == 0) continue;  // Its first Pod brings the volume, and until then a server lets nobody change it.
    if (needs_new_request(*claim, wanted)) {
      out.steps.push_back(grow(blueprint, *claim));
    } else if (claim->capacity >= wanted) {
      continue;
    }
    if (claim->waits_since && seen.wall.ns - claim->waits_since->ns >= kResizeNs && claim->ordinal) {
      out.to_restart.insert(broker_name(blueprint.queue, *claim->ordinal));
      continue;
    }
    out.gate = Gate::pending;
    out.message = fmt::format("PVC {} is being resized to {}{}{}", claim->name, spec.storage_size,
                              claim->resize_error.empty() ? "" : "; last error: ", claim->resize_error);
  }
  return out;
}

}  // namespace rq::op
