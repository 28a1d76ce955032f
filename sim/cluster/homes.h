// Gives a cluster's first Topics a home each. The first may move once, which leaves the proxies with a wrong guess and, for a
// while, the Brokers with different files. A5 of account.h says who may store their messages.
//
//  H1 A Broker that has never been a Topic's home doesn't have that Topic.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "sim/cluster/members.h"

namespace rq::sim::cluster {

class Homes {
 public:
  Homes(Stage& stage, Members& members);  // before the Brokers start
  Homes(const Homes&) = delete;

 private:
  void write_file(std::uint64_t broker);
  void move();
  void await_reload(std::uint64_t broker, Instant edited_at);
  void look();

  Stage& stage_;
  Members& members_;
  Random draws_;
  std::vector<std::uint64_t> homes_;  // the number of a Broker, by that of the Topic
  std::uint64_t first_home_ = 0;      // of the Topic that moves
  std::set<std::uint64_t> outdated_;  // Brokers that may not have read the new file
};

}  // namespace rq::sim::cluster
