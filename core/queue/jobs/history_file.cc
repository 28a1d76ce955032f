#include "core/queue/jobs/history_file.h"

#include <algorithm>
#include <utility>

#include "core/base/json_writer.h"

namespace rq::queue {

HistoryFile::HistoryFile(Shared& shared, const TopicTable& topics) : shared_(shared), topics_(topics) {
  io::bind<&HistoryFile::on_read>(op_, this);
}

void HistoryFile::load() {
  file_.begin(shared_.paths.histories(), storage::kJsonBytesMax);
  RQ_CHECK(!file_.poll({shared_.host.disk, op_}));
}

void HistoryFile::on_read(io::Op&) {
  using Result = io::FileRead::Result;
  if (!file_.poll({shared_.host.disk, op_})) return;
  if (file_.result() == Result::missing) return void(saved_.emplace());
  shared_.histories_changed = true;
  if (file_.result() != Result::ok)
    return warn(file_.result() == Result::failed ? storage::describe(file_.error()) : "it is too large");
  auto histories = storage::decode_histories(bytes_of(std::exchange(file_.content(), {})));
  if (!histories) return warn(histories.error());
  for (const auto& [name, history] : saved_.emplace(std::move(*histories)))
    if (Topic* topic = topics_.live(name)) topic->history.restore(history);
}

Instant HistoryFile::next_deadline(Now now) const {
  return shared_.histories_changed && shared_.serving() && idle() ? std::max(write_at_, now.mono) : Instant::never();
}

void HistoryFile::advance(Now now) {
  const bool due = shared_.state == EngineState::stopping || (shared_.serving() && now.mono >= write_at_);
  if (!due || shared_.fault || !idle() || !std::exchange(shared_.histories_changed, false)) return;
  storage::AppliedHistories histories;
  for (const auto& [name, topic] : topics_)
    if (topic->history.applied().seconds > 0) histories.emplace_hint(histories.end(), name, topic->history.applied());
  if (histories == saved_) return;
  write_at_ = now.mono + kWriteEveryNs;
  script_ = std::make_unique<storage::Script>(shared_.host, this, &HistoryFile::on_written);
  script_->replace_file(shared_.paths.histories(), storage::encode_histories(saved_.emplace(std::move(histories))));
  script_->start();
}

void HistoryFile::on_written(void* self, storage::Script& script) {
  HistoryFile& file = *static_cast<HistoryFile*>(self);
  if (!script.failed()) return;
  file.warn(storage::describe(script.error()));
  file.saved_.reset();
  file.shared_.histories_changed = file.shared_.serving();
  file.write_at_ = file.shared_.host.clock.now() + kRetryNs;
}

void HistoryFile::warn(std::string_view reason) {
  shared_.host.log.log(io::Level::warn, "retention_file_failed",
                       "file=" + shared_.paths.relative(shared_.paths.histories()) + " reason=" + json_quoted(reason));
}

}  // namespace rq::queue
