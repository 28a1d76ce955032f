#include "core/queue/channel/gap_limit.h"

#include <algorithm>

namespace rq::queue {
namespace {

constexpr std::uint64_t kCheckpointHeadroomParts = 50;
constexpr std::uint64_t kBudgetHeadroomParts = 8;
constexpr std::uint64_t kFreeShareParts = 256;

constexpr std::uint64_t kGapsPromised = 500'000;
static_assert(kGapsPromised * (storage::kCheckpointMessageBytes + storage::kCheckpointRangeBytes) <=
              GapLimit::kCheckpointBytes - GapLimit::kCheckpointBytes / kCheckpointHeadroomParts);
static_assert(storage::kCheckpointRangeBytes <= storage::kCheckpointMessageBytes, "I1");

}  // namespace

std::uint64_t GapLimit::memory_bytes(const GapLoad& load) {
  return load.returned * kReturnedBytes + load.ranges * kRangeBytes + load.deferred_runs * kDeferredRunBytes;
}

std::uint64_t GapLimit::percent_used(const GapLoad& load, std::uint64_t checkpoint_bytes, const GapBudget& budget) {
  const auto percent = [](std::uint64_t used, std::uint64_t most) {
    return std::min<std::uint64_t>(100, used * 100 / std::max<std::uint64_t>(most, 1));
  };
  const std::uint64_t stored = load.returned * storage::kCheckpointMessageBytes + load.ranges * storage::kCheckpointRangeBytes;
  const std::uint64_t of_checkpoint = percent(stored, checkpoint_bytes - checkpoint_bytes / kCheckpointHeadroomParts);
  const std::uint64_t of_node = percent(budget.bytes_used, budget.bytes_max - budget.bytes_max / kBudgetHeadroomParts);
  const std::uint64_t of_free_share = percent(memory_bytes(load), budget.bytes_max / kFreeShareParts);
  return std::max(of_checkpoint, std::min(of_node, of_free_share));  // I3
}

std::uint64_t GapLimit::room(const GapLoad& load, Place place) const {
  const std::uint64_t limit = checkpoint_bytes_ - (place == Place::ahead ? checkpoint_bytes_ / kCheckpointHeadroomParts : 0);
  const std::uint64_t bound =
      (load.in_flight + load.returned) * storage::kCheckpointMessageBytes + load.ranges * storage::kCheckpointRangeBytes;
  const std::uint64_t messages =
      over_budget(load, place) ? 0 : (limit - std::min(limit, bound)) / storage::kCheckpointMessageBytes;
  return place == Place::oldest ? std::max<std::uint64_t>(messages, 1) : messages;
}

bool GapLimit::over_budget(const GapLoad& load, Place place) const {
  if (budget_ == nullptr) return false;
  const std::uint64_t own = memory_bytes(load);
  if (own <= budget_->bytes_max / kFreeShareParts) return false;
  const std::uint64_t limit = budget_->bytes_max - (place == Place::ahead ? budget_->bytes_max / kBudgetHeadroomParts : 0);
  return budget_->bytes_used - charged_bytes_ + own >= limit;
}

void GapLimit::charge(const GapLoad& load) {
  if (budget_ == nullptr) return;
  budget_->bytes_used -= charged_bytes_;
  charged_bytes_ = memory_bytes(load);
  budget_->bytes_used += charged_bytes_;
}

}  // namespace rq::queue
