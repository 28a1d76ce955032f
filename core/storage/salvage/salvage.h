// `rustqueued --salvage PATH`: makes a data directory that does not open, or whose sealed data is damaged, open again. It reads
// every byte of it, cuts what is behind a bad record, keeps what it cuts beside it (names with ".salvage", which nobody reads),
// and says what was lost. What it cannot repair it leaves alone and says so.
//
//  I1 Nothing is removed or cut before its copy is durable; only sidecars are removed without one, since they can be made again.
//  I2 It may be interrupted at any point and started again.
//  I3 The lock is held throughout, and the mark of a clean stop is gone afterwards: the next start trusts no cache.
//  I4 A directory that cannot be listed is left alone. So is a file that a permission or the limit on open files keeps closed.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/storage/format/paths.h"
#include "core/storage/opener/opener.h"
#include "core/storage/recovery/journal_recovery.h"
#include "core/storage/recovery/log_rewrite.h"
#include "core/storage/salvage/salvage_topic.h"
#include "core/storage/write/file_copy.h"
#include "core/storage/write/script.h"

namespace rq::storage {

class Salvage {
 public:
  static constexpr int kLooksMax = 8;  // at one Topic, each behind the repair of what the one before found

  Salvage(io::Host& host, std::string data_path);
  void start();   // once
  void settle();  // in every turn
  bool done() const { return state_ == State::done; }

  // After the end: lines, each ended by a newline; the last one starts with "ok" or "FAILED".
  const std::string& report() const { return report_; }
  bool ok() const { return ok_; }  // The directory opens, and every Topic was checked.

 private:
  enum class State : std::uint8_t {
    start,
    root,
    list_root,
    lock,
    unmark,
    unmarked,
    file,
    list_outbox,
    journal,
    list_topics,
    topic,
    copy,
    script,
    verify,
    done
  };
  enum class RootFile : std::uint8_t { broker_meta, format, compatibility, fences, operations, outbox };

  io::DiskCall call() { return {host_.disk, op_}; }
  void on_op(io::Op&) { run(); }
  void run();
  Progress step();
  Progress give_up(std::string why);
  Progress take_root_list();
  void sync_lock();
  void note_taken(const std::string& dir);
  void take_list(const std::string& dir);
  void start_copy();
  Progress read_next();
  Progress take_file();
  std::string root_defect();
  Progress take_journal();
  Progress replay_next();
  static void on_replayed(void* self);
  Progress renew_journal();
  Progress list_topics();
  Progress next_topic();
  Progress take_topic();
  Progress start_script();
  void begin_script();
  static void on_script(void* self, Script& script);
  Progress start_verify();
  void line(const std::string& file, const std::string& what) { report_ += paths_.relative(file) + ": " + what + "\n"; }

  io::Host& host_;
  const DataPaths paths_;
  io::Op op_;
  State state_ = State::start;
  io::FileId lock_ = io::FileId::none;
  io::Stat stat_;
  std::vector<io::DirEntry> entries_;
  std::set<std::string> taken_;  // paths that an earlier run has saved something under

  std::vector<std::pair<RootFile, std::string>> files_;
  std::size_t file_at_ = 0;
  io::FileRead file_;
  bool meta_good_ = false;
  std::optional<bool> stored_has_journal_;  // empty without a valid COMPATIBILITY
  std::uint64_t journal_epoch_ = 0;         // of broker.meta
  std::unique_ptr<JournalRecovery> journal_;
  JournalRuns runs_;
  JournalRuns::const_iterator next_run_;
  ReplayedDisk replayed_{host_.disk, paths_.journal(), runs_};
  LogRewrite rewrite_{host_, replayed_, nullptr, this, &Salvage::on_replayed};

  std::vector<std::string> topics_;
  std::size_t topic_at_ = 0;
  int looks_ = 0;
  std::unique_ptr<TopicSalvage> topic_;
  std::size_t copy_at_ = 0;
  FileCopy copy_;
  std::unique_ptr<Script> script_, finished_;
  State after_script_ = State::done;
  std::unique_ptr<Opener> opener_;

  std::uint64_t repaired_ = 0;
  std::string report_;
  bool ok_ = false, left_alone_ = false;
};

}  // namespace rq::storage
