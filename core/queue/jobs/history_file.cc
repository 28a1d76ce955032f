#include "core/queue/jobs/history_file.h"

#include <algorithm>
#include <utility>

namespace rq::queue {

void HistoryFile::on_looked_up(bool exists) { exists ? void(shared_.histories_changed = true) : void(saved_.emplace()); }

std::optional<std::string> HistoryFile::take(ConstBuf content) {
  auto histories = storage::decode_histories(content);
  if (!histories) return histories.error();
  for (const auto& [name, history] : saved_.emplace(std::move(*histories)))
    if (Topic* topic = topics_.live(name)) topic->history.restore(history);
  return std::nullopt;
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
  write(storage::encode_histories(saved_.emplace(std::move(histories))));
}

void HistoryFile::on_written(bool succeeded) {
  if (succeeded) return;
  saved_.reset();
  shared_.histories_changed = shared_.serving();
  write_at_ = shared_.host.clock.now() + kRetryNs;
}

}  // namespace rq::queue
