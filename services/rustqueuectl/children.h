// The processes of `consume`.
//
//  I1 No shell is involved, and a message is never part of a command line.
//  I2 Standard input is a file in memory, so a child gets the whole body even if this process dies, and need not read it.
//  I3 Each child leads a process group, so Ctrl-C at the terminal lets it finish.
#pragma once

#include <sys/types.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "core/ctl/terminal.h"

namespace rq::service {

bool is_runnable(const std::string& program);  // by its path, or on PATH

class Children {
 public:
  explicit Children(std::vector<std::string> program);

  bool tend(ctl::Terminal& terminal, Instant now);  // Starts and reaps them. True if it has reported an exit.
  Instant next_look(Instant now) const;
  void terminate() const;

 private:
  int spawn(ctl::Terminal::Run& run, int input);  // returns 0 or an errno

  std::vector<std::string> program_;
  std::map<pid_t, std::uint64_t> running_;  // the numbers of their runs
  Instant started_{};                       // the latest one
};

}  // namespace rq::service
