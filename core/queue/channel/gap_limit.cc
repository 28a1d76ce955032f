#include "core/queue/channel/gap_limit.h"

#include <algorithm>
#include <bit>

#include "core/base/check.h"

namespace rq::queue {
namespace {

constexpr std::uint64_t kCheckpointHeadroomParts = 50;
constexpr std::uint64_t kBudgetHeadroomParts = 8;

constexpr std::uint64_t kGapsPromised = 500'000;
static_assert(kGapsPromised * (storage::kCheckpointMessageBytes + storage::kCheckpointRangeBytes) <=
              GapLimit::kCheckpointBytes - GapLimit::kCheckpointBytes / kCheckpointHeadroomParts);
static_assert(storage::kCheckpointRangeBytes <= storage::kCheckpointMessageBytes, "I1");

// Positions count with at least twelve digits. What shorter ones leave is room for the ranges that an administrator's moves add.
std::uint64_t stored_range_bytes(const GapLoad& load) {
  std::uint64_t digits = 12;
  for (std::uint64_t rest = load.highest / 1'000'000'000'000; rest > 0; rest /= 10) ++digits;
  return load.ranges * 2 * (digits + 1);
}

// The likely size of the file. Its bound would be twice that, and would waste half of a full volume's reserve.
std::uint64_t expected_file_bytes(const GapLoad& load) {
  constexpr std::uint64_t kBesidePositionsBytes = 23;  // a message's due time, attempts and punctuation
  std::uint64_t digits = 0;
  for (std::uint64_t rest = load.highest; rest > 0; rest /= 10) ++digits;
  return (load.in_flight + load.returned) * (2 * digits + kBesidePositionsBytes) + load.ranges * 2 * (digits + 1);
}

std::uint64_t short_from(std::uint64_t bytes_max, GapLimit::Place place) {
  return bytes_max - (place == GapLimit::Place::ahead ? bytes_max / kBudgetHeadroomParts : 0);
}

// What a Channel may hold of a short budget beside the bytes of the others (I2 to I4).
std::uint64_t share_beside(std::uint64_t others, std::uint64_t bytes_max, GapLimit::Place place) {
  const std::uint64_t ceiling = bytes_max + bytes_max / kBudgetHeadroomParts;
  const std::uint64_t left = ceiling - std::min(ceiling, others);
  return std::max(bytes_max / GapLimit::kFreeShareParts, left / (place == GapLimit::Place::ahead ? 3 : 2));
}

}  // namespace

void GapUse::replace(std::uint64_t before, std::uint64_t after) {
  bytes_used = bytes_used - std::min({bytes_used, before, bytes_max}) + std::min(after, bytes_max);
  largest_bytes = std::max(largest_bytes, std::min(after, bytes_max) / 2);
}

GapUse GapBudget::use() const {
  GapUse now{bytes_max, bytes_used, 0};
  for (std::size_t bit = 0; bit < holders.size(); ++bit)
    if (holders[bit] > 0) now.largest_bytes = std::uint64_t{1} << bit;
  return now;
}

std::uint64_t GapLimit::memory_bytes(const GapLoad& load) {
  return load.returned * kReturnedBytes + load.ranges * kRangeBytes + load.deferred_runs * kDeferredRunBytes;
}

std::uint64_t GapLimit::percent_used(const GapLoad& load, std::uint64_t checkpoint_bytes, const GapUse& node) {
  const auto percent = [](std::uint64_t used, std::uint64_t most) {
    return std::min<std::uint64_t>(100, used * 100 / std::max<std::uint64_t>(most, 1));
  };
  const std::uint64_t stored = load.returned * storage::kCheckpointMessageBytes + stored_range_bytes(load);
  const std::uint64_t of_checkpoint = percent(stored, checkpoint_bytes - checkpoint_bytes / kCheckpointHeadroomParts);
  const std::uint64_t of_node = percent(node.bytes_used, short_from(node.bytes_max, Place::ahead));
  const std::uint64_t own = std::min(memory_bytes(load), node.bytes_max);
  const std::uint64_t share = share_beside(node.bytes_used - std::min(node.bytes_used, own), node.bytes_max, Place::ahead);
  // Holders of one size use up each other's shares, so the largest ones are as near to a pause as the node is.
  const std::uint64_t large = std::max(node.largest_bytes, node.bytes_max / kFreeShareParts);
  return std::max(of_checkpoint, std::min(of_node, percent(own, std::min(share, large))));
}

std::uint64_t GapLimit::room(const GapLoad& load, Place place) const {
  const std::uint64_t limit = checkpoint_bytes_ - (place == Place::ahead ? checkpoint_bytes_ / kCheckpointHeadroomParts : 0);
  const std::uint64_t bound = (load.in_flight + load.returned) * storage::kCheckpointMessageBytes + stored_range_bytes(load);
  const std::uint64_t messages =
      over_budget(load, place) ? 0 : (limit - std::min(limit, bound)) / storage::kCheckpointMessageBytes;
  return place == Place::oldest ? std::max<std::uint64_t>(messages, 1) : messages;
}

bool GapLimit::over_budget(const GapLoad& load, Place place) const {
  if (budget_ == nullptr) return false;
  if (outgrows_volume(load, place)) return true;
  const std::uint64_t own = memory_bytes(load), others = budget_->bytes_used - charged_bytes_;
  return others + own - std::min(others + own, budget_->bytes_borrowed) >= short_from(budget_->bytes_max, place) &&
         own > share_beside(others, budget_->bytes_max, place);
}

// The rest of the room is for the WALs and the small Channels.
bool GapLimit::outgrows_volume(const GapLoad& load, Place place) const {
  if (!stored_bytes_) return false;
  const std::uint64_t bytes = expected_file_bytes(load);
  const std::uint64_t eighths = place == Place::ahead ? 6 : 7;
  return bytes > kSmallCheckpointBytes && bytes + budget_->unstored_bytes > budget_->volume_room / 8 * eighths;
}

void GapLimit::charge(const GapLoad& load) {
  if (budget_ == nullptr) return;
  charge_memory(std::min(memory_bytes(load), budget_->bytes_max));
  if (!stored_bytes_) return;
  budget_->unstored_bytes -= unstored_bytes_;
  unstored_bytes_ = std::max(expected_file_bytes(load), *stored_bytes_) - *stored_bytes_;
  budget_->unstored_bytes += unstored_bytes_;
}

void GapLimit::on_stored(const GapLoad& load) {
  if (budget_ == nullptr) return;
  budget_->volume_room -= std::min(budget_->volume_room, unstored_bytes_);
  stored_bytes_ = expected_file_bytes(load);
  charge(load);
}

void GapLimit::charge_memory(std::uint64_t bytes) {
  if (bytes == charged_bytes_) return;
  const bool is_short = budget_->bytes_used - budget_->bytes_borrowed >= short_from(budget_->bytes_max, Place::ahead);
  budget_->bytes_used -= charged_bytes_;
  budget_->bytes_borrowed -= borrowed_bytes_;
  if (is_short) {
    const std::uint64_t from = std::max(charged_bytes_, budget_->bytes_max / kFreeShareParts);
    const std::uint64_t to = std::min(bytes, share_beside(budget_->bytes_used, budget_->bytes_max, Place::inside));
    borrowed_bytes_ += to - std::min(to, from);
  }
  borrowed_bytes_ = std::min(borrowed_bytes_, bytes);
  if (charged_bytes_ > 0) --budget_->holders[std::bit_width(charged_bytes_) - 1];
  charged_bytes_ = bytes;
  if (charged_bytes_ > 0) ++budget_->holders[std::bit_width(charged_bytes_) - 1];
  budget_->bytes_used += charged_bytes_;
  budget_->bytes_borrowed += borrowed_bytes_;
  RQ_CHECK(budget_->bytes_borrowed <= budget_->bytes_used);
}

}  // namespace rq::queue
