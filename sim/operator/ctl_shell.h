// A person's shell, in which the real rustqueuectl runs against the simulated cluster, one command at a time.
#pragma once

#include <deque>
#include <functional>
#include <string>

#include "core/ctl/common/command.h"
#include "sim/kit/program_process.h"
#include "sim/operator/site.h"

namespace rq::sim::ops {

class CtlShell {
 public:
  struct Result {
    bool ok = false;      // the exit status is 0
    kube::Json output{};  // of `-o json`; null if the command ended without one
  };
  using Then = std::function<void(const Result&)>;

  explicit CtlShell(Site& site, const std::string& name = "shell");

  // Runs it with `--yes -o json`.
  void run(ctl::Command command, Then then);
  // As with `&&` between them. The result is that of the last one that ran.
  void run_all(std::deque<ctl::Command> commands, Then then);

 private:
  void on_end(const io::End& end);

  Site& site_;
  ctl::Command command_;
  Then then_;
  std::string output_;
  ProgramProcess process_;
};

}  // namespace rq::sim::ops
