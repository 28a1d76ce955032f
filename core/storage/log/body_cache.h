// Which bodies are still in memory: one budget over the tails of all Topics, oldest appended first out. The bodies themselves
// stand in each TopicLog's tail; this is the order in which they go.
//
//  I1 Bodies share chunks with nothing but their neighbours in that order, and go in no other. So what they keep alive is what
//     they are charged, but for the ends of chunks.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>

#include "core/storage/format/types.h"
#include "core/storage/log/arena.h"

namespace rq::storage {

class BodyCache {
 public:
  static constexpr std::uint64_t kOverheadPerMessage = 32;
  static constexpr std::uint64_t kTogetherBytes = 16 * 1024;
  static constexpr std::uint64_t kLookBytes = 64 * 1024;

  explicit BodyCache(std::uint64_t budget_bytes) : budget_(budget_bytes) {}

  struct Batch {
    std::uint64_t log = 0;  // serial of the TopicLog
    Position last = 0;
    std::uint32_t count = 0;
    std::uint64_t bytes = 0;
  };
  std::uint64_t budget() const { return budget_; }
  Arena& arena() { return arena_; }  // for records whose bodies are added (I1)
  // Small neighbours of one log go together, so that there is not one entry a message.
  void add(const Batch& batch) {
    used_ += batch.bytes;
    since_look_ += batch.bytes;
    if (!order_.empty() && order_.back().log == batch.log &&
        order_.back().bytes + batch.bytes <= std::min(kTogetherBytes, budget_ / 16)) {
      order_.back().last = batch.last;
      order_.back().count += batch.count;
      order_.back().bytes += batch.bytes;
      return;
    }
    order_.push_back(batch);
  }
  bool over() const { return used_ > budget_; }
  // True once for every kLookBytes added. Finding out what is finished takes a look at each Channel of a Topic, too much for
  // every turn.
  bool take_look() {
    if (since_look_ < std::min(kLookBytes, budget_ / 16)) return false;
    since_look_ = 0;
    return true;
  }
  const Batch* oldest() const { return order_.empty() ? nullptr : &order_.front(); }
  // The caller has dropped the bodies of the oldest batch from the front of that log's tail.
  void pop() {
    used_ -= order_.front().bytes;
    order_.pop_front();
  }

 private:
  std::uint64_t budget_;
  std::uint64_t used_ = 0;
  std::uint64_t since_look_ = 0;
  Arena arena_;
  std::deque<Batch> order_;
};

}  // namespace rq::storage
