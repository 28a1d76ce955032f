// What the producers have on its way, by their own record. Only this can explain that a small budget refuses a publish.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "io/sim/world.h"

namespace rq::sim::cluster {

class Load {
 public:
  struct Sum {
    std::int64_t messages = 0, bytes = 0;
  };

  explicit Load(const World& world) : world_(world) {}

  void sent(const std::string& body) {
    if (const auto at = open_.find(body); at != open_.end() && sends_[at->second].at == world_.now()) return;
    open_[body] = sends_.size();
    sends_.push_back({world_.now(), Instant::never(), std::ssize(body)});
  }
  void answered(const std::string& body) {
    if (const auto open = open_.extract(body)) sends_[open.mapped()].answered_at = world_.now();
  }

  // All that was on its way at some time since `from`. A publish without a definite response counts for `linger_ns`.
  Sum since(Instant from, std::int64_t linger_ns) const {
    Sum sum;
    for (auto send = sends_.rbegin(); send != sends_.rend() && send->at + linger_ns >= from; ++send) {
      if (send->answered_at < from) continue;
      ++sum.messages;
      sum.bytes += send->bytes;
    }
    return sum;
  }

 private:
  struct Send {
    Instant at, answered_at;
    std::int64_t bytes;
  };
  const World& world_;
  std::vector<Send> sends_;
  std::map<std::string, std::size_t> open_;  // by body
};

}  // namespace rq::sim::cluster
