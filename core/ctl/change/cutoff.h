// Bounds an empty, a redrive or a purge on a Broker whose tail was not read when the command began. The time of that beginning
// stands in for the tail: it is translated to the Broker's clock, and the newest message before it is looked up. Pure.
//
//  I1 A constant skew between any two clocks moves the cutoff only back, and so does every measuring error.
//  I2 The time is that of the Brokers whose tails were read, the witnesses. So the clock of this machine doesn't matter, and the
//     command can be resumed on another one.
//  I3 The result is the id of a stored message that is older than the cutoff, so it stays valid however late it is used.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/ctl/common/broker_calls.h"

namespace rq::ctl {

// By how much a Broker's clock is ahead of this machine's. It was read between a request and its response.
struct Skew {
  std::int64_t least_ms = 0, most_ms = 0;
};

// The beginning of a command on the slowest clock of the witnesses, of which there is at least one.
std::int64_t agreed_time_ms(std::int64_t began_ms, std::span<const Skew> witnesses);
// That time on the clock of another Broker, given some of those witnesses as they are now.
std::int64_t cutoff_ms(std::int64_t agreed_ms, Skew broker, std::span<const Skew> witnesses);

// Finds the newest message before a time, with requests that Brokers of every supported release know.
class TailSearch {
 public:
  TailSearch(std::vector<std::string> topics, std::int64_t cutoff_ms) : topics_(std::move(topics)), cutoff_ms_(cutoff_ms) {}

  std::int64_t cutoff_ms() const { return cutoff_ms_; }
  bool done() const { return topics_.empty(); }
  Question request() const;
  void take(const kube::Json& page);        // null if the Topic is gone
  std::uint64_t id() const { return id_; }  // 0 if no message is that old

 private:
  void next_topic();

  std::vector<std::string> topics_;  // The last one is being searched.
  std::int64_t cutoff_ms_;
  std::optional<std::uint64_t> end_;  // the first position that is too new
  std::uint64_t from_ = 0;
  std::uint64_t reach_ = 1;  // how far before `end_` the search has begun; compaction leaves holes
  bool found_ = false;
  std::uint64_t id_ = 0;
};

}  // namespace rq::ctl
