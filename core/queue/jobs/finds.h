// Finds one message by its id, and says what each Channel has done with it. Requests are served one at a time, in order.
//
//  I1 It changes nothing and reads no body.
//  I2 An answer shows one moment. After each wait for a metadata page it is made anew.
//  I3 A request without a Topic names one only if that stores the message, or its Channel has made a dead letter of it.
//  I4 An unknown Topic is an error only on the Broker that the id names. The others need not have it.
#pragma once

#include <deque>
#include <optional>
#include <string>

#include "core/queue/jobs/tracer.h"

namespace rq::queue {

class Finds final : public Job {
 public:
  static constexpr std::size_t kQueuedMax = 64;

  Finds(Shared& shared, const TopicTable& topics, LetterLog& log) : shared_(shared), topics_(topics), log_(log) {}

  void request(std::string topic, MessageId id, WaiterId waiter);
  void advance(Now now) override;
  bool idle() const override { return queue_.empty(); }
  void fail_all(const Outcome& outcome) override;

 private:
  struct Request {
    std::string topic;
    MessageId id;
    WaiterId waiter;
    std::string next_topic{};  // where the search for its Topic goes on
  };

  // These give false or nothing while a page is being read.
  bool answer(Request& request, FindDone& done, Now now);
  bool answer_in(const std::string& topic_name, MessageId id, FindDone& done, Now now);
  std::optional<std::string> topic_of(Request& request);  // empty if none has it
  std::string_view status_without_message(MessageId id) const;

  Shared& shared_;
  const TopicTable& topics_;
  LetterLog& log_;
  std::deque<Request> queue_;
  std::optional<Tracer> tracer_;  // of the first request
};

}  // namespace rq::queue
