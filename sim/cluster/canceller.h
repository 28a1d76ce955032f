// An application that knows only the proxies. It publishes reminders, and cancels several at a time, whichever Brokers have them.
// It repeats a cancel for the ids that stay unresolved, so the run ends only if all of them are resolved once the faults are
// over.
#pragma once

#include <string>
#include <vector>

#include "sim/cluster/stage.h"
#include "sim/kit/caller.h"

namespace rq::sim::cluster {

class Canceller {
 public:
  Canceller(Stage& stage, SimDisk& disk);
  bool idle() const { return !asking_ && named_.empty(); }

 private:
  struct Reminder {
    std::string body, id;
    Instant due_from;  // It cannot be due earlier.
  };

  void go_on();
  void ask(const std::string& target, const std::string& body, Caller::Then then);
  void publish();
  void cancel();
  void on_cancelled(const HttpReply& reply);

  Stage& stage_;
  Caller caller_;
  Random random_;
  std::vector<Reminder> reminders_;  // that no cancel has named yet
  std::vector<Reminder> named_;      // by the cancel that is under way, or has to be repeated
  std::string channel_;              // of that cancel
  std::uint64_t bodies_ = 0;
  bool asking_ = false;
};

}  // namespace rq::sim::cluster
