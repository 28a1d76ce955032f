// The expired prefix of a TopicLog, found by segment summaries and a binary search over one segment's metadata.
#include <algorithm>
#include <limits>

#include "core/storage/log/topic_log.h"

namespace rq::storage {
namespace {
constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();
}  // namespace

bool TopicLog::expired_prefix(Position after, std::int64_t cutoff_ns, std::uint64_t limit, Prefix& out) {
  out = {after, 0, kNever};
  const auto take = [&](const SegmentInfo& segment, Position stored_last) {
    const Position first = std::max(segment.first_position, after + 1);
    if (segment.message_count == 0 || first > segment.last_position) return Lookup::found;
    out.next_timestamp_ns = segment.first_timestamp_ns;
    if (segment.first_timestamp_ns > cutoff_ns || out.count >= limit || first > stored_last) return Lookup::absent;
    if (!known_rank(segment, first - 1)) {
      MessageMeta before;
      std::uint64_t rank = 0;
      if (!find_at_or_before(segment, first - 1, before, rank)) return Lookup::loading;
      rank_ = {segment.base, first - 1, rank};
    }
    const std::uint64_t rank_before = known_rank(segment, first - 1).value();
    if (segment.has_holes() && rank_before > 0) rank_ = {segment.base, first - 1, rank_before};  // The search may evict its page.
    // Positions do not tell how many messages a segment with holes has, so the limit does not cut it.
    Position through = segment.has_holes() ? stored_last : std::min(stored_last, first + (limit - out.count - 1));
    std::uint64_t rank = known_rank(segment, through).value();
    if (segment.last_timestamp_ns > cutoff_ns) {
      if (!search(segment, first, through, cutoff_ns)) return Lookup::loading;
      if (search_->high <= through) out.next_timestamp_ns = search_->high_timestamp_ns;
      through = search_->low;
      rank = std::max(rank_before, search_->low_rank);
      search_.reset();
      if (segment.has_holes() && rank > rank_before) rank_ = {segment.base, through, rank};
    }
    if (rank > rank_before) {
      out.count += rank - rank_before;
      out.through = through;
    }
    if (through < segment.last_position) return Lookup::absent;
    out.next_timestamp_ns = kNever;
    return Lookup::found;
  };
  for (const SegmentInfo& segment : sealed_) {
    const Lookup lookup = take(segment, segment.last_position);
    if (lookup != Lookup::found) return lookup == Lookup::absent;
  }
  return take(active_, std::min(active_.last_position, durable_)) != Lookup::loading;
}

// How many of the segment's messages are at or before `position`, if that can be said without reading.
std::optional<std::uint64_t> TopicLog::known_rank(const SegmentInfo& segment, Position position) const {
  if (position < segment.first_position) return 0;
  if (position >= segment.last_position) return segment.message_count;
  if (!segment.has_holes()) return position - segment.first_position + 1;
  if (rank_ && rank_->base == segment.base && rank_->position == position) return rank_->rank;
  const std::uint32_t page = page_of(segment, position);
  const PageCache::Page* cached = shared_.pages.find({serial_, segment.base, page});
  if (cached == nullptr) return std::nullopt;
  const auto after = std::ranges::upper_bound(*cached, position, {}, &MessageMeta::position);
  return std::uint64_t{page} * kMetadataPageEntries + static_cast<std::uint64_t>(after - cached->begin());
}

bool TopicLog::search(const SegmentInfo& segment, Position first, Position last, std::int64_t cutoff_ns) {
  if (!search_ || search_->first != first || search_->last != last || search_->cutoff_ns != cutoff_ns)
    search_ = Search{first, last, first - 1, last + 1, cutoff_ns, 0, 0};
  Search& s = *search_;
  while (s.high - s.low > 1) {
    const Position middle = s.low + (s.high - s.low) / 2;
    MessageMeta meta;
    std::uint64_t rank = middle - segment.first_position + 1;
    if (segment.has_holes() ? !find_at_or_before(segment, middle, meta, rank) : find(middle, meta) == Lookup::loading)
      return false;
    if (meta.timestamp_ns <= cutoff_ns) {
      s.low = middle;
      s.low_rank = rank;
    } else {
      s.high = middle;
      s.high_timestamp_ns = meta.timestamp_ns;
    }
  }
  return true;
}

std::int64_t TopicLog::oldest_timestamp_after(Position after) const {
  for (const SegmentInfo& segment : sealed_)
    if (segment.message_count > 0 && segment.last_position > after) return segment.first_timestamp_ns;
  return active_.message_count > 0 && active_.last_position > after ? active_.first_timestamp_ns : kNever;
}

std::int64_t TopicLog::stored_since(Position after) const {
  if (const std::size_t index = sealed_below(after + 1); index < sealed_.size())
    return sealed_[index].first_position > after ? sealed_[index].first_timestamp_ns : sealed_[index].last_timestamp_ns;
  if (active_.message_count == 0 || active_.last_position <= after) return kNever;
  MessageMeta meta;
  active_meta(std::max(after + 1, active_.first_position) - active_.first_position, meta);
  return meta.timestamp_ns;
}

// A message without a delay is available at the time of its publish. Timestamps rise, so nothing behind it is due earlier.
WallTime TopicLog::first_due(Range positions) const {
  std::int64_t first_ms = kNever / kMillisecond;
  const auto note = [&](std::int64_t timestamp_ns, std::int64_t available_ms) {
    first_ms = std::min(first_ms, std::max(timestamp_ns / kMillisecond, available_ms));
  };
  const auto look_at = [&](const SegmentInfo& segment) {
    const bool whole = positions.first <= segment.first_position && segment.last_position <= positions.last;
    whole ? note(segment.first_timestamp_ns, segment.min_available_at_ms)
          : note(segment.last_timestamp_ns, segment.max_available_at_ms);
  };
  const auto matters = [&](const SegmentInfo& segment) {
    return segment.message_count > 0 && segment.first_timestamp_ns / kMillisecond < first_ms &&
           std::max(positions.first, segment.first_position) <= std::min(positions.last, segment.last_position);
  };
  for (std::size_t index = sealed_below(positions.first); index < sealed_.size() && matters(sealed_[index]); ++index)
    look_at(sealed_[index]);
  if (matters(active_)) {
    look_at(active_);
    const auto record_of = [&](Position position) {
      const Position ordinal = std::clamp(position, active_.first_position, active_.last_position) - active_.first_position;
      MessageMeta meta;
      active_meta(ordinal, meta);
      return static_cast<std::size_t>(meta.log_index - active_.first_index);
    };
    const std::size_t last = record_of(positions.last), first = record_of(positions.first);
    note(index_.records[last].timestamp_ns, index_.available_at_ms(last));
    for (std::size_t at = first;
         at < std::min(last, first + kDueLooksMax) && index_.records[at].timestamp_ns / kMillisecond < first_ms; ++at)
      note(index_.records[at].timestamp_ns, index_.available_at_ms(at));
  }
  return {first_ms * kMillisecond};
}

std::uint64_t TopicLog::stored_after(Position after) const {
  // In a segment with holes whose metadata page of `after` is not at hand, that whole page counts.
  const auto behind = [&](const SegmentInfo& segment) {
    const std::optional<std::uint64_t> rank = known_rank(segment, after);
    return segment.message_count - (rank ? *rank : std::uint64_t{page_of(segment, after)} * kMetadataPageEntries);
  };
  std::uint64_t sum = behind(active_);
  for (const SegmentInfo& segment : sealed_) sum += behind(segment);
  return sum;
}

}  // namespace rq::storage
