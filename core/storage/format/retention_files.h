// Two files that a Broker can do without: the histories that apply to its Topics, and the Channels of a Topic's redriven copies.
// Versions before 0.11.0 ignore both.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/storage/format/format_files.h"
#include "core/storage/format/types.h"

namespace rq::storage {

struct AppliedHistory {
  std::uint64_t seconds = 0;
  std::uint64_t declared_seconds = 0;  // If it is less, it applies from `until_ms` on.
  std::int64_t until_ms = 0;
  bool operator==(const AppliedHistory&) const = default;
};
using AppliedHistories = std::map<std::string, AppliedHistory>;  // by Topic
std::string encode_histories(const AppliedHistories& histories);
Decoded<AppliedHistories> decode_histories(ConstBuf content);

struct RedrivenRun {
  std::string channel;
  Range positions;
  MessageId last_id = 0;
  bool operator==(const RedrivenRun&) const = default;
};
// No Channel has this name, so its runs belong to none. They are letters that were purged or redriven ahead of older ones.
inline constexpr std::string_view kNoChannel = "#";
// Versions before 0.14.0 ignore a file that is larger than 256 bytes for each of kRedrivenRunsMax, and list those letters again.
inline constexpr std::size_t kRedrivenRunsMax = 4'096, kChosenRunsMax = 16'384;
inline constexpr std::uint64_t kRedrivenBytesMax = 256 * (kRedrivenRunsMax + kChosenRunsMax);
// The runs ascend. The file has a checksum, because a wrong position would hide a message from a new Channel.
std::string encode_redriven(const std::vector<RedrivenRun>& runs);
Decoded<std::vector<RedrivenRun>> decode_redriven(ConstBuf content);

}  // namespace rq::storage
