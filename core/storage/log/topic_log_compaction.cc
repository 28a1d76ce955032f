// A TopicLog's compacted segments: putting one in the place of the old file, and finding messages between its holes.
#include <algorithm>

#include "core/base/probe.h"
#include "core/storage/log/topic_log.h"

namespace rq::storage {

// The two renames need no order: a sidecar that names another length than its segment has is rebuilt by the next start.
void TopicLog::replace(LogIndex base, std::optional<SegmentInfo> compacted, Script& script) {
  const std::size_t index = sealed_index(base);
  RQ_CHECK(index < sealed_.size() && sealed_[index].base == base && settled(base) && !replacement_);
  ++replacements_;
  forget_pages_of(base);
  for (const std::string& path : {shared_.paths.segment(name_, base), shared_.paths.sidecar(name_, base)}) {
    shared_.reads.forget(path);
    compacted ? script.rename(temporary_of(path), path) : script.unlink(path);
  }
  script.sync_dir(shared_.paths.segments(name_));
  replacement_ = std::move(compacted);
  if (replacement_) return;
  if (base == lease_through_) lease_through_ = index > 0 ? sealed_[index - 1].base : 0;
  sealed_.erase(sealed_.begin() + static_cast<std::ptrdiff_t>(index));
  sum_sealed_bytes();
}

void TopicLog::finish_replacement() {
  if (!replacement_) return;
  if (rank_ && rank_->base == replacement_->base) rank_.reset();
  search_.reset();
  ++replacements_;
  const std::size_t index = sealed_index(replacement_->base);
  sealed_[index] = *std::exchange(replacement_, std::nullopt);
  sum_sealed_bytes();
}

Position TopicLog::end_of(const SegmentInfo& segment) const {
  return std::max(segment.last_position, next_present(segment.last_position + 1) - 1);
}

void TopicLog::sum_sealed_bytes() {
  bytes_before_.assign(1, 0);
  for (const SegmentInfo& segment : sealed_) bytes_before_.push_back(bytes_before_.back() + segment.bytes);
}

std::uint32_t TopicLog::page_of(const SegmentInfo& segment, Position position, std::uint32_t entries) {
  const std::vector<Position>& starts = segment.excerpt_starts;
  if (starts.empty()) return static_cast<std::uint32_t>((position - segment.first_position) / entries);
  return static_cast<std::uint32_t>(std::ranges::upper_bound(starts, position) - starts.begin() - 1) /
         (entries / kMetadataExcerptEntries);
}

// The last message of the segment at or before `position`, and how many there are up to it. False while its page is read.
bool TopicLog::find_at_or_before(const SegmentInfo& segment, Position position, MessageMeta& out, std::uint64_t& rank) {
  if (being_replaced(segment.base)) return false;
  const std::uint32_t page = page_of(segment, position);
  const PageCache::Page* cached = shared_.pages.find({serial_, segment.base, page});
  if (cached == nullptr) {
    request_page(segment, page);
    return false;
  }
  const auto after = std::ranges::upper_bound(*cached, position, {}, &MessageMeta::position);
  out = *std::prev(after);
  rank = std::uint64_t{page} * kMetadataPageEntries + static_cast<std::uint64_t>(after - cached->begin());
  return true;
}

Position TopicLog::next_between_holes(const SegmentInfo& segment, Position from) const {
  const std::uint32_t page = page_of(segment, from);
  const PageCache::Page* cached = shared_.pages.find({serial_, segment.base, page});
  if (cached == nullptr) return from;
  const auto next = std::ranges::lower_bound(*cached, from, {}, &MessageMeta::position);
  return next != cached->end()
             ? next->position
             : segment.excerpt_starts[(page + std::size_t{1}) * (kMetadataPageEntries / kMetadataExcerptEntries)];
}

}  // namespace rq::storage
