// The opener's machine. Its steps run in the order of the two tables in opener.cc. Most make one call at a time or run a script,
// and some spread their work over lanes.
//
//  I1 A step whose start says `wait` has its `take` called after each of its completions, until that says something else.
//  I2 After a fault no further step starts, except in read-only mode, which goes on until a step says `refuse`.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/storage/format/format_files.h"
#include "core/storage/format/paths.h"
#include "core/storage/opener/opener.h"
#include "core/storage/opener/progress.h"
#include "core/storage/recovery/journal_recovery.h"
#include "core/storage/recovery/log_rewrite.h"
#include "core/storage/recovery/replayed_disk.h"
#include "core/storage/recovery/segment_check.h"
#include "core/storage/recovery/topic_recovery.h"
#include "core/storage/recovery/topic_repair.h"
#include "core/storage/write/script.h"
#include "core/storage/write/tail_sync.h"
#include "core/storage/write/tree_removal.h"

namespace rq::storage {

class Opener::Impl {
 public:
  Impl(io::Host& host, OpenOptions options);

  void start() { go_on(Progress::next); }

  io::Host& host_;
  const OpenOptions options_;
  const DataPaths paths_;
  bool done_ = false;
  bool in_use_ = false;
  bool clean_ = false;
  io::FileId lock_ = io::FileId::none;
  std::vector<Fault> faults_;
  const char* next_step_ = nullptr;  // unless it is the one for damage
  std::vector<std::string> repairs_, damage_;
  Result<BrokerImage> result_ = BrokerImage();
  BrokerImage partial_;  // read-only, beside faults
  std::uint64_t topics_done_ = 0;
  std::uint64_t topics_total_ = 0;
  bool empty_ = false;

 private:
  struct Step {
    const char* name;
    Progress (Impl::*start)();
    Progress (Impl::*take)() = nullptr;  // A step without one makes no call.
  };
  static const Step kReading[], kWriting[];

  struct Lane {
    explicit Lane(Impl& owner)
        : impl(&owner),
          replayed(owner.host_.disk, owner.paths_.journal(), owner.runs_),
          rewrite(owner.host_, replayed, &owner.retries_, this, &Impl::on_rewritten) {}
    bool is_extra() const { return op.tag >= kLanes; }
    Impl* impl;
    ReplayedDisk replayed;
    LogRewrite rewrite;
    io::Op op;
    bool busy = false;
    bool retired = false;  // there are not enough file handles for so many lanes
    JournalRecovery::LookUp look_up;
    std::size_t plan = 0;
    std::unique_ptr<TopicRecovery> recovery;
    std::unique_ptr<SegmentCheck> check;
    std::size_t next_sealed = 0;  // of the plan's segments, for the next check
    std::unique_ptr<TailSync> tail;
    std::unique_ptr<TopicRepair> repair;
  };
  using Give = bool (Impl::*)(Lane&);  // Starts the step's next piece of work in an idle lane, and says whether there was one.

  // What only the running step needs. Each step starts with a new one.
  struct Scratch {
    io::FileRead file;
    io::Stat stat;
    std::vector<io::DirEntry> entries;
    std::vector<std::string> paths;
    std::size_t at = 0;  // in the list that the step works through
    std::optional<TreeRemoval> removal;
    Give give = nullptr;
  };

  // opener.cc
  void go_on(Progress progress);
  void on_op(io::Op&) { resume(); }
  void resume() { step_ == nullptr ? end() : go_on((this->*step_->take)()); }
  void end();
  void add_fault(Fault fault);
  Progress refuse(Fault fault);
  Progress refuse(std::string path, std::string what) { return refuse({std::move(path), std::nullopt, std::move(what)}); }
  void advise(const char* next_step);  // for the fault that follows, if that is the first
  io::DiskCall call() { return {host_.disk, op_}; }
  Progress read_file(std::string path, std::uint64_t bytes_max);
  Progress list(const std::string& dir);
  Script& new_script();
  Progress run_script();
  static void on_script(void* self, Script& script);
  Progress take_script() { return finished_->failed() ? refuse(finished_->fault()) : Progress::next; }

  // opener_root.cc
  Progress make_root(), take_root();
  Progress lock(), take_lock(), read_lock(), take_lock_text();
  Progress read_format() { return read_file(paths_.format(), kFormatBytesMax); }
  Progress read_compatibility() { return read_file(paths_.compatibility(), kFormatBytesMax); }
  Progress read_broker_meta() { return read_file(paths_.broker_meta(), kJsonBytesMax); }
  Progress read_fences() { return read_file(paths_.fences(), kJsonBytesMax); }
  Progress read_operations() { return read_file(paths_.operations(), kJsonBytesMax); }
  Progress list_outbox() { return list(paths_.outbox()); }
  Progress list_audit() { return list(paths_.audit()); }
  Progress take_format(), find_older_format(), take_older_format(), take_compatibility(), take_broker_meta(), settle_level();
  Progress take_fences(), take_operations(), take_outbox_list(), read_outbox(), take_outbox(), take_audit_list();
  template <class Value>
  std::optional<Value> decode_file(const std::string& path, const char* too_large, Decoded<Value> (*decode)(ConstBuf));
  void note_temporaries(const std::string& dir);
  Progress cut_lock(), take_lock_cut(), cut_lock_on_reserve(), write_lock(), sync_lock(), take_lock_call();
  Progress write_root_files(), sync_parents(), take_parent(), write_layout();
  void add_marker(Script& script, const std::string& path, std::string content);

  // opener_journal.cc
  bool wants_journal() const { return options_.feature_level >= kJournalLevel; }
  Progress read_journal(), find_journaled_files(), check_journal(), replay(), start_epoch();
  Progress measure_room(), take_room(), make_journal(), take_journal_file(), go_without_room(), raise_to_journal_level();
  JournalHeader next_header(std::uint64_t bytes) const;
  void add_level(Script& script);

  // opener_topics.cc
  Progress list_topics() { return list(paths_.topics()); }
  Progress take_topic_list(), measure_volume(), recover_topics(), check_topics(), log_findings();
  Progress take_volume() { return Progress::next; }  // If its size is unknown, it counts as full.
  Progress remove_topics(), save_ends(), sync_tails(), rewrite_tails(), repair_topics(), finish_directory();
  static constexpr std::size_t kLanes = 8;  // Extra lanes take only work that needs little memory.
  std::size_t repair_lanes(std::size_t repairs) const;
  Progress spread(std::size_t lanes, Give give);
  Progress pump();
  bool give_look_up(Lane&lane), give_recovery(Lane&lane), give_rewrite(Lane&lane), give_tail(Lane&lane), give_repair(Lane&lane);
  void on_lane(io::Op& op);
  static void on_rewritten(void* self);
  static void on_repair(void* self);
  TopicRecovery::Circumstances circumstances();
  void end_recovery(Lane& lane);
  bool begin_check(Lane& lane);  // False when no sealed segment of its Topic is left to read.
  void end_check(Lane& lane);
  void retire(Lane& lane);
  void check_ids();
  void note_damage();
  void make_tails();
  void make_image(BrokerImage& image);

  std::deque<const Step*> steps_;  // that have not started
  const Step* step_ = nullptr;     // It is null once the opening ends.
  Scratch scratch_;
  ScriptRetries retries_;
  io::Op op_;
  std::unique_ptr<Script> script_, finished_;
  std::vector<std::unique_ptr<Lane>> lanes_, used_lanes_;

  std::string lock_text_;
  bool fresh_ = false;  // no FORMAT yet
  Compatibility compatibility_;
  bool compatibility_changes_ = false;
  bool meta_missing_ = false;
  BrokerMeta meta_;
  std::uint64_t found_sequence_ = 1;  // the next one before this opening has raised it
  std::unique_ptr<JournalRecovery> journal_;
  std::optional<JournalHeader> journal_header_;  // of the file as it is now
  JournalRuns runs_;                             // not replayed yet
  UncleanStop unclean_{runs_};
  bool lacks_room_ = false;  // for a journal of the configured size
  ManagementFences fences_;
  ManagementOperations operations_;
  std::vector<std::string> outbox_, temporaries_, topic_dirs_;
  io::DiskUsage usage_;
  std::vector<TopicPlan> plans_;
  std::vector<bool> readable_;  // its plan is complete
  std::deque<LogTail> tails_;
  std::deque<LogRewrite::Job> rewrites_;
};

}  // namespace rq::storage
