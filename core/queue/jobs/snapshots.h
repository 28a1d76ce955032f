// Statistics snapshots. A request goes on in the next turn when this one has looked at enough, or when it waits for a metadata
// page: whoever asks often or for much holds up other askers, not those who publish and consume. Summaries, on which discovery
// and a drain depend, are served by a second instance, which counts no deferred messages and so never waits for a page.
#pragma once

#include <deque>
#include <string>
#include <vector>

#include "core/queue/jobs/deferred_count.h"
#include "core/queue/jobs/job.h"
#include "core/queue/jobs/other_owners.h"

namespace rq::queue {

class Snapshots final : public Job {
 public:
  static constexpr std::size_t kLooksPerTurn = 8'192;  // at a Topic, a Channel or a message

  class Reader {
   public:
    virtual void on_counted(const StatsDone& done) = 0;

   protected:
    ~Reader() = default;
  };
  struct Request {
    WaiterId waiter = WaiterId::none;
    Reader* reader = nullptr;              // It gets the answer in place of a waiter.
    std::string topic = {}, channel = {};  // of them alone; empty: all
    bool no_topics = false;                // Only the revision of the registry is asked for.
    std::uint64_t revision = 0;            // to wait for
  };

  Snapshots(Shared& shared, const TopicTable& topics, const OtherOwners& other_owners, bool counts_deferred)
      : shared_(shared), topics_(topics), other_owners_(other_owners), counts_deferred_(counts_deferred) {}

  void request(Request request) { queue_.push_back({std::move(request)}); }
  void advance(Now now) override;
  void end_turn() override { goes_on_ = std::exchange(looks_, 0) >= kLooksPerTurn && asked(); }
  Instant next_deadline(Now now) const override { return goes_on_ ? now.mono : Instant::never(); }
  bool idle() const override { return true; }
  bool asked() const override { return !queue_.empty(); }
  void fail_all(const Outcome& outcome) override;

 private:
  struct Task : Request {
    std::vector<TopicStats> done = {};
    bool begun = false;
    std::uint64_t begun_at = 0;  // the revision when it looked at its first Topic
    // Where it goes on in a later turn.
    std::string current = {};
    bool metered = false;
    DeferredCount deferred = {};
  };
  bool fill(Task& task, Now now);  // true when it is complete
  void answer_first(StatsDone done);
  void count_deferred(TopicStats& stats, Topic& topic, const DeferredCount& count, Now now);
  TopicStats topic_stats(Topic& topic, const Task& task, Now now);

  Shared& shared_;
  const TopicTable& topics_;
  const OtherOwners& other_owners_;
  const bool counts_deferred_;
  std::deque<Task> queue_;
  std::size_t looks_ = 0;  // in this turn
  bool goes_on_ = false;   // It has stopped at its looks.
};

}  // namespace rq::queue
