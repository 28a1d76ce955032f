// The commands that send one request to each Broker and print the responses: topics, stats, scrub, and the overview of dead
// letters.
#pragma once

#include <optional>
#include <vector>

#include "core/ctl/common/task.h"
#include "core/ctl/inspect/backlog.h"

namespace rq::ctl {

class Survey final : public Task {
 public:
  using Task::Task;

  void start(Now now) override;
  void on_answer(Answer answer, Now now) override;
  void on_brokers(Now now) override { start(now); }
  std::string progress(Now now) const override;

 private:
  static constexpr std::int64_t kScrubReportNs = 30 * kSecond;

  Question question() const;
  void ask_for_workers(Now now);
  void finish(Now now);
  void print_topics(Now now);

  Instant begun_{};
  std::vector<Answer> answers_;
  ChannelWorkers http_workers_;
  std::size_t workers_awaited_ = 0;  // Brokers that were asked for them
  Backlog printed_;                  // by the last round of `topics --watch`
  std::optional<Instant> printed_at_;
};

}  // namespace rq::ctl
