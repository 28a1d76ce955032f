// The Topic manifest.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/base/delivery_policy.h"
#include "core/storage/format/format_files.h"
#include "core/storage/format/types.h"

namespace rq::storage {

struct Manifest {
  std::string name;
  bool paused = false;
  bool deleted = false;
  Position next_position = 1;
  std::optional<Position> unrouted_from;
  DeliveryPolicy policy{};
  Position expired_through = 0;
  std::uint64_t ttl_discarded_messages = 0;
  // Compaction may have removed messages up to here. Every Channel has finished those, and no Channel starts below it.
  Position holes_through = 0;
  std::vector<Range> lost = {};        // at feature level 3, see segment_gaps.h
  std::int64_t last_timestamp_ns = 0;  // Later ones are no lower, also when no message is left to show it.
  // Up to here, a scale-down has left messages only for rewinds, so no new Channel starts below it. 0.16.0 drops the key.
  Position handed_over_through = 0;
  // Releases before 0.18.0 drop the remaining keys.
  bool ttl_declared = false;    // The topics file has set the TTL, so it ends with its line there.
  bool policy_pending = false;  // The Topic may still inherit a TTL from its other owners.
  Position routed_through = 0;  // A Channel that has been deleted may have finished the messages up to here.
  bool operator==(const Manifest&) const = default;
};

// The record indexes of a segment that begins at this position need not go on from those of the file before.
inline bool follows_holes(Position first_position, Position holes_through) {
  return first_position > 1 && first_position - 1 <= holes_through;
}

std::string encode_manifest(const Manifest& manifest);
// All checks but that of the directory's name; of a deleted Topic only the form counts.
Decoded<Manifest> decode_manifest(ConstBuf content);

}  // namespace rq::storage
