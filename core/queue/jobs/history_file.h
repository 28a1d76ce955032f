// Saves the history that applies to each Topic, so that a start can tell that the topics file has shortened it meanwhile. A
// failure to read or write the file only warns.
#pragma once

#include <memory>
#include <string>

#include "core/io/file_read.h"
#include "core/queue/jobs/job.h"

namespace rq::queue {

class HistoryFile final : public Job {
 public:
  static constexpr std::int64_t kWriteEveryNs = kSecond, kRetryNs = 10 * kSecond;

  HistoryFile(Shared& shared, const TopicTable& topics);

  void load();  // Call it once the Topics are recovered. Nothing may be collected until loaded().
  bool loaded() const { return !op_.in_flight; }

  void advance(Now now) override;
  Instant next_deadline(Now now) const override;
  bool idle() const override { return loaded() && !(script_ && script_->running()); }
  bool asked() const override { return false; }

 private:
  void on_read(io::Op& op);
  static void on_written(void* self, storage::Script& script);
  void warn(std::string_view reason);

  Shared& shared_;
  const TopicTable& topics_;
  io::Op op_;
  io::FileRead file_;
  std::optional<storage::AppliedHistories> saved_;  // what the file has, if that is known
  std::unique_ptr<storage::Script> script_;
  Instant write_at_{};
};

}  // namespace rq::queue
