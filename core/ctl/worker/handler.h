// What `consume` does with a message: it runs a command (command_runs.h), or posts the message to a URL (poster.h).
//
//  I1 Each start() is followed by exactly one Outcome with its number.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/slice.h"
#include "core/base/time.h"
#include "core/ctl/common/message.h"

namespace rq::ctl {

class Handler {
 public:
  struct Outcome {
    std::uint64_t number = 0;
    std::string failure{};                // empty: the message is finished
    std::int64_t least_delay_ns = 0;      // before the next attempt
    bool fatal = false;                   // Every other message would fail in the same way.
    int status = 0;                       // the HTTP status or the exit status, if that is the failure
    std::optional<Slice> refused_body{};  // It is returned if the failure should use no attempt.
  };

  virtual ~Handler() = default;

  virtual void start(std::uint64_t number, Message& message, Now now) = 0;  // takes its body
  virtual std::vector<Outcome> take_outcomes(Now now) = 0;
  virtual void settle(Now) {}  // at the end of every turn
  virtual Instant next_deadline() const = 0;

  virtual std::uint64_t intake(Now) const { return UINT64_MAX; }  // how many further messages it wants now
  virtual bool runs_alone(const Message&) const { return false; }
  virtual void check_invariants() const {}
};

}  // namespace rq::ctl
