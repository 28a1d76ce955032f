// Reviews the permits of all Topics after each answer of discovery and each edit of the topics file, and once a second while any
// of them is moving.
#pragma once

#include "core/queue/jobs/job.h"

namespace rq::queue {

class PermitReviews final : public Job {
 public:
  PermitReviews(Shared& shared, const TopicTable& topics) : shared_(shared), topics_(topics) {}

  void advance(Now now) override {
    if (now.mono < next_deadline(now)) return;
    bool is_moving = false;
    for (const auto& [name, topic] : topics_) is_moving |= topic->permits.review(now);
    shared_.review_permits_at = is_moving ? now.mono + kSecond : Instant::never();
  }
  Instant next_deadline(Now) const override { return shared_.serving() ? shared_.review_permits_at : Instant::never(); }
  bool idle() const override { return true; }

 private:
  Shared& shared_;
  const TopicTable& topics_;
};

}  // namespace rq::queue
