// What a Topic stores about unique IDs and request IDs: frames (frame.h) with the magic "RUQ7".
//
//   body  | 0 through u64 | 0 to 1,024 entries |
//   entry | 0 hash, 16 bytes | 16 message id u64 | 24 position u64 | 32 Unix seconds u32 | 36 duplicates u16 | 38 kind u16 |
//
// The frames of a publish are first the payload of a noop record directly before it. They count only if that publish follows,
// so no stored job lacks its ID. Once it is durable, the same bytes go into the Topic's log of IDs, which outlives the segments.
//
// `through` is the first message id of the publish in its last frame, and 0 in the others. So the highest one in the log says
// which noop records it has. The log is named like the WAL of a Channel that cannot exist, as in cancel_records.h.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/storage/format/frame.h"
#include "core/storage/format/wal.h"

namespace rq::storage {

inline constexpr std::string_view kUniqueLogChannel = "#unique";
inline constexpr std::size_t kUniqueEntryBytes = 40, kUniqueFrameEntriesMax = 1'024;
inline constexpr std::size_t kUniqueFrameFixedBytes = kFrameHeaderBytes + 8;
inline constexpr std::size_t kUniqueFrameBytesMax = kUniqueFrameFixedBytes + kUniqueFrameEntriesMax * kUniqueEntryBytes;

// 128 bits of a text's SHA-256. All zeros stands for no ID.
struct UniqueHash {
  std::uint64_t high = 0, low = 0;

  static UniqueHash of(std::string_view text);
  explicit operator bool() const { return high != 0 || low != 0; }
  auto operator<=>(const UniqueHash&) const = default;
};

struct UniqueEntry {
  enum class Kind : std::uint16_t {
    taken = 1,  // The unique ID names this job.
    request,   // A request has stored its jobs from this id on. Each of its duplicates has such an entry too, with the job named.
    freed,     // The hash no longer names this job.
    replaced,  // This job must be cancelled. The entry has no hash.
  };
  UniqueHash hash{};
  MessageId id = 0;
  Position position = 0;      // of that job, or of the request's first one
  std::uint32_t seconds = 0;  // of the publish, rounded up
  std::uint16_t duplicates = 0;
  Kind kind = Kind::taken;
  bool operator==(const UniqueEntry&) const = default;
};
static_assert(sizeof(UniqueEntry) == kUniqueEntryBytes);

struct UniqueFrame {
  MessageId through = 0;
  std::vector<UniqueEntry> entries{};
};

std::uint64_t unique_frames_bytes(std::size_t entries);
void put_unique_frames(std::string& out, std::span<const UniqueEntry> entries, MessageId through);  // at least one

// Looks at the next frame, as read_wal_frame() does. `frame_bytes` is its length as far as that is known, also if it is bad.
WalRead read_unique_frame(ConstBuf rest, UniqueFrame& out, std::uint32_t& frame_bytes);

}  // namespace rq::storage
