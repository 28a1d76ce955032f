// What a run says in the end: one line of JSON, and whether it proves what it should.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "bench/soak/account.h"

namespace rq::soak {

struct Report {
  static constexpr std::size_t kMissingRangesMax = 100;

  std::string topic;
  std::uint64_t acknowledged = 0;
  std::uint64_t unique = 0;                // numbers that were delivered, acknowledged or not
  std::uint64_t duplicates = 0;            // further deliveries of acknowledged ones
  std::uint64_t missing = 0;               // acknowledged and never delivered
  std::uint64_t unconfirmed = 0;           // deliveries of numbers that nobody acknowledged
  std::uint64_t publish_errors = 0;        // numbers that no address acknowledged
  std::uint64_t first_attempt_errors = 0;  // publishes that a producer without retries would have seen fail
  std::uint64_t unexpected = 0;            // bodies that are not of this run
  std::uint64_t connections = 0, connections_max = 0;
  std::int64_t duration_ns = 0;         // of publishing and drain
  std::int64_t longest_silence_ns = 0;  // without any delivery
  std::vector<MissingRange> missing_ranges{};
  std::vector<std::string> addresses{};  // that missing_ranges name by number

  bool proves() const { return acknowledged > 0 && missing == 0 && unexpected == 0; }
  std::string json() const;
};

}  // namespace rq::soak
