// What `consume --post` makes of a refusal: whether it uses an attempt, when the job returns, and whether to pause. Pure.
//
//  I1 A refusal is a *strike* if another job was posted since this job's previous refusal, and has succeeded. Only a strike can
//     use an attempt, so an outage uses none, unless --hold says so.
//  I2 A rate limit causes strikes by chance. So a job needs many more of them for a 429, and for a 503 while other jobs get
//     through after one.
//  I3 While refusals outnumber the successes, requests are spaced, up to kPauseNsMax apart.
//  I4 A job that crashes the endpoint breaks the requests beside it too. Jobs that keep breaking together, while no request
//     survives, run alone, so that only the cause uses an attempt.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "core/base/random.h"
#include "core/base/time.h"

namespace rq::ctl {

class Refusals {
 public:
  using Job = std::pair<std::string, std::int64_t>;  // the id and the timestamp, since Brokers may share ids
  enum class Kind : std::uint8_t { unreachable, limited, unavailable, crash };  // `limited` is 429, and `unavailable` is 503.
  struct Verdict {
    enum class Blame : std::uint8_t { nobody, job, hold } blame;  // Unless it is nobody's, the refusal uses an attempt.
    std::int64_t delay_ns;
  };

  Refusals(std::optional<std::int64_t> hold_ns, Random random) : hold_ns_(hold_ns), random_(random) {}

  void posted(const Job& job, Instant now);
  Verdict refused(const Job& job, Kind kind, Instant now);
  void answered(const Job& job, bool succeeded, Instant sent, Instant now);

  bool paused() const { return level_ >= kPauseLevel; }
  Instant pause_end() const;
  bool has_crashed(const Job& job) const;
  bool runs_alone(const Job& job) const;
  void check_invariants() const;

 private:
  static constexpr std::int64_t kStrikes = 3, kStrikesUnderLimit = 30;
  static constexpr int kLevelMin = -128, kPauseLevel = 4, kLevelMax = 10;
  static constexpr std::int64_t kPauseNsMax = 500 * kMillisecond, kDelayNsFirst = 500 * kMillisecond, kDelayNsMax = 10 * kSecond;
  static constexpr std::int64_t kTogetherNs = 250 * kMillisecond;  // Requests that break within this time may have one cause.
  static constexpr std::int64_t kLimitNs = 60 * kSecond;           // for which a rate limit is assumed after a sign of it
  static constexpr std::size_t kCrashesMax = 256;
  static constexpr std::size_t kJobsMax = 65'536;  // Then all are forgotten, which only postpones their verdicts.

  struct Entry {
    Instant refused_at{};
    std::optional<Instant> held_since{};
    std::int64_t delay_ns = kDelayNsFirst, strikes = 0, crashes = 0;
    bool was_busy = false, broke_with_others = false;
  };

  bool is_suspect(const Entry& entry, Instant now) const;
  void note_crash(const Job& job, Entry& entry, Instant now);
  void note_survivor(Instant sent, Instant now);
  std::int64_t draw_delay_ns(Entry& entry);

  const std::optional<std::int64_t> hold_ns_;
  Random random_;
  std::map<Job, Entry> jobs_;
  int level_ = 0;  // A refusal adds one, and an answer takes two.
  Instant posted_at_{}, limited_until_{};
  Instant success_sent_at_{};                    // the latest start of a request that has succeeded
  std::deque<std::pair<Job, Instant>> crashes_;  // the latest ones that no request has survived
};

}  // namespace rq::ctl
