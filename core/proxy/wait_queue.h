// Sessions that wait for the same thing, in the order of their arrival.
//
//  I1 A session is woken when it becomes the first, so a turn that one of them does not use passes to the next.
#pragma once

#include <list>

#include "core/proxy/socket.h"

namespace rq::proxy {

class WaitQueue {
 public:
  class Place {
   public:
    Place(WaitQueue& queue, Wakeup& wakeup) : queue_(queue), at_(queue.waiting_.insert(queue.waiting_.end(), &wakeup)) {}
    ~Place() {
      const bool was_first = is_first();
      queue_.waiting_.erase(at_);
      if (was_first) queue_.wake_first();
    }
    Place(const Place&) = delete;

    bool is_first() const { return at_ == queue_.waiting_.begin(); }

   private:
    WaitQueue& queue_;
    const std::list<Wakeup*>::iterator at_;
  };

  bool empty() const { return waiting_.empty(); }
  void wake_first() {
    if (!empty()) waiting_.front()->set();
  }
  void wake_all() {
    for (Wakeup* wakeup : waiting_) wakeup->set();
  }

 private:
  std::list<Wakeup*> waiting_;
};

}  // namespace rq::proxy
