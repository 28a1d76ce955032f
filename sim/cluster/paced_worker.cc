#include "sim/cluster/paced_worker.h"

#include <memory>

namespace rq::sim::cluster {

PacedWorker::PacedWorker(Stage& stage, Members& members, const std::string& topic, const std::string& channel, Random& draws)
    : endpoint_(stage.world, stage.world.make_disk("paced-endpoint"), "paced-endpoint", "0.0.0.0:80"),
      process_(stage.world, "paced-worker", stage.world.make_disk("paced-worker"),
               [this](io::Host& host, io::Turn&) { return std::make_unique<ctl::Ctl>(host, kube::Config{}, command_); }) {
  endpoint_.answer = [](const std::string&) { return WebServer::status(200); };
  endpoint_.start();
  // The first rate leaves more than a grace period between two jobs.
  constexpr ctl::Rate kRates[] = {{20, 3'600 * kSecond}, {6, 60 * kSecond}};
  command_ = {.action = ctl::Action::consume, .argument = topic, .channel = channel};
  command_.rate = kRates[draws.below(std::size(kRates))];
  command_.timeout_ns = 60 * kSecond;
  command_.post = ctl::Endpoint{.url = *http::parse_url("http://" + endpoint_.process().ip() + "/job")};
  for (const Members::Broker& broker : members.brokers()) command_.brokers.push_back(broker.name + ":4151");
  process_.after_turn = [this, &stage](Now) {
    ctl::Terminal& terminal = static_cast<ctl::Ctl&>(process_.program()).terminal();
    for (const ctl::Terminal::Event& event : terminal.take_events()) stage.world.note("paced worker: " + event.sentence);
    terminal.take_output();
  };
  process_.boot();
}

PacedWorker::~PacedWorker() {
  process_.kill();
  endpoint_.process().kill();
}

}  // namespace rq::sim::cluster
