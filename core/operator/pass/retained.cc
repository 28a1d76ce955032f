#include "core/operator/pass/retained.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

#include "core/api/scale_down.h"
#include "core/base/text.h"

namespace rq::op {
namespace {

bool is_marked_empty(const Claim& claim) {
  const Json* mark = claim.annotations.if_contains(to_json(kEmptiedAnnotation));
  return mark != nullptr && *mark == "true";
}

// The status records a completed scale-down of this Broker, and no return since. A reinstall begins without records.
bool was_emptied(const Json& queue, std::uint32_t ordinal) {
  bool emptied = false;
  const auto read = [&](const Json& record) {
    const std::string_view kind = kube::text_at(record, {"kind"}), target = kube::text_at(record, {"target"});
    if (kind == "ScaleUp" && parse_decimal(target) > ordinal) emptied = false;
    if (kind == "ScaleDown" && target == broker_name(kube::name_of(queue), ordinal))
      emptied = api::parse_operation_phase(kube::text_at(record, {"phase"})) == OperationPhase::completed;
  };
  for (const Json& record : kube::list_at(queue, {"status", "operationHistory"})) read(record);
  if (const Json* record = kube::find(queue, {"status", "currentOperation"})) read(*record);
  return emptied;
}

}  // namespace

Step mark_emptied(const Observation& seen, const Claim& claim, bool emptied) {
  Object annotations;
  annotations[to_json(kEmptiedAnnotation)] = emptied ? Json("true") : Json();
  return {.request = {.verb = kube::Verb::merge,
                      .resource = kClaims,
                      .name_space = std::string(kube::text_at(seen.queue, {"metadata", "namespace"})),
                      .name = claim.name,
                      .body = Object{{"metadata", Object{{"annotations", std::move(annotations)}}}},
                      .manager = std::string(kManager)},
          .best_effort = emptied};
}

std::vector<Step> correct_marks(const Observation& seen, std::int64_t brokers) {
  std::vector<Step> out;
  for (const auto* claims : {&seen.claims, &seen.unlabelled_claims})
    for (const Claim& claim : *claims) {
      if (!claim.ordinal || claim.foreign) continue;
      const bool emptied = *claim.ordinal >= brokers && (is_marked_empty(claim) || was_emptied(seen.queue, *claim.ordinal));
      if (emptied != is_marked_empty(claim)) out.push_back(mark_emptied(seen, claim, emptied));
    }
  return out;
}

std::string doubt_about(const Observation& seen, const std::vector<std::string>& orphans) {
  std::set<std::string> doubtful;
  std::int64_t needed = 0;
  for (const Claim& claim : seen.claims) {
    if (!claim.ordinal || std::ranges::find(orphans, claim.name) == orphans.end()) continue;
    if (!claim.has_volume() || is_marked_empty(claim) || was_emptied(seen.queue, *claim.ordinal)) continue;
    doubtful.insert(claim.name);
    needed = std::max(needed, std::int64_t{*claim.ordinal} + 1);
  }
  if (doubtful.empty()) return {};
  return fmt::format(
      "no Broker reads {}, which may hold messages. To deliver them, raise {} to at least {} and label as many "
      "Nodes. If there are none, annotate the PVC with {}=true",
      fmt::join(doubtful, ", "), kCountSetting, needed, kEmptiedAnnotation);
}

Condition orphans_condition(const Observation& seen, const std::vector<std::string>& orphans) {
  if (orphans.empty()) return {api::kOrphans, false, "None", ""};
  const std::string retained = fmt::format("PVCs of removed Brokers are retained: {}", fmt::join(orphans, ", ")),
                    doubt = doubt_about(seen, orphans);
  if (doubt.empty()) return {api::kOrphans, true, "RetainedAfterScaleDown", retained};
  return {api::kOrphans, true, std::string(api::kMayHoldMessages), retained + "; " + doubt};
}

}  // namespace rq::op
