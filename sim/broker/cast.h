// The clients of a run: each a process of its own, and what they have yet to do.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "sim/broker/actor.h"
#include "sim/broker/administrator.h"
#include "sim/broker/canceller.h"
#include "sim/broker/consumer.h"
#include "sim/broker/namer.h"
#include "sim/broker/producer.h"
#include "sim/broker/puller.h"

namespace rq::sim {

class Cast {
 public:
  Cast(Stage& stage, SimDisk& disk) : stage_(stage), disk_(disk) {}
  Cast(const Cast&) = delete;

  void populate();
  // That many consumers more, the plan's pullers, and one of its dead letters if there can be some.
  void subscribe(const std::string& topic, const std::string& channel, std::int64_t count);
  void poke_all();
  void settle_fins();  // Runs until the FINs of all open connections are final.
  // The network between one of them and the Broker is cut for a while, one way or both.
  void partition(Random& draws);
  void cut_off();          // all of them, until the world heals
  bool published() const;  // no producer waits for an answer
  bool drained();          // everything acknowledged is finished, and /stats shows nothing left
  Names& names() { return names_; }
  Administrator& administrator() { return *administrator_; }

 private:
  template <class A, class... Args>
  A* add(const std::string& name, Args... args) {
    Process& process = stage_.world.make_process(name, disk_, [this, args...](io::Host& host, io::Turn&) {
      return std::unique_ptr<io::Shard, void (*)(io::Shard*)>(new A(stage_, host, args...),
                                                              [](io::Shard* shard) { delete static_cast<A*>(shard); });
    });
    process.start();
    process.poke();
    actors_.push_back(&process);
    return static_cast<A*>(process.shard());
  }

  Stage& stage_;
  SimDisk& disk_;
  Administrator* administrator_ = nullptr;
  std::vector<Canceller*> cancellers_;
  Names names_{stage_};
  std::vector<Namer*> namers_;
  std::vector<Producer*> producers_;
  std::vector<Consumer*> consumers_;
  std::vector<Puller*> pullers_;
  std::vector<Process*> actors_;
};

}  // namespace rq::sim
