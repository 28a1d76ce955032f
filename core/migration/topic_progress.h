// How far an unfinished catch-up has come with one Topic. Each Topic has a file of its own, so a write costs the same with any
// number of Topics. The folder is removed once the import record covers everything.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/migration/entry_sort.h"
#include "core/storage/format/format_files.h"

namespace rq::migration {

inline constexpr std::string_view kProgressFolder = "nsqd-import.progress";

struct TopicProgress {
  // Every message up to this one is published, unless it is above the limit. After a higher limit there are two marks for a
  // while.
  struct Mark {
    std::int64_t timestamp_ns = 0;
    std::uint64_t id = 0;
    std::uint32_t body_bytes = 0;
    std::uint64_t limit_bytes = 0;
  };

  bool covers(const Entry& entry) const;
  void advance(const Entry& last, std::uint64_t limit_bytes);
  // For a start that finds these files of nsqd. If they have changed, a mark in the future must not hide what has come since.
  void resume(const std::string& current_fingerprint, WallTime now);

  std::string fingerprint;
  std::int64_t begun_ns = 0;       // of the start that wrote it
  std::vector<std::string> names;  // that were created, as in the import record
  std::vector<Mark> marks;
};

std::string encode_progress(const TopicProgress& progress);
storage::Decoded<TopicProgress> decode_progress(ConstBuf content);

}  // namespace rq::migration
