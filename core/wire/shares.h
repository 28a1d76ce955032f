// What each owner of a Topic with a home tells the others through discovery, so that only one of them delivers a Channel with
// limits, and a schedule goes on where the old home has left it. queue/topic/permit.h has the rules.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace rq::wire {

// An owner has one for each Channel that its topics file gives a limit.
struct Claim {
  std::string channel;
  std::uint64_t ticket = 0;  // It asks for the permit, and the lowest one goes first. The home's newest jobs need none.
  bool holds = false;        // It has the permit, is about to take it, or still has jobs in flight.
  std::uint64_t beat = 0;    // During a move, this changes every few seconds while it finishes jobs.
  bool operator==(const Claim&) const = default;
};

struct Share {
  std::uint64_t node_id = 0;
  std::uint64_t home = 0;  // as its topics file says; 0 without one
  bool arriving = false;   // It is the new home, and the old one may still be at work.
  std::vector<Claim> claims{};
  // A former home names its schedule, and the Unix time after which the ticks are owed.
  std::string schedule{};
  std::uint64_t ticks_after = 0;
  bool operator==(const Share&) const = default;
};

// The values of `move_waits_for`.
inline constexpr std::string_view kWaitsForJobs = "jobs", kWaitsForFile = "topics_file", kWaitsForBroker = "absent_broker",
                                  kWaitsForDiscovery = "discovery";

}  // namespace rq::wire
