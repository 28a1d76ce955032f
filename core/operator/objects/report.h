// The status of a RustQueue, built from what a pass found over what stood there before.
//
//  I1 Nothing changes but by cause: the same findings over their own status give it again, times included.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/phase.h"
#include "core/base/time.h"
#include "core/operator/objects/blueprint.h"

namespace rq::op {

using api::OperationPhase;
using api::Phase;

// A rollout, a change of size, a maintenance.
struct Operation {
  std::string id, kind;
  OperationPhase phase;
  std::string target, revision, message;
  std::string previous_image{}, broker{};  // empty: none
};
std::string operation_id(std::string_view prefix, std::string_view target, std::string_view rest);

struct Condition {
  std::string_view type;
  bool holds;
  std::string reason, message;
  bool unknown = false;  // whether it holds
};

// Why a person has to act, or what is wrong, where the phase alone does not say so.
struct Stall {
  std::string reason, message;
};

struct Report {
  std::optional<Phase> phase{};  // without a phase only the conditions are new
  std::string message{};
  std::optional<std::int64_t> desired{}, ready{}, level{};
  std::vector<Condition> conditions{};  // beside those that follow from the phase
  std::optional<Stall> stall{}, degradation{};
  std::optional<Operation> operation{};
  std::optional<std::vector<std::string>> orphans{};
  std::optional<std::optional<std::string>> restart_baseline{};  // of the Kodo cutover; an empty inner value removes it
};

// `was`: the status so far, or null. Members that the report has nothing about stay.
Object status_of(const kube::Json& was, const Report& report, const Spec& spec, std::int64_t generation, WallTime now);

// What has to be written to turn one into the other; empty: nothing.
Object status_patch(const kube::Json& was, const Object& status);

// What the status has of an operation that goes on; null: it begins anew. That is the current operation, or the last rollout
// if it has failed: scaling and maintenance take its place for a while, but are no retry.
const kube::Json* record_of(const kube::Json& status, std::string_view operation_id);

// Since when the time of the current operation counts, if it is this one.
std::optional<WallTime> started_at(const kube::Json& status, std::string_view operation_id);

// Whether the status of this RustQueue has a condition of this type.
bool shows_condition(const kube::Json& queue, std::string_view type);

}  // namespace rq::op
