// Asks each Broker about once a second what it has: for Stock and Effects, and in the end to hold objects and Brokers against
// each other.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sim/console/effects.h"
#include "sim/console/stock.h"
#include "sim/kit/caller.h"

namespace rq::sim::desk {

class Auditor {
 public:
  Auditor(Site& site, Stock& stock, Effects& effects, SimDisk& disk);
  void begin();

  // Between what stands in objects and what all Brokers said since then, in owners, pause and policy; empty: none.
  std::string difference(Instant since);

 private:
  using Has = Effects::Has;
  struct Look {
    std::string broker;
    std::unique_ptr<Caller> caller;
    Instant began{}, answered_from{};  // the latest one; the latest one that was answered
    std::map<manage::Target, Has> all{};
  };
  struct Merged {
    std::vector<std::string> owners;
    Has has{};
    bool policies_differ = false;
  };
  void look(Look& at);
  void take(Look& at, const HttpReply& reply);
  std::string compare(const manage::Target& target, const Merged& is);

  Site& site_;
  Stock& stock_;
  Effects& effects_;
  std::vector<Look> looks_;
};

}  // namespace rq::sim::desk
