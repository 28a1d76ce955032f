// The Channel checkpoint: one frame (core/storage/format/frame.h, magic "RCC7") around a JSON document.
//
// The finished positions above the floor are the union of three fields:
//
//   "acknowledged"         [position, ...]                   required
//   "acknowledged_ranges"  [first, last, first, last, ...]   optional; closed ranges
//   "acknowledged_packed"  base64 of packed_positions.h      optional
//
// Up to kListedPositionsMax positions are all listed in the first. With more, the second holds them all and the first holds the
// highest. A reader that does not know the second field delivers finished messages again, but never reuses a position.
// The third stands in for the second behind blocked keys. Versions before 0.18.0 do not know it, so a clean stop never leaves it.
//
// Two optional fields hold the Discards, and versions before 0.18.0 drop them: "discarded_ranges", in the form of
// "acknowledged_ranges", and "doubtful_through_position".
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "core/storage/format/format_files.h"
#include "core/storage/format/image.h"

namespace rq::storage {

inline constexpr std::uint64_t kCheckpointBodyBytesMax = 64ull << 20;  // on read; the file is 12 bytes longer
// A writer of this format keeps the whole file, frame included, within 64 MiB.
inline constexpr std::uint64_t kCheckpointFileBytesMax = 64ull << 20;
inline constexpr std::uint64_t kListedPositionsMax = 65'536;

// The most that each part of a checkpoint takes, with the longest numbers.
inline constexpr std::uint64_t kCheckpointFixedBytes = 4'096;
inline constexpr std::uint64_t kCheckpointPositionBytes = 21;
inline constexpr std::uint64_t kCheckpointRangeBytes = 2 * kCheckpointPositionBytes;
inline constexpr std::uint64_t kCheckpointMessageBytes = 73;  // the requeue target and the attempts of one message

struct Checkpoint {
  ChannelImage channel;  // wal_commands and wal_bytes are not part of it
  bool ephemeral = false;
};

// A Channel's state as a running Broker collects it: arrays in any order, which cost less to fill than the maps of an image.
struct ChannelSnapshot {
  ChannelImage image;  // its two maps are not used
  std::vector<std::pair<Position, std::int64_t>> requeued_until_ms;
  std::vector<std::pair<Position, std::uint16_t>> attempts;
  std::uint64_t listed_max = kListedPositionsMax;
  std::string packed;  // If it has the finished positions, the image has only the highest.

  std::uint64_t file_bytes_max() const;
};

// The whole file.
std::string encode_checkpoint(const ChannelImage& channel, bool ephemeral = false);
// The same into an empty `file`. Sorts the arrays, and allocates nothing if `file` has room for file_bytes_max().
void encode_checkpoint(ChannelSnapshot& snapshot, std::string& file);
// The whole file. Acknowledged positions at or below the floor are still there.
Decoded<Checkpoint> decode_checkpoint(ConstBuf file);

}  // namespace rq::storage
