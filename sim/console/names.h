// Holds every Broker to which names can be used, by what clients hear:
//
//  MN1 From the time at which an owner has deleted it until its deadline nobody uses the name, unless management made it again.
//  MN2 What management made can be used everywhere, until it is deleted.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sim/console/site.h"
#include "sim/kit/caller.h"

namespace rq::sim::desk {

class Names {
 public:
  Names(Site& site, SimDisk& disk);

  void on_gone(const manage::Target& target, std::int64_t until_ms);  // an owner has deleted it: every Broker is tried at once
  void on_making(const manage::Target& target) { fenced_.erase(target); }
  void on_made(const manage::Target& target) { made_[target] = site_.world().now(); }
  void on_deleting(const manage::Target& target);

  // A client asked that Broker to use the name, from `sent` until now.
  void judge(const std::string& broker, const manage::Target& target, Instant sent, const HttpReply& reply);

 private:
  struct Fence {
    Instant since;
    std::int64_t until_ms;
  };
  struct Trial {
    std::string broker;
    std::unique_ptr<Caller> caller;
    bool busy = false;
  };
  void judge_fence(const std::string& broker, const manage::Target& used, const manage::Target& fenced, Instant sent);

  Site& site_;
  std::vector<Trial> trials_;
  std::map<manage::Target, Fence> fenced_;
  std::map<manage::Target, Instant> made_;
};

}  // namespace rq::sim::desk
