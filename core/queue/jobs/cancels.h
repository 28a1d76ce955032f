// Cancels: the Broker finishes messages that a caller has named by their ids, in one Channel or in all. Requests run side by
// side, and their commands share the group commit of FIN.
//
//   looking up the ids -> [waiting for the Channels] -> tracing -> recording and finishing -> waiting for the WALs -> answered
//
//  I1 A request finishes its messages in every Channel within one step, so the states that it reports are those of one moment.
//     A request that is refused has finished none.
//  I2 It is answered only when every Channel's WAL and the Topic's log of cancellations cover all up to that moment. So no crash
//     undoes a cancel, and none brings back a message that the answer has called finished.
//  I3 A message that is reported as cancelled does not become a dead letter. If its move has begun, the request waits for it.
//  I4 A turn looks at about kWorkPerTurn ids, and at most kReadersMax requests wait for a metadata page.
//  I5 Redriven copies are finished with their message. While a redrive or a purge has one of its dead letters the request waits,
//     and after every wait it traces all its ids again.
//  I6 Every stored message of a job is recorded as cancelled, whatever its state, so that no rewind or new Channel delivers it.
//  I7 A cancel by unique ID in all Channels frees that ID, but only once the job is cancelled for good. No response says that an
//     ID is free while a crash could take that back.
#pragma once

#include <list>
#include <optional>
#include <string>
#include <vector>

#include "core/queue/jobs/tracer.h"
#include "core/queue/jobs/transfers.h"
#include "core/queue/topic/id_lookup.h"

namespace rq::queue {

class Cancels final : public Job {
 public:
  static constexpr std::size_t kRequestsMax = 1'024, kReadersMax = 64, kWorkPerTurn = 4'096;
  static constexpr std::size_t kFatesMax = 65'536;  // ids times Channels in one request, which bounds its answer

  Cancels(Shared& shared, const TopicTable& topics, LetterLog& log, const Transfers& transfers)
      : shared_(shared), topics_(topics), log_(log), transfers_(transfers) {}

  void request(CancelRequest request, WaiterId waiter);
  void advance(Now now) override;
  void end_turn() override { work_ = 0; }
  Instant next_deadline(Now now) const override { return postponed_ ? now.mono : Instant::never(); }
  bool idle() const override { return tasks_.empty(); }
  void fail_all(const Outcome& outcome) override;

 private:
  struct Task final : Requester {
    Task(CancelRequest asked, WaiterId waiter, LetterLog& log)
        : request(std::move(asked)), done{.waiter = waiter}, lookup(request.ids), tracer(log) {}
    void on_answer(const Outcome& outcome, bool changed) override;

    CancelRequest request;
    CancelDone done;
    IdLookup lookup;
    Tracer tracer;
    TopicId topic = TopicId::none;  // once it was found
    bool looked_up = false, finished = false;
    std::size_t waits_at = 0;    // the index of the trace that has had to wait
    std::uint64_t recorded = 0;  // It waits until the log of cancellations is durable up to here.
    std::uint64_t freed = 0;     // likewise for the log of unique IDs
    std::uint32_t awaited = 0;   // answers to its own requests
  };
  // What a request comes to in one Channel.
  struct Share {
    ChannelLane* lane;
    std::vector<MessageMeta> messages{};  // that it finishes, ascending
    std::vector<MessageMeta> too_late{};  // that it had finished itself, and that are recorded now; ascending
    std::vector<Trace> traces{};          // for each id; none if the answer leaves the Channel out
  };
  using Shares = std::vector<Share>;

  // These return false while the request has to wait.
  bool step(Task& task, Now now);
  bool prepare(Task& task, Topic& topic, Now now);
  bool trace(Task& task, Shares& shares, Now now);
  static bool free_unique_id(Task& task, Topic& topic);

  static std::vector<MessageMeta> to_record(const Task& task, const Topic& topic, Shares& shares);
  static bool refuse(Task& task, Outcome outcome);
  bool is_moving(const Share& share) const;
  Outcome refusal(const Task& task, const Topic& topic, const Shares& shares) const;
  void describe(Task& task, const Shares& shares) const;

  Shared& shared_;
  const TopicTable& topics_;
  LetterLog& log_;
  const Transfers& transfers_;
  std::list<Task> tasks_;  // Channels hold their addresses.
  std::size_t work_ = 0;   // in this turn
  bool postponed_ = false;
};

}  // namespace rq::queue
