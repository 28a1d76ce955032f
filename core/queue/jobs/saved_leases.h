// Carries the leases of HTTP workers from a clean stop to the next start, so that a planned restart repeats none of their jobs.
// A file that cannot be written or read only warns, and those jobs are delivered again.
//
//  I1 The file counts only for the start that follows its stop directly. Any release raises the registry's revision by one at
//     each start, so that also notices an older release that ran in between.
//  I2 A job is restored only if the Channel still has it as the stop left it: unfinished, not requeued, with the same attempts.
//  I3 Restoring comes before the first delivery and the first dead letter, and uses no attempt.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "core/io/file_read.h"
#include "core/queue/jobs/job.h"
#include "core/storage/format/lease_records.h"

namespace rq::queue {

class SavedLeases final : public Job {
 public:
  // Workers and proxies need time to notice that the Broker is back. This is added to each lease and to its limit.
  static constexpr std::int64_t kReturnNs = 30 * kSecond;

  SavedLeases(Shared& shared, const TopicTable& topics);

  void load(bool stopped_cleanly);
  bool restore(Now now);  // False: it waits for the disk, so call it again.

  void keep(std::vector<storage::SavedLease> leases) { to_save_ = std::move(leases); }
  bool save();  // once everything else is stored; false while the file is being written

  void advance(Now) override {}
  bool idle() const override { return !op_.in_flight && !(script_ && script_->running()); }
  bool asked() const override { return false; }

 private:
  void on_read(io::Op& op);
  void take_stored();
  bool restore_jobs(ChannelLane& lane, const storage::SavedLease& lease, Now now);
  void restore_job(ChannelLane& lane, const storage::SavedJob& job, const MessageMeta& message, Now now);
  static void on_script(void* self, storage::Script& script);
  void warn(std::string_view reason);

  Shared& shared_;
  const TopicTable& topics_;
  io::Op op_;
  io::FileRead file_;
  std::unique_ptr<storage::Script> script_;
  std::optional<std::uint64_t> valid_revision_;  // none after a crash

  std::vector<storage::SavedLease> stored_, to_save_;
  std::size_t next_lease_ = 0, next_job_ = 0;  // in stored_
  RestoredLease restoring_;                    // what has become of stored_[next_lease_] so far
  std::uint64_t restored_jobs_ = 0;
};

}  // namespace rq::queue
