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

std::uint64_t memory_bytes(const GapLoad& load) {
  return load.returned * GapLimit::kReturnedBytes + load.ranges * GapLimit::kRangeBytes +
         load.deferred_runs * GapLimit::kDeferredRunBytes;
}

}  // namespace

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
