// Looks at one Topic directory for --salvage: reads everything, changes nothing, and says what is to be done about what it found.
// The Salvage machine does it and looks again, since one defect may hide another.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/storage/format/manifest.h"
#include "core/storage/opener/progress.h"
#include "core/storage/recovery/cancel_load.h"
#include "core/storage/recovery/channel_load.h"
#include "core/storage/recovery/segment_scan.h"
#include "core/storage/recovery/sidecar_load.h"
#include "core/storage/recovery/unique_load.h"
#include "core/storage/salvage/salvage_log.h"

namespace rq::storage {

// A missing permission or file handle says nothing about the file.
inline bool may_be_damage(io::Errc errc) { return errc != io::Errc::denied && errc != io::Errc::no_handles; }
Fault unreadable(Fault fault);  // the same, in the words of the report

class TopicSalvage final : private SegmentVisitor {
 public:
  // `dir` is the path of a directory below topics/. `compacts`: the data has feature level 3.
  TopicSalvage(std::string dir, bool compacts);
  Progress poll(io::DiskCall call);  // After `refuse` the Topic is left alone, and only complaints() counts.

  // After the end.
  struct Copy {
    std::string from;
    std::uint64_t at;
    std::string to;
  };
  const std::vector<Copy>& copies() const { return copies_; }       // first, each durable
  void add_steps(Script& script) const;                             // then these
  const std::vector<std::string>& lines() const { return lines_; }  // below the Topic's directory
  bool clean() const { return lines_.empty(); }
  const std::vector<Fault>& complaints() const { return complaints_; }  // what is wrong and stays so

 private:
  enum class State : std::uint8_t {
    start,
    list_topic,
    segments_without_manifest,
    channels_without_manifest,
    manifest,
    list_channels,
    cancellations,
    unique_ids,
    channel,
    list_segments,
    scan,
    sidecar,
    behind_fault
  };
  Progress list(io::DiskCall call, State state, const std::string& dir);
  Progress leave_alone(Fault fault);
  void note_taken(const std::string& dir);
  Progress look_for_data(io::DiskCall call);
  Progress take_manifest();
  void restore_channel(const std::string& stem, const std::string& why);
  void take_channels();
  void cut_damaged_log(const std::optional<Fault>& fault, std::string_view effect);
  void take_channel();
  void take_segments();
  Progress next_segment(io::DiskCall call);
  void take_scan();
  void decide();
  void give_up_gaps();
  void on_record(const RecordIndex& record) override;
  void on_message(const MessageMeta& message) override;

  State state_ = State::start;
  std::string dir_;
  bool compacts_;
  std::string listed_;  // while its listing is in flight
  std::vector<io::DirEntry> entries_;
  io::FileRead file_;
  std::optional<Manifest> manifest_;
  bool replace_manifest_ = false;

  std::vector<std::string> stems_;
  std::size_t channel_ = 0;
  ChannelLoad load_;
  std::optional<CancelLoad> cancellations_;
  UniqueLoad unique_;
  std::vector<ChannelImage> channels_;
  struct WalCut {
    std::string path;
    std::uint64_t bytes;
  };
  std::vector<WalCut> wal_cuts_;
  std::vector<std::string> checkpoints_aside_;
  std::map<std::string, std::string> new_checkpoints_;  // path -> content

  std::vector<ScannedSegment> segments_;
  std::map<LogIndex, std::uint64_t> sidecars_;  // lengths
  std::vector<std::string> segments_aside_;     // with names that nobody reads
  std::size_t segment_ = 0;
  SegmentScan scan_;
  std::vector<SegmentInfo> summaries_;
  std::optional<SegmentEndRead> end_;
  SidecarLoad sidecar_;
  Position pending_first_ = 0, pending_last_ = 0;
  std::int64_t pending_timestamp_ns_ = 0;

  LogRemedy log_;
  std::vector<Copy> copies_;
  std::vector<std::string> lines_;
  std::vector<Fault> complaints_;
  std::set<std::string> taken_, taken_segments_;  // names that an earlier run has used: paths; in segments/
};

}  // namespace rq::storage
