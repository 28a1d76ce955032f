#include "core/queue/jobs/record_file.h"

#include <algorithm>
#include <utility>

#include "core/base/json_writer.h"

namespace rq::queue {

RecordFile::RecordFile(Shared& shared, std::string path, std::size_t bytes_max, std::int64_t pause_ns)
    : shared_(shared), path_(std::move(path)), bytes_max_(bytes_max), pause_ns_(pause_ns) {
  io::bind<&RecordFile::on_read>(op_, this);
}

void RecordFile::load() {
  file_.begin(path_, 2 * bytes_max_);
  RQ_CHECK(!file_.poll({shared_.host.disk, op_}));
}

// The first write of a process replaces the file, whose end may be torn.
void RecordFile::on_read(io::Op&) {
  using Result = io::FileRead::Result;
  if (!file_.poll({shared_.host.disk, op_}) || file_.result() == Result::missing) return;
  if (file_.result() != Result::ok)
    return warn(file_.result() == Result::failed ? storage::describe(file_.error()) : "it is too large");
  if (!take_stored(bytes_of(std::exchange(file_.content(), {})))) warn("it has damaged records");
}

bool RecordFile::check_stored(MessageId id) {
  const bool stale = id > shared_.meta->newest_id_found();
  unsaved_ = unsaved_ || stale;
  return !stale;
}

void RecordFile::append(std::string_view record) {
  unsaved_ = true;
  bytes_left_ -= std::min(bytes_left_, record.size());
  if (bytes_left_ > 0) appendix_ += record;
}

Instant RecordFile::next_deadline(Now now) const {
  if (!unsaved_ || busy() || (idle() && shared_.frozen)) return Instant::never();
  return std::max(retry_at_.value_or(shared_.frozen ? now.mono : write_at_), now.mono);
}

void RecordFile::advance(Now now) {
  if (shared_.fault || next_deadline(now) > now.mono) return;
  if (lacks_space()) return fail("the volume is nearly full");
  std::string content = std::exchange(appendix_, {});
  unsaved_ = false;
  write_at_ = now.mono + pause_ns_;
  script_ = std::make_unique<storage::Script>(shared_.host, this, &RecordFile::on_written);
  if (bytes_left_ > 0) {
    script_->append_to(path_, std::move(content));
  } else {
    content.clear();
    put_kept(content);
    RQ_CHECK(content.size() < 2 * bytes_max_);
    bytes_left_ = std::min(bytes_max_, 2 * bytes_max_ - content.size());
    script_->replace_file(path_, std::move(content));
  }
  script_->start();
}

void RecordFile::on_written(void* self, storage::Script& script) {
  RecordFile& file = *static_cast<RecordFile*>(self);
  script.failed() ? file.fail(storage::describe(script.error())) : file.retry_at_.reset();
}

void RecordFile::fail(std::string_view reason) {
  if (!retry_at_) warn(reason);
  retry_at_ = shared_.host.clock.now() + kRetryNs;
  bytes_left_ = 0;
  unsaved_ = true;
}

void RecordFile::warn(std::string_view reason) {
  shared_.host.log.log(io::Level::warn, "retention_file_failed",
                       "file=" + shared_.paths.relative(path_) + " reason=" + json_quoted(reason));
}

}  // namespace rq::queue
