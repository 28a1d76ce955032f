// A client that knows nothing of management: it publishes to any Broker, and now and then makes, pauses or unpauses something
// there.
#pragma once

#include <string>

#include "sim/console/effects.h"
#include "sim/console/names.h"
#include "sim/console/stock.h"
#include "sim/kit/caller.h"

namespace rq::sim::desk {

class Client {
 public:
  Client(Site& site, const Plan& plan, Names& names, Stock& stock, Effects& effects, SimDisk& disk, std::string name);
  void begin();  // it acts from now on, with pauses
  // For a client that has not begun. An operation has just been recorded, and a Broker that is not among its owners becomes one.
  void rush(const manage::Resource& resource);

 private:
  void rest();
  void act();
  std::string draw_broker(const manage::Target& topic, std::uint64_t number);
  void ask(const std::string& broker, const manage::Target& target, const std::string& path, bool publishes);

  Site& site_;
  const Plan& plan_;
  Names& names_;
  Stock& stock_;
  Effects& effects_;
  Random draws_;
  Caller caller_;
  bool begun_ = false, busy_ = false;
};

}  // namespace rq::sim::desk
