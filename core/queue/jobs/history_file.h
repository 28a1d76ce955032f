// Saves the history that applies to each Topic, so that a start can tell that the topics file has shortened it meanwhile. It is
// loaded once the Topics are recovered, and nothing may be collected until then.
#pragma once

#include "core/queue/jobs/side_file.h"

namespace rq::queue {

class HistoryFile final : public SideFile {
 public:
  HistoryFile(Shared& shared, const TopicTable& topics) : SideFile(shared, shared.paths.histories()), topics_(topics) {}

  void advance(Now now) override;
  Instant next_deadline(Now now) const override;

 private:
  void on_looked_up(bool exists) override;
  std::optional<std::string> take(ConstBuf content) override;
  void on_written(bool succeeded) override;

  const TopicTable& topics_;
  std::optional<storage::AppliedHistories> saved_;  // what the file has, if that is known
  Instant write_at_{};
};

}  // namespace rq::queue
