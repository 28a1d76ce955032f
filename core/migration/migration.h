// Takes over the data directory of nsqd: locks it as nsqd does, imports it if the Broker has no data yet, and otherwise brings
// over what nsqd has accepted since. The owner calls settle() in every turn.
//
//  I1 nsqd's files are never changed.
//  I2 After a crash at any point, the next start gives the same result as an import that was not interrupted.
//  I3 Memory does not grow with the number of messages, except for the Channels' ranges and attempts, which have bounds.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "core/io/ports.h"
#include "core/migration/options.h"
#include "core/queue/api/engine.h"

namespace rq::migration {

class Migration {
 public:
  enum class State : std::uint8_t {
    working,
    behind,  // The Broker has data, and nsqd's files have changed. Open the Engine and call catch_up().
    done,
    interrupted,
    failed,
  };

  Migration(io::Host& host, Options options);
  ~Migration();

  void settle(Now now);
  State state() const;
  const std::string& failure() const;
  bool incomplete() const;  // The catch-up has left something for the next start.
  // Ends after the current step, and removes what a first import has written.
  void interrupt();

  // The owner hands the Engine's answers for `waiter` to on_answer().
  void catch_up(queue::Engine& engine, queue::WaiterId waiter);
  void on_answer(const queue::Outcome& outcome);

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace rq::migration
