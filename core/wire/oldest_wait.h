// For how long the oldest waiting message has waited. Messages that are in flight or not due yet do not count.
#pragma once

#include <cstdint>
#include <optional>

#include "core/wire/topic_merge.h"

namespace rq::wire {

class OldestWait {
 public:
  OldestWait() = default;
  explicit OldestWait(const ChannelCounts& channel);
  explicit OldestWait(const MergedChannel& channel);
  explicit OldestWait(const MergedTopic& topic);
  static OldestWait of_unrouted(const TopicCounts& topic);

  void add(const OldestWait& other);
  std::optional<std::uint64_t> since_ms(std::int64_t now_ms) const;  // nothing if no message waits

 private:
  // A Broker gives the wait of a Channel as a duration, and that of unrouted messages as a time.
  std::optional<std::uint64_t> seconds_, since_ms_;
};

}  // namespace rq::wire
