// What the function has seen, and what was done to it and to the Brokers. Nothing here comes from the worker.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "sim/kit/rules.h"

namespace rq::sim::worker {

struct Run {
  // `refused` concerns this job, and `limited` every job. A `broken` run was cut off by the function's end.
  enum class End : std::uint8_t { open, done, failed, rejected, refused, limited, broken };
  Instant began, ended = Instant::never();
  std::int64_t attempts = 0;  // as the request says
  End end = End::open;
};

// A Broker has shown the job as in flight.
struct Sighting {
  Instant at;
  std::int64_t attempts;
};

struct Job {
  bool bad = false;
  bool acknowledged = false;
  bool discardable = false;  // An administrator has discarded messages since it was published.
  std::size_t broker = 0;
  Instant published{};
  std::string letter_cause{};  // if it is a dead letter at the end
  std::vector<Run> runs{};
  std::vector<Sighting> sightings{};

  bool had(Run::End end) const { return std::ranges::count(runs, end, &Run::end) > 0; }
};

struct Span {
  Instant from, to;
};

inline bool touches(const std::vector<Span>& spans, Span time) {
  return std::ranges::any_of(spans, [&](const Span& span) { return span.from <= time.to && time.from <= span.to; });
}

struct Record {
  std::vector<Job> jobs;  // A job's body is its index.
  Instant began, healed = Instant::never();
  std::vector<Span> unreachable;                                    // The function did not listen.
  Span outage{};                                                    // It served nothing.
  bool outage_listens = true;                                       // ... but it accepted connections.
  bool has_ttl = false;                                             // The Topic has had a policy without dead letters.
  std::vector<Span> stops;                                          // of the worker
  std::vector<std::vector<Span>> disturbed;                         // each Broker, by a fault or a command
  std::vector<std::pair<Instant, std::string>> headers{{{}, "0"}};  // each valid value of X-Edit in the file; "none" without one
  std::string failure;                                              // the first objection
  std::optional<Instant> failed_at;                                 // if that concerns one moment

  void object(const std::string& text, std::optional<Instant> at = {}) {
    if (!failure.empty() || is_waived(text)) return;
    failure = text;
    failed_at = at;
  }
};

}  // namespace rq::sim::worker
