// The node's budget for bodies on their way to consumers: twice the bytes of what is handed over, taken before it is read and
// given back when it has left the delivery path. Requests that find no room wait in two queues, each in the order of asking.
// Large deliveries leave an eighth of the budget free and small ones pass them, so consumers that stall on large messages do not
// stop the others.
//
//  I1 in_use() <= limit(). A large delivery is granted only if it leaves the reserve free and no small one waits.
//  I2 A delivery too large to ever leave the reserve free waits among the small ones, which would otherwise starve it.
//  I3 A waiter is granted once, or takes itself back; nothing is held for it before.
#pragma once

#include <cstdint>
#include <deque>

#include "core/base/check.h"

namespace rq::queue {

class ByteHolds {
 public:
  static constexpr std::uint64_t kSmallBodyBytes = 256 << 10;  // the bodies of a small delivery, at most
  enum class Size : std::uint8_t { small, large };

  struct Waiter {
    std::uint64_t bytes = 0;  // asked for
    Size size = Size::small;
    bool granted = false;  // they are held now
    void (*grant)(Waiter&) = nullptr;
    void* self = nullptr;
  };

  // `limit` in bytes, at least 1.
  explicit ByteHolds(std::uint64_t limit) : limit_(limit) {}

  std::uint64_t limit() const { return limit_; }
  std::uint64_t in_use() const { return in_use_; }
  std::uint64_t waiting() const { return small_.size() + large_.size(); }
  std::uint64_t waited() const { return waited_; }  // ever
  // What may still be taken before half the budget is in use; 0 while anybody waits.
  std::uint64_t plenty() const { return waiting() > 0 || in_use_ >= limit_ / 2 ? 0 : limit_ / 2 - in_use_; }

  // True: held. Never waits, and never passes a waiter of its own size, unless nothing is asked for.
  bool take(std::uint64_t bytes, Size size);
  // Holds at once or joins the waiters. `waiter.bytes` <= limit(); it stays alive until it is granted or withdrawn.
  void ask(Waiter& waiter);
  void withdraw(Waiter& waiter);  // gives back what it holds, or leaves the queue
  void give_back(std::uint64_t bytes);
  void close();  // nobody is granted any more

 private:
  using Queue = std::deque<Waiter*>;
  std::uint64_t unreserved() const { return limit_ - limit_ / 8; }
  Queue& queue_of(std::uint64_t bytes, Size size) { return size == Size::large && bytes <= unreserved() ? large_ : small_; }
  bool fits(const Queue& queue, std::uint64_t bytes) const;
  void serve();

  std::uint64_t limit_;
  std::uint64_t in_use_ = 0, waited_ = 0;
  Queue small_, large_;
};

}  // namespace rq::queue
