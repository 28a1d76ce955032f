// Spaces out an administrator's creations and deletions while commits are slow, because each takes several fsyncs. What a publish
// or a SUB creates does not come here, and neither does a pause.
//
//  I1 The requests begin in the order of their arrival, and one begins at least every kSpacingNs.
//  I2 Nothing waits once the Broker drains, is frozen or stops.
#pragma once

#include <deque>
#include <string>
#include <string_view>
#include <utility>

#include "core/queue/jobs/job.h"

namespace rq::queue {

class Administration final : public Job {
 public:
  static constexpr std::int64_t kSpacingNs = 20 * kMillisecond;

  Administration(Shared& shared, TopicTable& topics) : shared_(shared), topics_(topics) {}

  void add(std::string_view topic, Operation operation, Now now);
  void advance(Now now) override;
  Instant next_deadline(Now) const override { return waiting_.empty() ? Instant::never() : next_at_; }
  bool idle() const override { return waiting_.empty(); }
  void fail_all(const Outcome& outcome) override;

 private:
  Shared& shared_;
  TopicTable& topics_;
  std::deque<std::pair<std::string, Operation>> waiting_;  // Each HTTP connection has at most one.
  Instant next_at_{};
};

}  // namespace rq::queue
