// All producers and consumers of a run, each a process of its own.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "sim/cluster/canceller.h"
#include "sim/cluster/consumer.h"
#include "sim/cluster/namer.h"
#include "sim/cluster/producer.h"
#include "sim/cluster/pull_record.h"

namespace rq::sim::cluster {

class Clients {
 public:
  explicit Clients(Stage& stage) : stage_(stage), disk_(stage.world.make_disk("clients")) {}

  void begin();       // as many as the plan says
  bool idle() const;  // no publish is under way
  void dismiss_intruders();
  void dismiss_workers();
  void dismiss_crowd();

  struct Serial {
    std::string name;
    Publisher* publisher;
    bool tunnelled = false;
  };
  const std::vector<Serial>& serial() const { return serial_; }  // the producers that publish one message at a time

 private:
  template <class Client, class... Args>
  Client* add(const std::string& name, Args... args);

  Stage& stage_;
  SimDisk& disk_;
  std::vector<const Workload*> publishers_;
  std::vector<Serial> serial_;
  std::unique_ptr<Canceller> canceller_;
  std::unique_ptr<Namer> namer_;
  PullRecord pulls_{stage_};
  std::vector<Process*> intruders_, workers_;
  Process* crowd_ = nullptr;
};

}  // namespace rq::sim::cluster
