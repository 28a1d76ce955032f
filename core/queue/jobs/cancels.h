// Cancels: the Broker finishes messages that a caller has named by their ids, in one Channel or in all. Requests run side by
// side, and their commands share the group commit of FIN.
//
//   looking up the ids -> [waiting for the Channels] -> finishing -> [tracing letters] -> waiting for the WALs -> answered
//
//  I1 A request finishes its messages in every Channel within one step, so the states that it reports are those of one moment.
//     A request that is refused has finished none.
//  I2 It is answered only when every Channel's WAL covers all commands up to that moment. So no crash undoes a cancel, and none
//     brings back a message that the answer has called finished.
//  I3 A message that is reported as cancelled does not become a dead letter. If its move has begun, the request waits for it.
//  I4 A turn looks at about kWorkPerTurn ids, and at most kReadersMax requests wait for a metadata page.
#pragma once

#include <list>
#include <optional>
#include <string>
#include <vector>

#include "core/queue/jobs/letter_origins.h"
#include "core/queue/jobs/transfers.h"
#include "core/queue/topic/id_lookup.h"

namespace rq::queue {

class Cancels final : public Job {
 public:
  static constexpr std::size_t kRequestsMax = 1'024, kReadersMax = 64, kWorkPerTurn = 4'096;
  static constexpr std::size_t kFatesMax = 65'536;  // ids times Channels in one request, which bounds its answer

  Cancels(Shared& shared, const TopicTable& topics, const LetterOrigins& origins, const Transfers& transfers)
      : shared_(shared), topics_(topics), origins_(origins), transfers_(transfers) {}

  void request(CancelRequest request, WaiterId waiter);
  void advance(Now now) override;
  void end_turn() override { work_ = 0; }
  Instant next_deadline(Now now) const override { return postponed_ ? now.mono : Instant::never(); }
  bool idle() const override { return tasks_.empty(); }
  void fail_all(const Outcome& outcome) override;

 private:
  // A letter that one of the messages has become. It may have been purged since.
  struct Letter {
    std::size_t result = 0, fate = 0;
    std::string topic;
    IdLookup lookup;
    TopicId searched = TopicId::none;
  };
  // A message without a known letter, beside dead letters. It may be one of the newer ones, unless all their origins are known.
  struct Doubt {
    std::size_t result = 0;
    std::string channel, topic;
    IdSearch search;
    TopicId searched = TopicId::none;
    Position durable = 0;         // of the letters, when `explained` was counted
    std::uint64_t explained = 0;  // the newer letters whose origins are known
  };
  struct Task final : Requester {
    Task(CancelRequest asked, WaiterId waiter) : request(std::move(asked)), done{.waiter = waiter}, lookup(request.ids) {}
    void on_answer(const Outcome& outcome, bool changed) override;

    CancelRequest request;
    CancelDone done;
    IdLookup lookup;
    TopicId topic = TopicId::none;  // once it was found
    bool looked_up = false, finished = false;
    std::vector<Letter> letters;  // that are left to trace
    std::vector<Doubt> doubts;    // that are left to resolve
    std::uint32_t awaited = 0;    // answers to its own requests
  };
  using Lanes = std::vector<ChannelLane*>;

  // These return false while the request has to wait.
  bool step(Task& task, Now now);
  bool prepare(Task& task, Topic& topic, Now now);
  bool trace(Letter& letter, wire::Fate& fate);
  bool resolve(Doubt& doubt, wire::CancelResult& result);

  static bool refuse(Task& task, Outcome outcome);
  bool is_moving(const Task& task, const Lanes& lanes) const;
  Outcome refusal(const Task& task, Topic& topic, const Lanes& lanes, Now now);
  void describe(Task& task, const Lanes& lanes, Now now) const;
  void note_letters(Task& task, const Lanes& lanes) const;
  void note_doubts(Task& task, const Lanes& lanes, const LetterOrigins::Newest& origins) const;
  void conclude(Task& task) const;

  Shared& shared_;
  const TopicTable& topics_;
  const LetterOrigins& origins_;
  const Transfers& transfers_;
  std::list<Task> tasks_;  // Channels hold their addresses.
  std::size_t work_ = 0;   // in this turn
  bool postponed_ = false;
};

}  // namespace rq::queue
