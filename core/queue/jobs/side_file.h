// A small file that a Broker can do without. It is read at the start and replaced as a whole, and a failure of either only warns.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "core/io/file_read.h"
#include "core/queue/jobs/job.h"

namespace rq::queue {

class SideFile : public Job {
 public:
  static constexpr std::int64_t kWriteEveryNs = kSecond, kRetryNs = 10 * kSecond;

  void load();
  bool loaded() const { return !op_.in_flight; }
  bool idle() const override { return loaded() && !(script_ && script_->running()); }
  bool asked() const override { return false; }

 protected:
  SideFile(Shared& shared, std::string path);
  ~SideFile() = default;

  void write(std::string content);
  virtual void on_looked_up(bool exists) = 0;
  virtual std::optional<std::string> take(ConstBuf content) = 0;  // follows if it can be read; returns its defect
  virtual void on_written(bool succeeded) = 0;

  Shared& shared_;

 private:
  void on_read(io::Op& op);
  static void on_script(void* self, storage::Script& script);
  void warn(std::string_view reason);

  const std::string path_;
  io::Op op_;
  io::FileRead file_;
  std::unique_ptr<storage::Script> script_;
};

}  // namespace rq::queue
