// Saves since when each schedule has counted, so that a start can tell an owed tick from one that a change has only now brought.
// The file is written even without schedules, since a start without it has to assume that none has changed.
#pragma once

#include "core/queue/jobs/side_file.h"
#include "core/storage/format/schedules_file.h"

namespace rq::queue {

class ScheduleFile final : public SideFile {
 public:
  explicit ScheduleFile(Shared& shared) : SideFile(shared, shared.paths.schedules()) {}

  const std::optional<storage::SavedSchedules>& saved() const { return saved_; }  // what the file has, if that is known
  void save(storage::SavedSchedules schedules);

  void advance(Now now) override;
  Instant next_deadline(Now now) const override;

 private:
  void on_looked_up(bool) override {}
  std::optional<std::string> take(ConstBuf content) override;
  void on_written(bool succeeded) override;

  std::optional<storage::SavedSchedules> saved_, wanted_;  // The second is empty once it is being written.
  Instant write_at_{};
};

}  // namespace rq::queue
