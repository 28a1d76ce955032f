#include "sim/bystanders/letter_space.h"

#include <fmt/format.h>

namespace rq::sim::bystanders {
namespace {

constexpr Number kFloorBytes = Plan::kVolumeBytes * 15 / 100 * 3 / 4;
constexpr Number kOtherFilesBytes = Plan::kVolumeBytes / 40;  // Indexes, WALs and partly filled blocks are in no budget.

// The letters of other troubles, or their publishes, could take the same space.
bool only_reports_fill(const Plan& plan) {
  return plan.failing > 0 && plan.own_topics > 0 && plan.eviction == 0 && !plan.publishes_may_fill_volume();
}

}  // namespace

std::string judge_borrowed_space(const Plan& plan, const FreeSpace& free) {
  if (!only_reports_fill(plan)) return {};
  const Number floor = kFloorBytes - kOtherFilesBytes, borrowed = (plan.restart > 0 ? 2 : 1) * Plan::kVolumeBytes / plan.segments;
  if (free.least < floor - borrowed)
    return fmt::format("BY4: filled volume: letters left {} bytes free, and may leave {}", free.least, floor - borrowed);
  // Small segments are still taking their turns at the end.
  const Number wanted = plan.segments > 16 ? floor - borrowed : floor;
  if (free.last < wanted)
    return fmt::format("BY4: filled volume: letters still leave {} bytes free, and not {}", free.last, wanted);
  return {};
}

std::string judge_turns(const Plan& plan, std::span<const Finding> findings) {
  if (!only_reports_fill(plan) || plan.segments != 16) return {};
  for (const Finding& finding : findings)
    if (finding.code == "dead_letters_refused" && finding.topic.starts_with("reports"))
      return fmt::format("BY4: no turn: the messages of {} are still refused: {}", finding.subject, finding.detail);
  return {};
}

}  // namespace rq::sim::bystanders
