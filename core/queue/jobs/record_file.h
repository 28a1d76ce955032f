// A file of records about dead letters, which a Broker can do without. Changes are appended, and the file is replaced before it
// outgrows its limit.
//
//  I1 A change is saved when idle() holds again, unless the disk fails, which only warns.
//  I2 Nothing is appended to a file whose content is in doubt. It is replaced instead.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/io/file_read.h"
#include "core/queue/jobs/job.h"

namespace rq::queue {

class RecordFile : public Job {
 public:
  static constexpr std::int64_t kRetryNs = 10 * kSecond;

  void load();
  bool loaded() const { return !op_.in_flight; }
  void retry() { retry_at_.reset(); }  // A write that has failed is repeated now, and idle() waits for it.

  void advance(Now now) override;
  Instant next_deadline(Now now) const override;
  bool idle() const override { return shared_.fault || (!busy() && (!unsaved_ || retry_at_ || lacks_space())); }
  bool asked() const override { return false; }

 protected:
  // At most `bytes_max` are appended to a file, and it never has more than twice as many. Two writes begin at least `pause_ns`
  // apart, unless the Broker is frozen.
  RecordFile(Shared& shared, std::string path, std::size_t bytes_max, std::int64_t pause_ns);
  ~RecordFile() = default;

  virtual bool take_stored(ConstBuf content) = 0;  // False: some records are damaged.
  virtual std::size_t kept_bytes() const = 0;
  virtual void put_kept(std::string& out) const = 0;

  void append(std::string_view record);
  // False for an id of a record from after the backup that this directory was restored from. The file is then replaced.
  bool check_stored(MessageId id);

  Shared& shared_;

 private:
  bool busy() const { return !loaded() || (script_ && script_->running()); }
  // The last blocks of a volume are for consuming it.
  bool lacks_space() const { return shared_.reserve.free() / 4 < kept_bytes(); }
  void on_read(io::Op& op);
  static void on_written(void* self, storage::Script& script);
  void fail(std::string_view reason);
  void warn(std::string_view reason);

  const std::string path_;
  const std::size_t bytes_max_;
  const std::int64_t pause_ns_;
  std::string appendix_;        // the records that the file lacks
  std::size_t bytes_left_ = 0;  // for appends; at 0 the next write replaces the file
  bool unsaved_ = false;
  Instant write_at_{};
  std::optional<Instant> retry_at_;  // after a failure
  io::Op op_;
  io::FileRead file_;
  std::unique_ptr<storage::Script> script_;
};

}  // namespace rq::queue
