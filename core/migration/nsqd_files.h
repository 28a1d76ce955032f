// Decoders for the files of nsqd 1.3.0. A queue is "TOPIC", which holds what no Channel has taken yet, or "TOPIC:CHANNEL".
//
//   nsqd.dat                    JSON: {"topics": [{"name", "paused", "channels": [{"name", "paused"}]}]}
//   QUEUE.diskqueue.meta.dat    three lines: "depth", "read file,offset" and "write file,offset"
//   QUEUE.diskqueue.000000.dat  records without checksums:
//                               | 0 length of the rest i32 | 4 timestamp ns i64 | 12 deliveries so far u16
//                               | 14 id, 16 hexadecimal digits | 30 body |
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"

namespace rq::migration {

inline constexpr std::string_view kNamesFile = "nsqd.dat";
bool is_old_names_file(std::string_view name);  // nsqd.ID.dat, as versions before 1.0 call it

struct NsqdChannel {
  std::string name;
  bool paused = false;
  bool operator==(const NsqdChannel&) const = default;
};
struct NsqdTopic {
  std::string name;
  bool paused = false;
  std::vector<NsqdChannel> channels;
  bool operator==(const NsqdTopic&) const = default;
};
// Any key may be missing or null. Names are not checked.
std::expected<std::vector<NsqdTopic>, std::string> decode_names(ConstBuf content);

struct QueueFileName {
  enum class Kind : std::uint8_t { records, metadata, bad };
  Kind kind = Kind::records;
  std::string topic;
  std::optional<std::string> channel;
  std::uint64_t number = 0;  // 0 for metadata
  bool operator==(const QueueFileName&) const = default;
};
// Nothing if nsqd would not give this name to a file of a queue. The names of Topic and Channel are not checked.
std::optional<QueueFileName> parse_queue_file_name(std::string_view name);

struct QueueMetadata {
  std::uint64_t read_file = 0, read_offset = 0, write_file = 0, write_offset = 0;
  bool operator==(const QueueMetadata&) const = default;
};
// The error is the offset of the field that is wrong. The depth is not used, because it is often wrong after a kill.
std::expected<QueueMetadata, std::size_t> decode_queue_metadata(std::string_view content);

inline constexpr std::uint32_t kNsqdHeaderBytes = 30;
struct NsqdRecord {
  std::int64_t timestamp_ns = 0;
  std::uint64_t id = 0;
  std::uint32_t body_bytes = 0;
  std::uint16_t attempts = 0;
};
// `head` holds the first 30 of the `left` bytes up to the end of the file, or all of them if they are fewer. Returns null, or
// what is wrong with the record.
const char* decode_nsqd_record(ConstBuf head, std::uint64_t left, NsqdRecord& out);

}  // namespace rq::migration
