// Channel WAL commands and their frames.
//
//   frame  | 0 magic "RCW7" | 4 body length u32 | 8 CRC-32C of the body u32 | 12 body |
//   body   | 0 tag u8 | 1 fields, exactly as long as the tag says |
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/bytes.h"
#include "core/storage/format/frame.h"
#include "core/storage/format/types.h"

namespace rq::storage {

inline constexpr std::uint32_t kWalBodyBytesMax = 1u << 20;

// A requeue with this target says that a job has started. To every release it is one that is overdue.
inline constexpr std::int64_t kStartedMs = 1;

struct WalCommand {
  enum class Kind : std::uint8_t {
    finish = 1,           // position, id or kDiscardedId (discards.h)
    requeue = 2,          // position, id, available_at_ms, attempts (feature level 1)
    pause = 3,            // paused
    empty = 4,            // position = through; a run of FINs, or before 0.18.0 also an emptying
    evict = 5,            // position = through; it discards what was unfinished
    timeout = 6,          // count = cumulative timeouts (feature level 2)
    requeue_counted = 7,  // as requeue, and count = cumulative requeues (feature level 2)
    finish_range = 8,     // position = first, count of positions (feature level 3)
  };
  Kind kind = Kind::finish;
  Position position = 0;
  MessageId id = 0;
  std::int64_t available_at_ms = 0;
  std::uint16_t attempts = 0;
  bool paused = false;
  std::uint64_t count = 0;
  bool operator==(const WalCommand&) const = default;
};

// One complete frame: its bytes, written at `at`, where they have room.
std::uint32_t wal_frame_bytes(const WalCommand& command);
void encode_wal_frame(std::byte* at, const WalCommand& command);
// Appends one.
void put_wal_frame(std::string& out, const WalCommand& command);

// Decodes a frame body; the length must match exactly. False: unknown tag, wrong length, pause value above 1,
// a range that is empty, begins at 0 or passes the last position.
bool decode_wal_body(ConstBuf body, WalCommand& out);

// Looks at the next frame of a WAL image.
enum class WalRead {
  command,     // `out` filled, `consumed` set
  end,         // no byte left
  torn,        // fewer than 12 bytes, or the body reaches past the end: truncate here
  bad_magic,   // the rest fails closed
  bad_length,  // above 1 MiB, or past the end with another frame inside
  bad_crc,
  bad_command,
};
WalRead read_wal_frame(ConstBuf rest, WalCommand& out, std::uint32_t& consumed);

}  // namespace rq::storage
