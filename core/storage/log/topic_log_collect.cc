// Removing the front of a TopicLog.
#include <algorithm>

#include "core/base/probe.h"
#include "core/storage/format/sidecar.h"
#include "core/storage/log/topic_log.h"

namespace rq::storage {

std::size_t TopicLog::collectable(Position retain_from) const {
  const std::size_t most = leased() == nullptr ? sealed_.size() : sealed_index(lease_from_);
  std::size_t count = 0;
  while (count < most && sealed_[count].last_position < retain_from) ++count;
  return count;
}

// Positions rise, and every sealed segment holds a message.
std::size_t TopicLog::sealed_below(Position position) const {
  const auto below = [position](const SegmentInfo& segment) { return segment.last_position < position; };
  return static_cast<std::size_t>(std::partition_point(sealed_.begin(), sealed_.end(), below) - sealed_.begin());
}

std::uint64_t TopicLog::sealed_bytes_between(Position from, Position to) const {
  return to > from ? bytes_before_[sealed_below(to)] - bytes_before_[sealed_below(from)] : 0;
}

std::uint64_t TopicLog::segment_bytes_from(Position position) const {
  return position > written() ? 0 : sealed_bytes_between(position, next_position_) + active_.bytes;
}

std::uint64_t TopicLog::file_bytes(const SegmentInfo& segment) const {
  return segment.bytes + (segment.base == active_.base ? 0 : sidecar_bytes(segment.record_count, segment.message_count));
}

std::optional<std::uint64_t> TopicLog::bytes_before(Position position) {
  const std::size_t index = sealed_below(position);
  const SegmentInfo& segment = index < sealed_.size() ? sealed_[index] : active_;
  if (segment.message_count == 0 || position <= segment.first_position) return bytes_before_[index];
  if (position > segment.last_position) return bytes_before_[index] + segment.bytes;
  MessageMeta previous;
  std::uint64_t rank = 0;
  const bool found = segment.has_holes() ? find_at_or_before(segment, position - 1, previous, rank)
                                         : find(position - 1, previous) == Lookup::found;
  return found ? std::optional(bytes_before_[index] + previous.body_offset + previous.body_bytes) : std::nullopt;
}

std::size_t TopicLog::sealed_index(LogIndex base) const {
  const auto found = std::lower_bound(sealed_.begin(), sealed_.end(), base,
                                      [](const SegmentInfo& segment, LogIndex wanted) { return segment.base < wanted; });
  return static_cast<std::size_t>(found - sealed_.begin());
}

bool TopicLog::lease_sealed() {
  RQ_CHECK(leased() == nullptr);
  if (sealed_.empty()) return false;
  lease_from_ = sealed_.front().base;
  lease_through_ = sealed_.back().base;
  return true;
}

const SegmentInfo* TopicLog::leased() const {
  return lease_from_ > lease_through_ ? nullptr : &sealed_[sealed_index(lease_from_)];
}

void TopicLog::release_leased() {
  RQ_CHECK(leased() != nullptr);
  lease_from_ = leased()->base + 1;
}

void TopicLog::release_leases() { lease_from_ = lease_through_ + 1; }

bool TopicLog::active_collectable(Position retain_from) const {
  return sealed_.empty() && active_.message_count > 0 && written() < retain_from;
}

void TopicLog::collect(std::size_t count, Script& script) {
  RQ_CHECK(count > 0 && count <= sealed_.size());
  RQ_SOMETIMES(true, "log: segments are collected");
  const Position last = sealed_[count - 1].last_position;
  for (std::size_t i = 0; i < count; ++i) {
    const std::string log = shared_.paths.segment(name_, sealed_[i].base);
    const std::string sidecar = shared_.paths.sidecar(name_, sealed_[i].base);
    shared_.reads.forget(log);
    shared_.reads.forget(sidecar);
    script.unlink(log);
    script.unlink(sidecar);
    script.sync_dir(parent_of(log));
    forget_pages_of(sealed_[i].base);
  }
  sealed_.erase(sealed_.begin(), sealed_.begin() + static_cast<std::ptrdiff_t>(count));
  bytes_before_.erase(bytes_before_.begin(), bytes_before_.begin() + static_cast<std::ptrdiff_t>(count));
  std::erase_if(absent_, [last](const Range& range) { return range.last <= last; });
  if (!absent_.empty() && absent_.front().first <= last + 1) {
    absent_.front().first = 1;
  } else {
    absent_.insert(absent_.begin(), Range{1, last});
  }
}

}  // namespace rq::storage
