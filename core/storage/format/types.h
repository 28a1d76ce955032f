// The vocabulary of the storage layer.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "core/io/ports.h"

namespace rq::storage {

using Position = std::uint64_t;   // per Topic, from 1; 0 is invalid
using LogIndex = std::uint64_t;   // record number per Topic, from 1, never a gap
using MessageId = std::uint64_t;  // node_id << 48 | sequence; 0 is invalid
using KeyHash = std::uint64_t;    // 56 bits of a key's SHA-256; 0 without a key

inline constexpr std::uint32_t kDataFormat = 7;
inline constexpr std::uint32_t kRecordHeaderBytes = 48;
inline constexpr std::uint32_t kBatchItemBytes = 20;                // position, id, length
inline constexpr std::uint32_t kPayloadBytesMax = 160u << 20;       // 167,772,160
inline constexpr std::uint32_t kPayloadBytesMaxLevel1 = 72u << 20;  // 75,497,472
inline constexpr std::uint32_t kBatchMessagesMax = 65'536;
inline constexpr std::uint64_t kSidecarBytesMax = 512ull << 20;
inline constexpr std::uint32_t kMetadataPageEntries = 1'024;
inline constexpr std::uint32_t kMetadataExcerptEntries = 32;     // are read for a message whose neighbours nobody wants
inline constexpr std::uint32_t kWalCheckpointCommands = 14'336;  // late, since a Channel's commands wait for its checkpoint
inline constexpr std::uint32_t kWalCommandsMax = 16'384;
inline constexpr std::uint32_t kChannelsMax = 1'024;
inline constexpr std::uint64_t kSequenceBlock = 1ull << 20;
inline constexpr std::uint64_t kSequenceEnd = 1ull << 48;  // exclusive
inline constexpr std::uint64_t kJsonBytesMax = 64ull << 20;
inline constexpr std::uint32_t kBodyOffsetBits = 40;
inline constexpr std::uint64_t kSegmentBytesMax = 1ull << kBodyOffsetBits;

// One stored message, without its body.
struct MessageMeta {
  Position position = 0;
  MessageId id = 0;
  std::int64_t timestamp_ns = 0;
  std::int64_t available_at_ms = 0;
  LogIndex log_index = 0;
  std::uint64_t body_offset = 0;  // in the segment file
  KeyHash key_hash = 0;
  std::uint32_t body_bytes = 0;
  std::uint32_t body_crc = 0;
  bool operator==(const MessageMeta&) const = default;
};
static_assert(sizeof(MessageMeta) == 64, "what MetadataBudget and the PageCache charge");

// Why opening, verifying or a running operation failed: the file, where it is known the offset of the record or frame, and what
// is wrong there. The text of message() names file and offset in decimal.
struct Fault {
  std::string file;  // relative to the data directory where possible
  std::optional<std::uint64_t> offset;
  std::string what;
  io::Errc errc = io::Errc::ok;  // of the system call that an opening, a check, a script or a salvage has failed on
  bool read_only = false;        // of the volume, which the ports class with missing permissions
  std::string message() const;   // "<file> at offset <n>: <what>"
};
template <class T>
using Result = std::expected<T, Fault>;

// A closed range of positions.
struct Range {
  Position first = 0;
  Position last = 0;
  bool operator==(const Range&) const = default;
};

}  // namespace rq::storage
