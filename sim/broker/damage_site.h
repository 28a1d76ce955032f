// A copy of a data directory in a world of its own, with the tools that a person has for it.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include "sim/broker/damage_trials.h"
#include "sim/broker/harness.h"

namespace rq::sim {

class DamageSite {
 public:
  using Channel = std::pair<std::string, std::string>;  // with its Topic first
  using Drained = std::map<Channel, std::set<std::string>>;
  struct Report {
    std::string text;
    bool ok = false;
  };
  static constexpr std::string_view kFirstChannel = "first";
  static constexpr std::string_view kFreshBody = "published after the damage";

  DamageSite(const DataFiles& files, const DamageSetting& setting);

  Report verify();
  Report salvage();
  // Starts the Broker and scrubs. Returns why the Broker ended, or an empty string when it serves.
  std::string start();
  bool stop() { return broker_.stop(); }
  void kill() { broker_.kill(); }
  DataFiles files() { return data_files(broker_.disk()); }
  bool logged(std::string_view event, std::string_view text) const;

  // The Channels that /stats shows. A Topic without one counts as having kFirstChannel, which drain() creates.
  std::set<Channel> channels();
  // Resumes what is paused, publishes kFreshBody to each Topic, and finishes everything that these Channels deliver.
  Drained drain(const std::set<Channel>& channels);

 private:
  template <class Tool>
  Report run_offline();

  BrokerHarness broker_;
  int tools_ = 0;
};

}  // namespace rq::sim
