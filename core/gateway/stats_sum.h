// The sum of several Brokers' GET /stats?format=json, as one document of the same shape.
//
//  I1 Counters add up and saturate, flags are ORed, and client rows are concatenated. Topics and Channels are sorted by name.
//  I2 A member that a Broker does not report counts as zero. A member of the wrong type makes its document invalid.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "core/base/bytes.h"
#include "core/base/time.h"

namespace rq::gateway {

class StatsSum {
 public:
  static constexpr std::array<std::string_view, 5> kTopicCounters = {"depth", "memory_depth", "backend_depth", "message_count",
                                                                     "message_bytes"};
  static constexpr std::array<std::string_view, 9> kChannelCounters = {"depth",         "memory_depth",    "backend_depth",
                                                                       "message_count", "in_flight_count", "deferred_count",
                                                                       "requeue_count", "timeout_count",   "client_count"};

  struct Channel {
    std::array<std::uint64_t, kChannelCounters.size()> counters{};
    bool paused = false, blocked = false;
    std::string clients;  // JSON objects with commas between them
  };
  struct Topic {
    std::array<std::uint64_t, kTopicCounters.size()> counters{};
    bool paused = false;
    std::map<std::string, Channel> channels;
  };

  bool add(ConstBuf json);               // False: the document is invalid, and the sum is now meaningless.
  std::string json(WallTime now) const;  // `now` is the start time if no Broker has reported one

 private:
  std::map<std::string, Topic> topics_;
  std::uint64_t start_time_ = 0;  // the earliest
};

}  // namespace rq::gateway
