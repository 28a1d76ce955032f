// The opener's machine. Phases run in the order of the enum; most are one call at a time, some are spread over lanes:
//
//   read    lock, root files, journal, its files (lanes), outbox, then every Topic as the replay will leave it (lanes)
//   write   lock, root files, replay (lanes), journal, FORMAT, removals, other ends of logs (lanes), repairs (lanes),
//           directories, broker.meta
//
// A fault in the first half leaves the directory as it was. That includes the clean marker, without which the next start would
// take zeros at the end of a log for the work of a power loss.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/storage/format/format_files.h"
#include "core/storage/format/paths.h"
#include "core/storage/opener/opener.h"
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

  void start();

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
  enum class Phase : std::uint8_t {
    make_root,
    lock,
    lock_read,
    format,
    older_formats,
    compatibility,
    broker_meta,
    journal,
    journaled_files,
    fences,
    operations,
    list_outbox,
    outbox,
    list_audit,
    list_topics,
    volume,
    topics,
    lock_cut,
    lock_write,
    lock_sync,
    root_files,
    parent,
    replay,
    epoch,
    journal_room,
    journal_file,
    level,
    layout,
    removals,
    copies,
    tails,
    tails_on_reserve,
    topic_repairs,
    finish,
    unlock,
    done,
  };
  struct Lane {
    explicit Lane(Impl& owner)
        : impl(&owner),
          replayed(owner.host_.disk, owner.paths_.journal(), owner.runs_),
          rewrite(owner.host_, replayed, &owner.retries_, this, &Impl::on_rewritten) {}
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

  io::DiskCall call() { return {host_.disk, op_}; }
  void on_op(io::Op& op);
  void enter(Phase phase);   // starts it
  void resume(Phase phase);  // its call completed
  void refuse(std::string path, std::optional<std::uint64_t> offset, std::string what);
  void refuse(Fault fault);
  void advise(const char* next_step);  // for the fault that follows, if that is the first
  // Where a check goes on after a fault in read-only mode; otherwise the end.
  void go_on(Phase phase);
  void end();

  // opener_root.cc
  static std::vector<std::string> with_parents(const std::string& path);  // "/a/b" -> "/a", "/a/b"
  void make_root();
  void sync_parent();
  void take_root();
  void take_lock();
  void read_file(std::string path, std::uint64_t bytes_max);
  void take_format();
  void take_older_format();
  void take_compatibility();
  void settle_level();
  void take_broker_meta();
  void take_management(bool fences);
  void take_outbox_list();
  void next_outbox();
  void take_outbox();
  void add_marker(Script& script, const std::string& path, std::string content);
  void write_root_files();
  void write_layout();

  // opener_journal.cc
  void read_journal();
  void take_journal();
  void replay();
  JournalHeader next_header(std::uint64_t bytes) const;
  void start_epoch();
  void make_journal();
  void take_journal_file(const Script& script);
  void go_without_room();
  void raise_to_journal_level();
  void add_level(Script& script);

  // opener_topics.cc
  void take_topic_list();
  static constexpr std::size_t kLanes = 8;  // Further lanes take only work that needs little memory.
  std::size_t repair_lanes(std::size_t repairs) const;
  void make_lanes(std::size_t count);
  void pump();
  TopicRecovery::Circumstances circumstances();
  static void on_rewritten(void* self);
  void save_ends();
  bool give_work(Lane& lane);
  void on_lane(io::Op& op);
  void end_recovery(Lane& lane);
  bool begin_check(Lane& lane);  // False when no sealed segment of its Topic is left to read.
  void end_check(Lane& lane);
  void retire(Lane& lane);
  void check_topic_count();
  void check_ids();
  void note_damage();
  void next_removal();
  void make_tails();
  static void on_repair(void* self);
  void add_fault(Fault fault);
  void finish_directory();
  void make_image(BrokerImage& image);

  void run_script();
  static void on_script(void* self, Script& script);

  ScriptRetries retries_;
  io::Op op_;
  Phase phase_ = Phase::make_root;
  io::FileRead file_;
  io::Stat stat_;
  std::string text_;
  std::vector<io::DirEntry> entries_;
  std::vector<std::string> work_;  // root directories, older names or outbox files, one after the other
  std::size_t work_at_ = 0;
  std::vector<std::string> outbox_;
  bool parents_ = false;
  std::vector<std::string> temporaries_;
  bool fresh_ = false;  // no FORMAT yet
  Compatibility compatibility_;
  bool compatibility_changes_ = false;
  std::unique_ptr<JournalRecovery> journal_;
  std::optional<JournalHeader> journal_header_;  // of the file as it is now
  JournalRuns runs_;                             // not replayed yet
  UncleanStop unclean_{runs_};
  io::DiskUsage usage_;
  bool meta_missing_ = false;
  std::uint64_t found_sequence_ = 1;
  BrokerMeta meta_;
  ManagementFences fences_;
  ManagementOperations operations_;
  std::unique_ptr<Script> script_;
  std::unique_ptr<Script> finished_;

  std::vector<std::string> topic_dirs_;
  std::vector<TopicPlan> plans_;
  std::vector<bool> readable_;  // its plan is complete
  std::vector<std::unique_ptr<Lane>> lanes_, used_lanes_;
  std::size_t next_ = 0;  // of the work that the lanes share
  std::deque<LogTail> tails_;
  std::deque<LogRewrite::Job> rewrites_;
  TreeRemoval removal_;
  bool removing_ = false;
  std::size_t removal_plan_ = 0;
};

}  // namespace rq::storage
