// Runs Command::program for each message of `consume`, through the owner of the Terminal.
//
//  I1 A run that outlasts --timeout is ended and has failed, whatever its exit status: a program may answer SIGTERM with 0.
//  I2 Its Outcome comes only when its processes are gone, so they never run beside those of the next message.
#pragma once

#include <map>

#include "core/ctl/common/terminal.h"
#include "core/ctl/worker/handler.h"

namespace rq::ctl {

class CommandRuns final : public Handler {
 public:
  CommandRuns(Terminal& terminal, std::int64_t timeout_ns) : terminal_(terminal), timeout_ns_(timeout_ns) {}

  void start(std::uint64_t number, Message& message, Now now) override;
  std::vector<Outcome> take_outcomes(Now now) override;
  Instant next_deadline() const override { return deadlines_.empty() ? Instant::never() : deadlines_.begin()->second; }

 private:
  Terminal& terminal_;
  const std::int64_t timeout_ns_;               // 0: none
  std::map<std::uint64_t, Instant> deadlines_;  // of the runs that are still in time; they rise with the numbers
};

}  // namespace rq::ctl
