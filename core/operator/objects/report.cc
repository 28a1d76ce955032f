#include "core/operator/objects/report.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "core/api/condition_types.h"
#include "core/api/conditions.h"
#include "core/base/bytes.h"
#include "core/base/check.h"
#include "core/base/crc32c.h"
#include "core/base/utc.h"

namespace rq::op {
namespace {

using kube::Json;

constexpr std::size_t kHistoryMax = 20;

std::string member_text(const Json& from, std::string_view name) { return std::string(kube::text_at(from, {name})); }

bool is_rollout(const Json& operation) {
  const std::string_view kind = kube::text_at(operation, {"kind"});
  return kind == "Rollout" || kind == "Rollback";
}

Object condition_of(const Json& was, const Condition& condition, std::int64_t generation, const std::string& time) {
  RQ_VERIFY(std::ranges::count(api::kConditionTypes, condition.type) == 1);
  const std::string_view status = condition.unknown ? "Unknown" : condition.holds ? "True" : "False";
  std::string since = time;
  for (const Json& old : kube::list_at(was, {"conditions"}))
    if (kube::text_at(old, {"type"}) == condition.type && kube::text_at(old, {"status"}) == status &&
        kube::text_at(old, {"reason"}) == condition.reason)
      since = member_text(old, "lastTransitionTime");
  return {{"type", to_json(condition.type)},      {"status", to_json(status)},
          {"reason", to_json(condition.reason)},  {"message", to_json(condition.message)},
          {"lastTransitionTime", to_json(since)}, {"observedGeneration", generation}};
}

// A Broker can be lost while reconciliation is paused, so this one is also judged without a new phase.
std::optional<Condition> degraded_condition(const Json& was, const Report& report) {
  const auto phase = report.phase ? report.phase : api::parse_phase(kube::text_at(was, {"phase"}));
  if (!phase) return std::nullopt;
  const std::optional<Stall>& cause = report.degradation;
  const bool by_phase = api::is_degraded(*phase);
  if (cause && !by_phase) return Condition{api::kDegraded, true, cause->reason, cause->message};
  const std::string message = report.phase ? report.message : member_text(was, "message");
  return Condition{api::kDegraded, by_phase, std::string(api::phase_name(*phase)),
                   cause ? fmt::format("{}; {}", message, cause->message) : message};
}

// The conditions of this pass over those of before, sorted by their type.
Array conditions_of(const Json& was, const Report& report, std::int64_t generation, const std::string& time) {
  std::vector<Condition> now = report.conditions;
  if (report.phase) {
    const std::string name(api::phase_name(*report.phase));
    const bool ready = report.phase == Phase::ready, all = ready && report.ready == report.desired;
    const bool progressing = api::outlook_of(*report.phase) == api::Outlook::progressing,
               stalled = api::is_stalled(*report.phase);
    now.push_back({"Ready", all, name, report.message});
    now.push_back({"Progressing", progressing || (ready && !all), name, report.message});
    const Stall stall =
        stalled ? Stall{name, report.message} : report.stall.value_or(Stall{"None", "no manual action is needed"});
    now.push_back({"Stalled", stalled || report.stall, stall.reason, stall.message});
    now.push_back({"ReconciliationPaused", false, "NotRequested", ""});
  }
  if (auto degraded = degraded_condition(was, report)) now.push_back(std::move(*degraded));
  std::map<std::string, Json> by_type;
  for (const Json& old : kube::list_at(was, {"conditions"})) by_type[member_text(old, "type")] = old;
  for (const Condition& condition : now) by_type[std::string(condition.type)] = condition_of(was, condition, generation, time);
  Array out;
  for (auto& [type, condition] : by_type) out.push_back(std::move(condition));
  return out;
}

Object operation_of(const Json* was, const Operation& now, const std::string& time) {
  const bool same = was != nullptr;
  const auto old_phase = api::parse_operation_phase(same ? kube::text_at(*was, {"phase"}) : std::string_view());
  // Its time counts anew when it goes on after a rest.
  const bool goes_on = old_phase && !api::is_timed(*old_phase) && old_phase != OperationPhase::failed && api::is_timed(now.phase);
  Object out{{"id", to_json(now.id)},
             {"kind", to_json(now.kind)},
             {"phase", to_json(api::phase_name(now.phase))},
             {"target", to_json(now.target)},
             {"revision", to_json(now.revision)},
             {"message", to_json(now.message)},
             {"startedAt", to_json(same && !goes_on ? member_text(*was, "startedAt") : time)}};
  if (api::has_ended(now.phase)) out["completedAt"] = to_json(old_phase == now.phase ? member_text(*was, "completedAt") : time);
  const std::string previous = same ? member_text(*was, "previousImage") : std::string();
  if (const std::string& image = previous.empty() ? now.previous_image : previous; !image.empty())
    out["previousImage"] = to_json(image);
  if (!now.broker.empty()) out["currentBroker"] = to_json(now.broker);
  // The time of this writing is no reason to write.
  Object without_time = same && was->is_object() ? was->get_object() : Object();
  without_time.erase("updatedAt");
  out["updatedAt"] = to_json(without_time == out ? member_text(*was, "updatedAt") : time);
  return out;
}

Json without_nulls(const Json& value) {
  if (!value.is_object()) return value;
  Object out;
  for (const auto& [name, member] : value.get_object())
    if (!member.is_null()) out[name] = member;
  return out;
}

}  // namespace

std::string operation_id(std::string_view prefix, std::string_view target, std::string_view rest) {
  std::string material(target);
  material.push_back('\0');
  material += rest;
  return fmt::format("{}-{:08x}", prefix, crc32c(bytes_of(material)));
}

const Json* record_of(const Json& status, std::string_view id) {
  const Json* current = kube::find(status, {"currentOperation"});
  if (current == nullptr || kube::text_at(*current, {"id"}) == id) return current;
  const Array& history = kube::list_at(status, {"operationHistory"});
  const auto last = std::find_if(history.rbegin(), history.rend(), is_rollout);
  if (is_rollout(*current) || last == history.rend() || kube::text_at(*last, {"id"}) != id) return nullptr;
  return api::parse_operation_phase(kube::text_at(*last, {"phase"})) == OperationPhase::failed ? &*last : nullptr;
}

std::optional<WallTime> started_at(const Json& status, std::string_view id) {
  if (kube::text_at(status, {"currentOperation", "id"}) != id) return std::nullopt;
  const auto seconds = parse_rfc3339(kube::text_at(status, {"currentOperation", "startedAt"}));
  return seconds ? std::optional(WallTime{*seconds * kSecond}) : std::nullopt;
}

Object status_of(const Json& was, const Report& report, const Spec& spec, std::int64_t generation, WallTime now) {
  const std::string time = rfc3339_seconds(now.ns / kSecond);
  Object out = without_nulls(was).is_object() ? without_nulls(was).get_object() : Object();
  if (report.phase) {
    out["observedGeneration"] = generation;
    out["phase"] = to_json(api::phase_name(*report.phase));
    out["message"] = to_json(report.message);
    out["desiredStorageSize"] = to_json(spec.storage_size);
  }
  if (report.desired) out["desiredBrokers"] = *report.desired;
  if (report.ready) out["readyBrokers"] = *report.ready;
  if (report.level) out["activeStorageFeatureLevel"] = *report.level;
  out["conditions"] = conditions_of(was, report, generation, time);
  if (report.restart_baseline) {
    out.erase("kodoProducerRestartBaselineNonce");
    if (*report.restart_baseline) out["kodoProducerRestartBaselineNonce"] = to_json(**report.restart_baseline);
  }
  if (report.orphans) {
    Array& orphans = out["orphanedPvcs"].emplace_array();
    for (const std::string& name : *report.orphans) orphans.push_back(to_json(name));
  }
  if (!report.operation) return out;
  const Json* before = kube::find(was, {"currentOperation"});
  if (before != nullptr && !before->is_object()) before = nullptr;
  if (before != nullptr && kube::text_at(*before, {"id"}) != report.operation->id) {
    Array history = kube::list_at(was, {"operationHistory"});
    if (history.empty() || kube::text_at(history.back(), {"id"}) != kube::text_at(*before, {"id"})) history.push_back(*before);
    if (history.size() > kHistoryMax) history.erase(history.begin(), history.end() - kHistoryMax);
    out["operationHistory"] = std::move(history);
  }
  const Json* record = record_of(was, report.operation->id);
  const Json old = record == nullptr ? Json() : without_nulls(*record);
  out["currentOperation"] = operation_of(record == nullptr ? nullptr : &old, *report.operation, time);
  return out;
}

Object status_patch(const Json& was, const Object& status) {
  const Json old = without_nulls(was);
  if (old.is_object() && old.get_object() == status) return {};
  Object out = status;
  // Of a merge patch null is what removes a member.
  const auto remove_gone = [](const Json& before, Object& after) {
    if (!before.is_object()) return;
    for (const auto& [name, member] : before.get_object())
      if (!after.contains(name) && !member.is_null()) after[name] = nullptr;
  };
  remove_gone(old, out);
  if (const Json* operation = kube::find(old, {"currentOperation"}); operation != nullptr && out["currentOperation"].is_object())
    remove_gone(*operation, out["currentOperation"].get_object());
  return {{"status", std::move(out)}};
}

bool shows_condition(const Json& queue, std::string_view type) {
  return std::ranges::any_of(kube::list_at(queue, {"status", "conditions"}),
                             [&](const Json& item) { return kube::text_at(item, {"type"}) == type; });
}

}  // namespace rq::op
