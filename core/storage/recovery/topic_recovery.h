// Recovers one Topic directory without changing it: manifest, Channels, segments, then the rules of
// core/storage/recovery/recovery.h. Channels come before segments, so that one pass over the metadata also answers which of their
// requeue targets are residue of an old release, and which cancellations still have their messages.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/storage/recovery/cancel_load.h"
#include "core/storage/recovery/channel_load.h"
#include "core/storage/recovery/sidecar_load.h"
#include "core/storage/recovery/topic_plan.h"
#include "core/storage/recovery/unique_load.h"
#include "core/storage/recovery/unwritten_end.h"

namespace rq::storage {

class TopicRecovery final : private SegmentVisitor {
 public:
  struct Circumstances {
    const UncleanStop* unclean = nullptr;  // null after a clean stop
    bool compacts = false;                 // The Broker will run at feature level 3.
    bool lost_is_complete = false;         // The last start has kept Manifest::lost up to date.
  };
  TopicRecovery(std::string dir, const Circumstances& circumstances);  // `dir` is the path of a directory below topics/
  bool poll(io::DiskCall call);

  // After the end.
  TopicPlan& plan() { return plan_; }
  const std::optional<Fault>& fault() const { return fault_; }  // with the full path

 private:
  enum class State : std::uint8_t {
    start,
    list_topic,
    segments_without_manifest,
    channels_without_manifest,
    manifest,
    redriven,
    list_segments,
    list_channels,
    cancellations,
    unique_ids,
    channel,
    sidecar,
    scan,
    unwritten,
    settle,
  };
  enum class Source : std::uint8_t { unknown, sidecar, scan };
  struct File {
    LogIndex base = 0;
    std::uint64_t bytes = 0;
    Source source = Source::unknown;
    SegmentInfo info;
    std::vector<Range> holes = {};
  };
  struct Candidate {
    Position position;
    std::int64_t until_ms;
    std::size_t channel;          // in image.channels
    std::size_t file = SIZE_MAX;  // whose message has exactly this available-at
  };

  bool fail(Fault fault);
  bool list(io::DiskCall call, State state, const std::string& dir);
  bool take_topic_list();
  bool look_for_data(io::DiskCall call);
  bool take_manifest();
  bool take_segment_list();
  bool take_channel_list();
  bool take_cancellations();
  bool take_channel();
  void add_candidates();
  bool next_segment(io::DiskCall call);
  void begin_scan(std::size_t file);
  bool doubts_scan();
  bool take_end();
  void save_end(const std::string& path, std::uint64_t from, std::uint64_t end);
  bool take_scan();
  std::uint64_t synced_bytes() const;
  std::optional<Fault> check_gaps() const;
  bool join();
  std::optional<Fault> build_log();
  void drop_residue();

  void on_record(const RecordIndex& record) override;
  void on_message(const MessageMeta& message) override;
  void on_noop(ConstBuf piece) override;

  State state_ = State::start;
  const Circumstances circumstances_;
  TopicPlan plan_;
  std::optional<Fault> fault_;
  std::string segments_dir_;
  std::string channels_dir_;
  std::vector<io::DirEntry> entries_;
  std::set<std::string> saved_;  // paths with .salvage in their names
  io::Error error_;
  io::FileRead file_;

  std::vector<std::string> stems_;
  std::size_t channel_ = 0;
  ChannelLoad load_;
  std::optional<CancelLoad> cancellations_;  // if there is such a file
  UniqueLoad unique_;
  MessageId first_id_ = 0;  // of the record that is being scanned
  std::vector<Candidate> candidates_;
  std::size_t candidate_ = SIZE_MAX;
  Position last_position_ = 0;  // in the file that is being read

  std::vector<File> files_;
  std::map<LogIndex, std::uint64_t> sidecar_bytes_;
  std::size_t file_at_ = 0;  // those before it are known
  bool rescanned_ = false;   // sidecars were distrusted once
  SidecarLoad sidecar_;
  SegmentScan scan_;
  std::optional<SegmentEndRead> end_;
  ActiveSegment active_;
};

}  // namespace rq::storage
