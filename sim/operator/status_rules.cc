#include "sim/operator/status_rules.h"

#include <fmt/format.h>

#include "core/base/utc.h"

namespace rq::sim::ops {

namespace {

using kube::Json;

bool waits_for_people(std::string_view phase) {
  return phase == "Paused" || phase == "AwaitingCanaryApproval" || phase == "Blocked";
}

// Its id; empty: the last rollout has not failed.
std::string_view failed_rollout(const Json& queue) {
  std::string_view out;
  const auto note = [&out](const Json& operation) {
    if (!kube::text_at(operation, {"kind"}).starts_with("Roll")) return;
    out = kube::text_at(operation, {"phase"}) == "Failed" ? kube::text_at(operation, {"id"}) : std::string_view();
  };
  for (const Json& operation : kube::list_at(queue, {"status", "operationHistory"})) note(operation);
  if (const Json* current = kube::find(queue, {"status", "currentOperation"})) note(*current);
  return out;
}

std::string defect_of_operation(const Json& queue, const Json& status, WallTime began) {
  const std::string_view id = kube::text_at(status, {"currentOperation", "id"});
  const bool failed = !id.empty() && id == failed_rollout(queue);
  if (!failed && id != kube::text_at(queue, {"status", "currentOperation", "id"})) return {};
  const std::string_view was = failed ? "Failed" : kube::text_at(queue, {"status", "currentOperation", "phase"});
  const std::string_view is = kube::text_at(status, {"currentOperation", "phase"});
  const bool all_ready = kube::text_at(status, {"currentOperation", "message"}).ends_with(" Brokers are on the desired revision");
  if (was == "Failed" && is != was && !(is == "Completed" && all_ready))
    return fmt::format("JS1: operation {} had failed and is {}", id, is);
  if (!waits_for_people(was) || waits_for_people(is) || is == "Completed") return {};
  if (is == "Failed") return fmt::format("JS2: operation {} fails while it is {}", id, was);
  if (parse_rfc3339(kube::text_at(status, {"currentOperation", "startedAt"})).value_or(0) < began.ns / kSecond)
    return fmt::format("JS2: operation {} counts the time in which it was {}", id, was);
  return {};
}

std::string defect_of_history(const boost::json::array& history) {
  if (history.size() > 20) return fmt::format("JS3: the history has {} operations", history.size());
  for (std::size_t i = 1; i < history.size(); ++i)
    if (const std::string_view id = kube::text_at(history[i], {"id"}); id == kube::text_at(history[i - 1], {"id"}))
      return fmt::format("JS3: the history has {} twice in a row", id);
  return {};
}

std::string defect_of_conditions(const Json& queue, const Json& status) {
  for (const Json& was : kube::list_at(queue, {"status", "conditions"}))
    for (const Json& is : kube::list_at(status, {"conditions"})) {
      const auto same = [&](std::string_view member) { return kube::text_at(was, {member}) == kube::text_at(is, {member}); };
      if (same("type") && same("status") && same("reason") && !same("lastTransitionTime"))
        return fmt::format("JS4: condition {} has a new time without a transition", kube::text_at(is, {"type"}));
    }
  return {};
}

}  // namespace

std::string defect_of_status(const Json& queue, const Json& status, WallTime began) {
  const std::int64_t read = kube::number_at(queue, {"metadata", "generation"}).value_or(0);
  const std::int64_t said = kube::number_at(status, {"observedGeneration"}).value_or(0);
  const bool halted = kube::text_at(queue, {"metadata", "annotations", "rustqueue.io/pause-reconciliation"}) == "true";
  if (said != (halted ? kube::number_at(queue, {"status", "observedGeneration"}).value_or(said) : read))
    return fmt::format("JS5: it reports on generation {} and has read {}", said, read);
  if (std::string defect = defect_of_operation(queue, status, began); !defect.empty()) return defect;
  if (std::string defect = defect_of_history(kube::list_at(status, {"operationHistory"})); !defect.empty()) return defect;
  return defect_of_conditions(queue, status);
}

}  // namespace rq::sim::ops
