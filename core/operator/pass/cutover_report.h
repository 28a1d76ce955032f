// What the status says about the Kodo cutover: its conditions, its phase, and what it waits for.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/operator/objects/cutover.h"
#include "core/operator/objects/report.h"

namespace rq::op {

struct CutoverWait {
  Phase phase = Phase::ready;  // ready: the cutover waits for nothing
  std::string message{};       // what it waits for, and what ends the wait
};
// `gateway_trouble` says why a Gateway is not Ready, if that is known.
CutoverWait cutover_wait(const CutoverInputs& in, const Cutover& cutover, std::string_view gateway_trouble);

std::vector<Condition> cutover_conditions(const CutoverInputs& in, const Cutover& cutover);

}  // namespace rq::op
