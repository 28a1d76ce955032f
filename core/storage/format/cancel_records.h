// A Topic's log of cancellations, which is a sequence of frames (frame.h) with the magic "RCX7".
//
//   body | 0 too late u8 | 1 length of the name u8 | 2 the Channel's name, or none for all Channels | 1 to 1,024 runs |
//   run  | 0 first position u64 | 8 first id u64 | 16 messages u32 |
//
// The file is named like the WAL of a Channel that cannot exist. So the journal covers it in every release, and releases before
// 0.17.0 replay its entries, ignore its content, and remove it with its Topic.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/storage/format/cancelled_set.h"
#include "core/storage/format/wal.h"

namespace rq::storage {

inline constexpr std::string_view kCancelLogChannel = "#cancelled";
inline constexpr std::uint64_t kCancelLogBytesMax = 256 << 20;
inline constexpr std::size_t kCancelRunBytes = 20, kCancelFrameRunsMax = 1'024;
inline constexpr std::size_t kCancelFrameFixedBytesMax = kFrameHeaderBytes + 2 + UINT8_MAX;

struct CancelFrame {
  std::string channel{};
  bool too_late = false;
  std::vector<CancelledRun> runs{};
};

void put_cancel_frames(std::string& out, const CancelFrame& content);  // as many as its runs need
std::string encode_cancellations(const Cancellations& cancellations);

// Looks at the next frame, as read_wal_frame() does. `frame_bytes` is its length as far as that is known, also if it is bad.
WalRead read_cancel_frame(ConstBuf rest, CancelFrame& out, std::uint32_t& frame_bytes);
bool has_cancel_magic(ConstBuf bytes);  // anywhere

}  // namespace rq::storage
