// Remembers, in an empty file, that the Broker follows the discovery that polls it. After a restart it then keeps messages for
// the Channels that it may not know, even while discovery is down. The file names nobody, so a start dials no stored address.
//
//  I1 The file exists while the bootstrap window extends, unless the disk fails, which only warns.
//  I2 A start that cannot tell whether the file exists assumes that it does.
#pragma once

#include <memory>
#include <optional>

#include "core/queue/jobs/job.h"

namespace rq::queue {

class FollowingMarker final : public Job {
 public:
  static constexpr std::int64_t kRetryNs = 10 * kSecond;

  explicit FollowingMarker(Shared& shared);

  void load();  // Nothing may be collected until loaded().
  bool loaded() const { return !op_.in_flight; }

  void advance(Now now) override;
  Instant next_deadline(Now now) const override;
  bool idle() const override { return loaded() && !(script_ && script_->running()); }
  bool asked() const override { return false; }

 private:
  void on_stat(io::Op& op);
  void warn(const io::Error& error);
  static void on_written(void* self, storage::Script& script);

  Shared& shared_;
  io::Op op_;
  io::Stat stat_;
  std::optional<bool> exists_ = false;  // It is unknown after a failure.
  std::optional<Instant> retry_at_;
  std::unique_ptr<storage::Script> script_;
};

}  // namespace rq::queue
