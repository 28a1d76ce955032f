// Forces the rare paths that the core offers. Each site is on or off for a whole run and has a stream of its own.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "core/base/random.h"
#include "core/io/ports.h"
#include "sim/kit/drawn.h"

namespace rq::sim {

class SimChaos final : public io::Chaos {
 public:
  // `rate`: per 1024 visits of a site that is on.
  SimChaos(Random random, std::uint32_t rate) : random_(random), rate_(rate) {}
  bool fire(const char* site) override {
    if (forced_.contains(site)) {
      drawn_settings().insert(std::string("forced ") + site);
      return true;
    }
    if (rate_ == 0) return false;
    auto found = sites_.find(site);
    if (found == sites_.end()) found = sites_.emplace(site, Site(random_.split(site))).first;
    return found->second.on && found->second.draws.chance(rate_);
  }
  void force(std::string_view site) { forced_.emplace(site); }  // That one fires at every visit, also after calm().
  void calm() { rate_ = 0; }

 private:
  struct Site {
    explicit Site(Random random) : draws(random), on(draws.chance(512)) {}
    Random draws;
    bool on;
  };
  Random random_;
  std::uint32_t rate_;
  std::set<std::string, std::less<>> forced_;
  std::map<std::string, Site, std::less<>> sites_;
};

}  // namespace rq::sim
