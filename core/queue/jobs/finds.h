// Finds one message by its id, and says what each Channel has done with it. Requests are served one at a time, in order.
//
//  I1 It changes nothing, reads no body and needs no index. It costs a binary search in the Topic, and two in each of its
//     dead-letter Topics at most.
//  I2 An answer shows one moment. After each wait for a metadata page it is made anew, from the searches that have ended.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "core/queue/jobs/letter_origins.h"
#include "core/queue/topic/backlog.h"
#include "core/queue/topic/id_search.h"

namespace rq::queue {

// Fills in the state of a stored message in the Channel that `fate` names, and returns the consumer that holds it.
ConsumerId describe_fate(const Backlog& backlog, const MessageMeta& message, wire::Fate& fate, Now now);

class Finds final : public Job {
 public:
  static constexpr std::size_t kQueuedMax = 64;

  Finds(Shared& shared, const TopicTable& topics, const LetterOrigins& origins)
      : shared_(shared), topics_(topics), origins_(origins) {}

  void request(std::string topic, MessageId id, WaiterId waiter);
  void advance(Now now) override;
  bool idle() const override { return queue_.empty(); }
  void fail_all(const Outcome& outcome) override;

 private:
  struct Request {
    std::string topic;
    MessageId id;
    WaiterId waiter;
  };
  struct Search {
    IdSearch steps;
    std::optional<MessageMeta> result{};
  };

  // These three give null or false while a page is being read.
  const MessageMeta* at_or_before(Topic& topic, MessageId id);  // Its position is 0 if there is no such message.
  bool answer(const Request& request, FindDone& done, Now now);
  bool follow_letter(Topic* letters, MessageId id, LetterOrigins::Trace trace, wire::Fate& fate);

  std::string letters_of(const Topic& topic, std::string_view channel) const;
  std::string_view status_without_message(MessageId id) const;

  Shared& shared_;
  const TopicTable& topics_;
  const LetterOrigins& origins_;
  std::deque<Request> queue_;
  std::map<std::pair<TopicId, MessageId>, Search> searches_;  // of the first request
};

}  // namespace rq::queue
