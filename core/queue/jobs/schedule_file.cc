#include "core/queue/jobs/schedule_file.h"

#include <algorithm>
#include <utility>

namespace rq::queue {

std::optional<std::string> ScheduleFile::take(ConstBuf content) {
  auto schedules = storage::decode_schedules(content);
  if (!schedules) return schedules.error();
  saved_ = std::move(*schedules);
  return std::nullopt;
}

void ScheduleFile::save(storage::SavedSchedules schedules) {
  wanted_ = schedules == saved_ ? std::nullopt : std::optional(std::move(schedules));
}

Instant ScheduleFile::next_deadline(Now now) const {
  return wanted_ && shared_.serving() && idle() ? std::max(write_at_, now.mono) : Instant::never();
}

void ScheduleFile::advance(Now now) {
  const bool due = shared_.state == EngineState::stopping || (shared_.serving() && now.mono >= write_at_);
  if (!wanted_ || !due || shared_.fault || !idle()) return;
  saved_ = std::exchange(wanted_, std::nullopt);
  write(storage::encode_schedules(saved_.value()));
}

void ScheduleFile::on_written(bool succeeded) {
  if (succeeded) return;
  if (!wanted_ && shared_.serving()) wanted_ = std::move(saved_);
  saved_.reset();
  write_at_ = shared_.host.clock.now() + kRetryNs;
}

}  // namespace rq::queue
