// What `consume` does with a message: it runs a command (command_runs.h), or posts the message to a URL (poster.h).
//
//  I1 Each start() is followed by exactly one Outcome with its number.
//  I2 A message that has waited is tried again only in the turn of a confirm(), because it may have been cancelled meanwhile.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/ctl/common/message.h"

namespace rq::ctl {

class Handler {
 public:
  struct Outcome {
    std::uint64_t number = 0;
    std::string failure{};            // empty: the message is finished
    std::int64_t least_delay_ns = 0;  // before the next attempt
    bool fatal = false;               // Every other message would fail in the same way.
    bool waited = false;              // It has given up its first place.
    int status = 0;                   // the HTTP status or the exit status, if that is the failure
  };

  virtual ~Handler() = default;

  virtual void start(std::uint64_t number, Message& message, Now now) = 0;  // takes its body
  virtual std::vector<Outcome> take_outcomes(Now now) = 0;
  virtual void settle(Now) {}  // at the end of every turn
  virtual Instant next_deadline() const = 0;

  // The work that has begun on this message goes on, but it is not tried again.
  virtual void give_up(std::uint64_t /*number*/) {}
  // The messages that wait for another try, which take no place.
  virtual std::uint64_t waiting() const { return 0; }
  virtual bool wants_retry(Now) const { return false; }  // One of them would start now if --rate allowed it.
  // The messages that have a place for another try. For each, confirm() or give_up() follows, perhaps after a postpone().
  virtual std::vector<std::uint64_t> take_checks() { return {}; }
  virtual std::uint64_t checking() const { return 0; }  // those that still have their place
  virtual void confirm(std::uint64_t /*number*/) {}     // Its Broker has just said that this worker holds it.
  virtual void postpone(std::uint64_t /*number*/) {}    // Its Broker is silent, so it gives up its place.
  // A Broker hands out no more than its limit on RDY, and takes each message back after some time.
  virtual void hold_at_most(std::uint64_t /*messages*/, std::int64_t /*ns*/) {}
  // How many further messages it wants now.
  virtual std::uint64_t intake(Now) const { return UINT64_MAX; }
  virtual void check_invariants() const {}
};

}  // namespace rq::ctl
