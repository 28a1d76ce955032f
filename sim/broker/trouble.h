// The faults of a plan: what disks and networks do by themselves, and what happens again and again while the safety phase lasts.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "sim/broker/actor.h"
#include "sim/broker/broker_life.h"
#include "sim/broker/cast.h"
#include "sim/broker/policies.h"
#include "sim/broker/watch.h"
#include "sim/kit/chaos.h"

namespace rq::sim {

class Trouble {
 public:
  Trouble(Stage& stage, SimDisk& disk, SimChaos& chaos)
      : stage_(stage),
        disk_(disk),
        chaos_(chaos),
        draws_(stage.world.random("faults")),
        neighbour_draws_(draws_.split("neighbour")) {}
  Trouble(const Trouble&) = delete;

  void set_rates();
  void crashes(BrokerLife& life);  // kills, power losses, stops
  void raise_level(BrokerLife& life);
  void retunes(BrokerLife& life);
  void ambushes(BrokerLife& life);  // crashes at the moments that clients name
  void clocks(BrokerLife& life);
  void policies(Policies& policies);
  void pressure(Watch& watch);     // the volume looks full, or is
  void tokens();                   // of the control plane: its file changes
  void storage(BrokerLife& life);  // sealed data rots, and the Broker dies between two steps
  void network(Cast& cast);
  void put_token(std::string token);
  // Runs `action` again and again with a mean pause, while the safety phase lasts; 0: never.
  void every(const char* name, std::int64_t mean_ms, std::function<void(Random&)> action);
  void heal(BrokerLife& life);  // none of it any more
  // Somebody else on the Broker's volume takes whatever is free, again and again, until he leaves.
  void neighbour_comes();
  void neighbour_leaves();

 private:
  void again(Random* stream, std::int64_t mean_ms, std::function<void(Random&)> action);
  void lie_in_wait(BrokerLife& life, Random& draws, std::uint64_t appends, int looks);
  void change_token(Random& draws);
  void fill_up(std::uint64_t neighbour);

  Stage& stage_;
  SimDisk& disk_;
  SimChaos& chaos_;
  const Random draws_;
  Random neighbour_draws_;
  std::vector<std::unique_ptr<Random>> streams_;
  std::uint64_t tokens_ = 0;
  std::uint64_t neighbours_ = 0;  // the last one that came
  bool crowded_ = false;
};

}  // namespace rq::sim
