// Saves what the Broker knows about the other owners, so that a restart costs no Channel its jobs and lifts no pause, even if
// those owners or discovery are away. A failure to read or write the file only warns.
//
//  I1 The file has no Channel that is ordinary here, except for a pause that it has yet to inherit. So in a cluster whose Brokers
//     all have the same Channels, there is nothing to write.
//  I2 A provisional Channel is restored no later in its Topic than a new Channel would start. So a saved position that belongs to
//     an earlier Topic of the same name skips nothing.
#pragma once

#include <memory>
#include <optional>

#include "core/io/file_read.h"
#include "core/queue/jobs/job.h"
#include "core/storage/format/owners_file.h"

namespace rq::queue {

class OwnersFile final : public Job {
 public:
  static constexpr std::int64_t kWriteEveryNs = kSecond, kRetryNs = 10 * kSecond;

  OwnersFile(Shared& shared, const TopicTable& topics);

  void load();
  bool loaded() const { return !op_.in_flight; }
  void restore(Now now);  // once it is loaded and the bootstrap window is open, before anything is delivered or collected

  void advance(Now now) override;
  Instant next_deadline(Now now) const override;
  bool idle() const override { return loaded() && !(script_ && script_->running()); }
  bool asked() const override { return false; }

 private:
  void restore_channel(const std::string& topic_name, const std::string& name, const storage::ChannelElsewhere& channel, Now now);
  storage::TopicsElsewhere image() const;
  void on_read(io::Op& op);
  static void on_written(void* self, storage::Script& script);
  void end_waits();
  void warn(std::string_view reason);

  Shared& shared_;
  const TopicTable& topics_;
  io::Op op_;
  io::FileRead file_;
  std::optional<storage::TopicsElsewhere> saved_;  // what the file has, if that is known
  std::unique_ptr<storage::Script> script_;
  std::uint64_t saving_ = 0;  // Shared::owners_changes when the latest write began
  Instant write_at_{};
  bool restored_ = false;
};

}  // namespace rq::queue
