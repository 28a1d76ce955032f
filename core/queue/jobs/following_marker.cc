#include "core/queue/jobs/following_marker.h"

#include <algorithm>

#include "core/base/json_writer.h"

namespace rq::queue {

FollowingMarker::FollowingMarker(Shared& shared) : shared_(shared) { io::bind<&FollowingMarker::on_stat>(op_, this); }

void FollowingMarker::load() {
  if (shared_.options.may_follow_pollers) shared_.host.disk.stat(op_, shared_.paths.following_marker(), true, stat_);
}

void FollowingMarker::on_stat(io::Op& op) {
  if (op.error.code == io::Errc::not_found) return;
  if (op.error) warn(op.error);
  shared_.window.set_extends(true, shared_.host.clock.now());  // I2
  exists_ = op.error ? std::nullopt : std::optional(true);
}

Instant FollowingMarker::next_deadline(Now now) const {
  const bool differs = shared_.options.may_follow_pollers && exists_ != shared_.window.extends();
  return differs && shared_.serving() && idle() ? std::max(retry_at_.value_or(now.mono), now.mono) : Instant::never();
}

void FollowingMarker::advance(Now now) {
  if (next_deadline(now) > now.mono) return;
  exists_ = shared_.window.extends();
  script_ = std::make_unique<storage::Script>(shared_.host, this, &FollowingMarker::on_written);
  const std::string path = shared_.paths.following_marker();
  shared_.window.extends() ? script_->write_new(path, {}) : script_->unlink(path);
  script_->sync_dir(shared_.paths.root());
  script_->start();
}

void FollowingMarker::on_written(void* self, storage::Script& script) {
  FollowingMarker& marker = *static_cast<FollowingMarker*>(self);
  if (!script.failed()) return marker.retry_at_.reset();
  if (!marker.retry_at_) marker.warn(script.error());
  marker.exists_.reset();
  marker.retry_at_ = marker.shared_.host.clock.now() + kRetryNs;
}

void FollowingMarker::warn(const io::Error& error) {
  shared_.host.log.log(
      io::Level::warn, "retention_file_failed",
      "file=" + shared_.paths.relative(shared_.paths.following_marker()) + " reason=" + json_quoted(storage::describe(error)));
}

}  // namespace rq::queue
