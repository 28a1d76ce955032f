#include "sim/cluster/shell.h"

#include <boost/json/parse.hpp>
#include <memory>

namespace rq::sim::cluster {

Shell::Shell(Stage& stage, Members& members, std::string_view name)
    : stage_(stage),
      members_(members),
      process_(stage.world, name, stage.world.make_disk(name),
               [this](io::Host& host, io::Turn&) { return std::make_unique<ctl::Ctl>(host, kube::Config{}, command_); }) {
  process_.after_turn = [this](Now) { output_ += static_cast<ctl::Ctl&>(process_.program()).terminal().take_output(); };
}

kube::Json Shell::run(ctl::Action action, const std::string& topic, const std::string& channel) {
  constexpr std::int64_t kLimitNs = 180 * kSecond;
  command_ = {.action = action, .argument = topic, .format = ctl::Format::json, .channel = channel, .yes = true};
  if (stage_.plan.auth == 1) command_.tokens.admin = stage_.credentials.token;
  for (const Members::Broker& broker : members_.brokers()) command_.brokers.push_back(broker.name + ":4151");
  for (const Members::Program& proxy : members_.proxies()) command_.proxies.push_back(proxy.name + ":4151");
  output_.clear();
  process_.boot();
  for (const Instant end = stage_.world.now() + kLimitNs; !process_.ended && stage_.failure.empty();
       stage_.world.run_for(kSecond))
    if (stage_.world.now() >= end) stage_.fail("CR3: rustqueuectl does not end");
  process_.kill();
  stage_.world.note("rustqueuectl: " + output_);
  boost::system::error_code error;
  return boost::json::parse(output_, error);
}

}  // namespace rq::sim::cluster
