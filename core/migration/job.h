// What the machines of an import share: the disk, the figures so far, and the log.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/migration/disk_steps.h"
#include "core/migration/options.h"
#include "core/storage/format/paths.h"

namespace rq::migration {

inline constexpr std::string_view kRunsFile = "nsqd-import.runs";

// Something in nsqd's directory that is not imported.
struct Omission {
  std::string file;
  std::optional<std::uint64_t> offset;  // if the file is damaged
  std::string reason;
};

struct Tally {
  std::uint64_t topics = 0, topics_done = 0;
  std::uint64_t unread_bytes = 0, scanned_bytes = 0;  // of nsqd's files
  std::uint64_t messages = 0, written_bytes = 0;
  std::uint64_t ranges = 0, attempts_kept = 0, attempts_dropped = 0;
  std::uint64_t too_old = 0, from_the_future = 0;
  std::uint64_t damaged_files = 0;
  std::int64_t newest_ns = 0;  // the highest timestamp, after clamping
};

struct Job {
  Job(io::Host& host_, Options options_);

  std::string nsqd_file(std::string_view name) const { return nsqd.in_root(name); }
  // The timestamp that a message keeps. One from the future would be inherited by every later publish to its Topic.
  std::int64_t clamped(std::int64_t timestamp_ns) const;

  std::uint64_t next_sequence() const;  // of the ids of a first import

  void tell(const Omission& omission);
  void tell_state(std::string_view state);
  void warn(std::string_view reason);
  // False if `bytes` more do not fit beside the spare space. The refusal then gives the figures.
  bool fits(std::uint64_t bytes, const io::DiskUsage& usage, std::string_view what);

  io::Host& host;
  const Options options;
  const storage::DataPaths nsqd;
  storage::DataPaths target;  // where files are written now
  DiskSteps disk;
  Tally tally;
  WallTime begun;
  Instant begun_mono;
  // A machine that sets this answers as if it had started a step, and is not polled again.
  std::optional<std::string> refusal;
};

inline constexpr std::string_view kWayOutOfSpace =
    "Enlarge the volume, let consumers drain nsqd first, or import to another volume with rustqueued --import-nsqd";

}  // namespace rq::migration
