// Statistics snapshots. A request goes on in the next turn when this one has looked at enough, or when it waits for a metadata
// page: whoever asks often or for much holds up other askers, not those who publish and consume. Summaries, on which discovery
// and a drain depend, are served by a second instance, which counts no deferred messages and so never waits for a page.
//
//  I1 A hung disk silences neither instance, or its Broker would look dead and leave the lookups. A revision that is not stored
//     within kRevisionPatienceNs is reported all the same, which is safe because revisions compare only within one start.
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
  static constexpr std::size_t kLooksPerTurn = 8'192;                      // at a Topic, a Channel or a message
  static constexpr std::int64_t kRevisionPatienceNs = 500 * kMillisecond;  // less than discovery waits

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
  void set_disk_hung(bool hung) { disk_hung_ = hung; }
  void advance(Now now) override;
  void end_turn() override { goes_on_ = std::exchange(looks_, 0) >= kLooksPerTurn && asked(); }
  Instant next_deadline(Now now) const override;
  bool idle() const override { return true; }
  bool asked() const override { return !queue_.empty(); }
  void fail_all(const Outcome& outcome) override;

 private:
  struct Task : Request {
    std::vector<TopicStats> done = {};
    bool unasked = false;  // It only reads the stored delays, and nobody gets an answer.
    bool begun = false;
    std::uint64_t begun_at = 0;  // the revision when it looked at its first Topic
    // Where it goes on in a later turn.
    std::string current = {};
    bool metered = false;
    DeferredCount deferred = {};
  };
  void request_stored_delays();
  bool fill(Task& task, Now now);  // true when it is complete
  bool awaits_revision(const Task& task, Now now);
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
  bool disk_hung_ = false;
  bool stored_delays_requested_ = false;
  std::uint64_t awaited_revision_ = 0;  // Requests share one wait until this is stored.
  Instant patient_until_{};
};

}  // namespace rq::queue
