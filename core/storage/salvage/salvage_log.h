// What --salvage does with the segments of one Topic: decided from a full scan of each, in the order of their names.
//
//   a defect behind some messages   the file is cut at the bad record; what is cut stands beside it, named NAME.salvage-<offset>
//   a defect before any message,    the file is set aside, named NAME.salvage; the last file is cut to nothing instead
//                                   (a name that an earlier run has used gets .2, .3 and so on behind it)
//   or positions or indexes that
//   were there before
//   record indexes that are then    the file before gets a Noop record for each: readers want indexes without a gap, and messages
//   missing between two files       behind the damage stay readable. Positions may be missing between two files
//
// Where compaction may have made holes, record indexes need not go on from file to file. At feature level 3 the manifest's bound
// for holes is raised over every compacted file, and over a gap instead of filling it.
//
//  I1 Messages are only lost behind the first bad record of a file, up to the next file.
//  I2 A position that is known to be lost is not used again: the manifest is raised past those that the cut records name. It is
//     raised no further, because the counters of Topics and Channels follow the positions.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/storage/format/types.h"
#include "core/storage/write/script.h"

namespace rq::storage {

// One file as the scan found it.
struct ScannedSegment {
  LogIndex base = 0;
  std::uint64_t bytes = 0;       // of the file
  std::uint64_t good_bytes = 0;  // up to the first bad record
  LogIndex first_index = 0;      // 0: no good record
  std::uint64_t records = 0;
  Position first_position = 0, last_position = 0;  // of good messages, 0: none
  std::int64_t last_timestamp_ns = 0;
  std::optional<Fault> fault;      // at good_bytes
  Position last_cut_position = 0;  // of the intact records behind the fault, 0: none
  std::uint32_t bad_messages = 0;  // of the record at the fault, if it was written whole and its header says so
  bool sidecar_bad = false;
  bool sidecar_exists = false;
  bool compacted = false;
};

struct SegmentRemedy {
  LogIndex base = 0;
  bool set_aside = false;
  std::string saved_as;                 // name of what is set aside or cut
  std::optional<std::uint64_t> cut;     // at this offset
  LogIndex noop_from = 0, noop_to = 0;  // records to add, none when both are 0
  std::int64_t noop_timestamp_ns = 0;
  bool drop_sidecar = false;
};

struct LogRemedy {
  std::vector<SegmentRemedy> segments;  // with something to do only
  Position next_position_min = 0;       // 0: nothing is lost at the end
  Position holes_through = 0;
  std::vector<std::string> lines;  // one for each thing that was lost or repaired, file name first
};

inline constexpr std::uint64_t kNoopRecordsMax = 1u << 22;  // of one gap: 192 MiB of records

struct Holes {
  Position through = 0;  // as the manifest has it
  bool allowed = false;  // by the feature level
  // Without a Channel, raising the bound would keep the first one from older messages. A gap is then filled if that is possible.
  bool has_channels = false;
};

// `files` in the order of their bases; the last one is active. `taken` are the names beside them.
LogRemedy plan_log_remedy(const std::vector<ScannedSegment>& files, const std::set<std::string>& taken, const Holes& holes);

// Copies of what is to be cut must be durable before. `segments_dir` is synced at the end.
void add_log_steps(Script& script, const std::string& segments_dir, const LogRemedy& remedy);

}  // namespace rq::storage
