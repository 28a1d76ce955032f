// The processes of `consume`.
//
//  I1 No shell is involved, and a message is never part of a command line.
//  I2 Standard input is a file in memory, so a child gets the whole body even if this process dies, and need not read it.
//  I3 Each child leads a process group, so Ctrl-C at the terminal lets it finish.
//  I4 A run that is ended gets SIGTERM, and SIGKILL after kGraceNs. So do the groups that its descendants have made. Its exit is
//     reported when they are gone.
#pragma once

#include <sys/types.h>

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "core/ctl/common/terminal.h"

namespace rq::service {

// Empty if it can be started, by its path or from PATH. A start that fails later has used up a delivery.
std::string why_not_runnable(const std::string& program);

class Children {
 public:
  explicit Children(std::vector<std::string> program);

  bool tend(ctl::Terminal& terminal, Instant now);  // Starts and reaps them. True if it has reported an exit.
  Instant next_look(Instant now) const;
  void terminate() const;

 private:
  static constexpr std::int64_t kGraceNs = 5 * kSecond;

  struct Ending {
    std::uint64_t number;
    std::set<pid_t> groups;
    Instant kill_at;
  };

  void end(std::uint64_t number, Instant now);
  static bool is_over(const Ending& ending, Instant now);
  int spawn(ctl::Terminal::Run& run, int input);  // returns 0 or an errno

  std::vector<std::string> program_;
  std::map<pid_t, std::uint64_t> running_;  // the numbers of their runs
  std::vector<Ending> ending_;
  Instant changed_{};  // when a run was last started or ended
};

}  // namespace rq::service
