#include "core/storage/format/image.h"

#include <algorithm>

namespace rq::storage {

void SegmentInfo::add_message(const MessageMeta& message) {
  if (message_count == 0) {
    first_position = message.position;
    first_id = message.id;
    first_timestamp_ns = message.timestamp_ns;
    min_available_at_ms = max_available_at_ms = message.available_at_ms;
  }
  if (message_count++ % kMetadataExcerptEntries == 0) excerpt_starts.push_back(message.position);
  last_position = message.position;
  last_id = message.id;
  last_timestamp_ns = message.timestamp_ns;
  min_available_at_ms = std::min(min_available_at_ms, message.available_at_ms);
  max_available_at_ms = std::max(max_available_at_ms, message.available_at_ms);
}

void SegmentInfo::end_messages() {
  if (!has_holes()) excerpt_starts.clear();
  excerpt_starts.shrink_to_fit();
}

}  // namespace rq::storage
