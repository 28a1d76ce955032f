#include "core/queue/node/byte_holds.h"

#include "core/base/probe.h"

namespace rq::queue {

bool ByteHolds::fits(const Queue& queue, std::uint64_t bytes) const {
  if (&queue == &small_) return bytes <= limit_ - in_use_;
  return small_.empty() && in_use_ + bytes <= unreserved();
}

bool ByteHolds::take(std::uint64_t bytes, Size size) {
  if (bytes == 0) return true;
  const Queue& queue = queue_of(bytes, size);
  if (!queue.empty() || !fits(queue, bytes)) return false;
  in_use_ += bytes;
  return true;
}

void ByteHolds::ask(Waiter& waiter) {
  RQ_CHECK(waiter.bytes <= limit_ && !waiter.granted);
  if (take(waiter.bytes, waiter.size)) {
    waiter.granted = true;
    return waiter.grant(waiter);
  }
  RQ_SOMETIMES(true, "delivery: a batch waits for the node's byte budget");
  ++waited_;
  queue_of(waiter.bytes, waiter.size).push_back(&waiter);
}

void ByteHolds::withdraw(Waiter& waiter) {
  if (waiter.granted) {
    waiter.granted = false;
    return give_back(waiter.bytes);
  }
  if (std::erase(queue_of(waiter.bytes, waiter.size), &waiter) == 0) return;
  serve();  // it may have been the one that did not fit
}

void ByteHolds::give_back(std::uint64_t bytes) {
  RQ_CHECK(bytes <= in_use_);
  in_use_ -= bytes;
  serve();
}

void ByteHolds::close() {
  small_.clear();
  large_.clear();
}

void ByteHolds::serve() {
  for (Queue* queue : {&small_, &large_}) {
    while (!queue->empty() && fits(*queue, queue->front()->bytes)) {
      Waiter& first = *queue->front();
      queue->pop_front();
      in_use_ += first.bytes;
      first.granted = true;
      first.grant(first);
    }
  }
}

}  // namespace rq::queue
