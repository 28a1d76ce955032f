// Where the answer to a publish, an operation or a Channel's command goes: to a caller of the Engine as an event, to a part of
// the Broker itself, or nowhere.
#pragma once

#include <utility>
#include <vector>

#include "core/queue/node/shared.h"

namespace rq::queue {

// These calls come in the middle of a Topic's work, and may come before the request has returned. They only take notes.
class Requester {
 public:
  virtual void on_answer(const Outcome& outcome, bool changed) = 0;
  // Its publish will have these positions and ids. False: it waits, with all behind it, until the Topic is marked.
  virtual bool may_append(Topic&, storage::Range /*positions*/, MessageId /*first_id*/) { return true; }
  // Its publish has these positions and the ids from `first_id` on. It is not durable yet.
  virtual void on_appended(Topic&, storage::Range /*positions*/, MessageId /*first_id*/) {}

 protected:
  ~Requester() = default;
};

class ReplyTo {
 public:
  ReplyTo() = default;
  ReplyTo(WaiterId waiter) : waiter_(waiter) {}
  ReplyTo(Requester* requester) : requester_(requester) {}

  explicit operator bool() const { return waiter_ != WaiterId::none || requester_ != nullptr; }
  WaiterId waiter() const { return waiter_; }
  Requester* requester() const { return requester_; }

  template <class Event>
  void answer(std::vector<Event>& events, const Outcome& outcome = {}) const {
    if (requester_ != nullptr) requester_->on_answer(outcome, false);
    if (waiter_ != WaiterId::none) events.push_back({waiter_, outcome});
  }
  void acknowledge(std::vector<PublishDone>& events, MessageId first_id) const {
    if (requester_ != nullptr) requester_->on_answer({}, false);
    if (waiter_ != WaiterId::none) events.push_back({waiter_, {}, first_id});
  }
  void confirm(std::vector<AdminDone>& events, bool changed) const {
    if (requester_ != nullptr) requester_->on_answer({}, changed);
    if (waiter_ != WaiterId::none) events.push_back({waiter_, {}, changed});
  }

 private:
  WaiterId waiter_ = WaiterId::none;
  Requester* requester_ = nullptr;
};

}  // namespace rq::queue
