// What a person needs to understand a failed seed: the faults and the warnings that came before the failure. It also counts the
// turns of each process. Nothing here changes the trace hash.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"

namespace rq::sim {

struct Activity {
  std::string process;
  bool is_program = false;  // of the product
  bool listens = false;
  std::uint64_t starts = 0, turns = 0;
  std::int64_t polling_turns = 0;  // that its settings explain in each second, beyond those of any program
};

class Recorder {
 public:
  Recorder(const Instant& clock, bool prints);
  Recorder(const Recorder&) = delete;
  ~Recorder();

  static const Recorder* newest();  // for a failed RQ_CHECK, which knows no world; null if there is none

  void fault(std::string what);
  void warning(std::string what);
  void mark_failure() { mark_failure(clock_); }
  void mark_failure(Instant at) { failed_at_ = failed_at_.value_or(at); }  // The first call counts.
  std::string report() const;  // whole lines about the time before the mark, or else before now

  Activity& activity(std::string_view process);
  const std::deque<Activity>& activities() const { return activities_; }

 private:
  struct Entry {
    Instant at;
    std::string what;
  };
  static std::string excerpt(const std::vector<Entry>& entries, Instant from, Instant until, std::size_t lines_max);

  const Instant& clock_;
  const bool prints_;
  std::optional<Instant> failed_at_;
  std::vector<Entry> faults_, warnings_;
  std::deque<Activity> activities_;
};

}  // namespace rq::sim
