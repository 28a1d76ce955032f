// Peek: one page of a backlog with the state of each message. Requests are served one at a time, in order.
//
//   queued -> [searching the id] -> selecting -> reading the bodies -> answered
//
//  I1 A peek changes no cursor, attempt count or counter.
//  I2 A request looks at no more than kLooksMax positions, and at most one request begins per turn. Its cost does not depend on
//     the size of the backlog.
//  I3 A page holds at most kPageBytesMax of bodies, or one message.
//  I4 A search by error looks at up to kSearchLooksMax positions instead, but only at kSearchLooksPerTurn in each turn.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "core/queue/jobs/body_reader.h"
#include "core/queue/jobs/job.h"
#include "core/queue/jobs/letter_origins.h"
#include "core/queue/jobs/letter_search.h"
#include "core/queue/topic/backlog.h"
#include "core/queue/topic/id_lookup.h"

namespace rq::queue {

PeekedMessage describe_message(const Backlog& backlog, const MessageMeta& message, Now now);  // It is unfinished there.

class Peeks final : public Job {
 public:
  static constexpr std::size_t kQueuedMax = 64;
  static constexpr std::size_t kLooksMax = 16'384;
  static constexpr std::size_t kSearchLooksMax = 262'144, kSearchLooksPerTurn = 128;
  static constexpr std::uint64_t kPageBytesMax = 4ull << 20;

  Peeks(Shared& shared, const TopicTable& topics, LetterLog& log)
      : shared_(shared), topics_(topics), log_(log), origins_(log), reader_(shared) {}

  void request(PeekRequest request, WaiterId waiter);
  void advance(Now now) override;
  void end_turn() override;
  Instant next_deadline(Now now) const override { return ready() || yielded_ ? now.mono : Instant::never(); }
  bool idle() const override { return !task_ && queue_.empty(); }
  void fail_all(const Outcome& outcome) override;

 private:
  struct Queued {
    PeekRequest request;
    WaiterId waiter;
  };
  struct Task {
    PeekRequest request;
    PeekDone done;
    TopicId topic = TopicId::none;  // once it was found
    std::optional<IdSearch> search;
    std::optional<IdLookup> lookup;
    std::optional<std::map<Position, Channel::KeyBlocker>> blockers;  // that it lists
    Position position = 1;                                            // the next to look at
    std::size_t looks = 0;
    std::uint64_t bytes = 0;
    std::vector<MessageMeta> selected;
    std::uint64_t replacements = 0;  // of the log, when `selected` was found
    bool reading = false;
    std::optional<LetterSearch> by_error;
    Position counted_through = 0;  // The selection may start again, but the count goes on.
  };

  bool ready() const { return !task_ && !queue_.empty(); }  // a request waits for the next turn
  void begin(Queued queued);
  bool step(Now now);  // true when the answer is complete
  std::expected<Backlog, Outcome> backlog(Now now);
  void choose_blockers(const Backlog& backlog);
  bool select(const Backlog& backlog, Now now);  // false while it waits for a page
  bool must_yield();
  void count(const MessageMeta& message, std::string_view error, bool matches);
  void add_last_id(const Backlog& backlog);
  Position next_candidate(const Backlog& backlog, const std::vector<storage::Range>& delayed) const;

  Shared& shared_;
  const TopicTable& topics_;
  LetterLog& log_;
  LetterOrigins origins_;  // of the task
  BodyReader reader_;
  std::deque<Queued> queue_;
  std::optional<Task> task_;
  bool began_in_turn_ = false, yielded_ = false;
  std::size_t looks_in_turn_ = 0;
};

}  // namespace rq::queue
