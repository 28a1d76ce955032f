#include "core/queue/topic/early_rotation.h"

#include <algorithm>

#include "core/queue/topic/topic.h"

namespace rq::queue {
namespace {

constexpr std::uint64_t kWorthARotationBytes = 2 << 20, kEarlySegmentBytesMin = 64 << 10;
constexpr std::size_t kEarlySegmentsMax = 32;  // A long delay can hold the segments of a Topic whose consumers keep up.
constexpr std::uint32_t kEarlyRotationsAtOnce = 2;
constexpr std::int64_t kTimeParts = 400, kAdvanceNs = 30 * kSecond, kDebtMaxNs = 60 * kSecond;

}  // namespace

void EarlyRotation::note_bytes(std::uint64_t bytes) {
  shared_.active_bytes = shared_.active_bytes - bytes_ + bytes;
  bytes_ = bytes;
  if (bytes == 0) call_off();
}

void EarlyRotation::call_off() {
  if (!due()) return;
  --shared_.early_rotations;
  since_ = Instant::never();
}

void EarlyRotation::on_rotated() {
  if (!due()) return;
  paid_until_ = std::max(paid_until_, since_) + std::min(kTimeParts * (shared_.host.clock.now() - since_), kDebtMaxNs);
}

void EarlyRotation::consider(Now now) {
  if (due() || topic_.disk()->active_messages() == 0) return;
  const bool large = bytes_ >= kEarlySegmentBytesMin && bytes_ >= segment_bytes_max();
  if (!large && !io::buggify(shared_.host, "rotation: an early one")) return;
  if (shared_.early_rotations >= kEarlyRotationsAtOnce || paid_until_ > now.mono + kAdvanceNs) return;
  if (topic_.work.writing() || !consumers_keep_up()) return;
  ++shared_.early_rotations;
  since_ = now.mono;
}

// Segments are smaller than is worth a rotation only if they would otherwise take a quarter of the volume.
std::uint64_t EarlyRotation::segment_bytes_max() const {
  const std::uint64_t volume = shared_.reserve.volume_bytes();
  const std::uint64_t budget = std::min(kBudgetBytesMax, volume / kVolumeParts);
  const std::uint64_t least = std::min(kWorthARotationBytes, volume / 4 / shared_.logs.logs.size());
  const auto left_of = [others = shared_.active_bytes - bytes_](std::uint64_t bytes) { return bytes - std::min(bytes, others); };
  const std::uint64_t lasting = segments_last() ? volume / kLastingVolumeParts : 0;
  return std::max({least, 4 * left_of(budget), lasting / shared_.logs.logs.size(), left_of(lasting)});
}

bool EarlyRotation::segments_last() const {
  return topic_.history.applied().seconds > 0 || topic_.disk()->sealed().size() >= kEarlySegmentsMax;
}

bool EarlyRotation::consumers_keep_up() const {
  const storage::TopicLog& log = *topic_.disk();
  if (!topic_.provisional.empty()) return false;
  Position next = topic_.manifest->unrouted_from.value_or(log.next_position());
  for (const auto& [name, lane] : topic_.lanes())
    if (!lane->ephemeral()) next = std::min(next, lane->channel().passed_through() + 1);
  return next >= log.active().first_position + (log.active_messages() + 1) / 2;
}

}  // namespace rq::queue
