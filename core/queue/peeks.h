// Peek: one page of a backlog with the state of each message. Requests are served one at a time, in order.
//
//   queued -> [searching the id] -> selecting -> reading the bodies -> answered
//
//  I1 A peek changes no cursor, attempt count or counter.
//  I2 A request looks at no more than kLooksMax positions, and at most one request begins per turn. Its cost does not depend on
//     the size of the backlog.
//  I3 A page holds at most kPageBytesMax of bodies, or one message.
#pragma once

#include <deque>
#include <optional>
#include <vector>

#include "core/queue/backlog.h"
#include "core/queue/body_reader.h"
#include "core/queue/id_search.h"

namespace rq::queue {

class Peeks {
 public:
  static constexpr std::size_t kQueuedMax = 64;
  static constexpr std::size_t kLooksMax = 16'384;
  static constexpr std::uint64_t kPageBytesMax = 4ull << 20;

  Peeks(Shared& shared, const TopicMap& topics) : shared_(shared), topics_(topics), reader_(shared) {}

  void request(PeekRequest request, WaiterId waiter);
  void advance(Now now);
  void end_turn() { began_in_turn_ = false; }
  bool ready() const { return !job_ && !queue_.empty(); }  // a request waits for the next turn
  bool idle() const { return !job_ && queue_.empty(); }
  void fail_all(const Outcome& outcome);

 private:
  struct Queued {
    PeekRequest request;
    WaiterId waiter;
  };
  struct Job {
    PeekRequest request;
    PeekDone done;
    std::uint64_t topic = 0;  // its owner number, once it was found
    std::optional<IdSearch> search;
    Position position = 1, last = ~Position{0};  // what is left to look at
    std::size_t looks = 0;
    std::uint64_t bytes = 0;
    std::vector<MessageMeta> selected;
    std::uint64_t replacements = 0;  // of the log, when `selected` was found
    bool reading = false;
  };

  void begin(Queued queued);
  bool step(Now now);  // true when the answer is complete
  tl::expected<Backlog, Outcome> backlog(Now now);
  bool select(const Backlog& backlog, Now now);  // false while it waits for a page
  Position next_candidate(const Backlog& backlog, const std::vector<storage::Range>& delayed) const;

  Shared& shared_;
  const TopicMap& topics_;
  BodyReader reader_;
  std::deque<Queued> queue_;
  std::optional<Job> job_;
  bool began_in_turn_ = false;
};

}  // namespace rq::queue
