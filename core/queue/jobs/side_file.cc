#include "core/queue/jobs/side_file.h"

#include <utility>

#include "core/base/json_writer.h"

namespace rq::queue {

SideFile::SideFile(Shared& shared, std::string path) : shared_(shared), path_(std::move(path)) {
  io::bind<&SideFile::on_read>(op_, this);
}

void SideFile::load() {
  file_.begin(path_, storage::kJsonBytesMax);
  RQ_CHECK(!file_.poll({shared_.host.disk, op_}));
}

void SideFile::on_read(io::Op&) {
  using Result = io::FileRead::Result;
  if (!file_.poll({shared_.host.disk, op_})) return;
  on_looked_up(file_.result() != Result::missing);
  if (file_.result() == Result::failed) warn(storage::describe(file_.error()));
  if (file_.result() == Result::too_large) warn("it is too large");
  if (file_.result() != Result::ok) return;
  if (const std::optional<std::string> defect = take(bytes_of(std::exchange(file_.content(), {})))) warn(*defect);
}

void SideFile::write(std::string content) {
  script_ = std::make_unique<storage::Script>(shared_.host, this, &SideFile::on_script);
  script_->replace_file(path_, std::move(content));
  script_->start();
}

void SideFile::on_script(void* self, storage::Script& script) {
  SideFile& file = *static_cast<SideFile*>(self);
  if (script.failed()) file.warn(script.fault().message());
  file.on_written(!script.failed());
}

void SideFile::warn(std::string_view reason) {
  shared_.host.log.log(io::Level::warn, "retention_file_failed",
                       "file=" + shared_.paths.relative(path_) + " reason=" + json_quoted(reason));
}

}  // namespace rq::queue
