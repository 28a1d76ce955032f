// Gives a cluster's first Topics a home each. The first may move, and then back, which leaves the proxies with a wrong guess and,
// for a while, the Brokers with different files. A5 of account.h says who may store their messages.
//
//  H1 A Broker that has never been a Topic's home doesn't have that Topic.
//  H2 If the first Channel has limits, no Broker's statistics show more of its jobs in flight than max_running. The limits are
//     above the producers' rate, so the rule of availability still holds.
//  H3 One Broker at a time may deliver that Channel, until a move has taken minutes or met a Broker that hears no discovery.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "sim/cluster/members.h"
#include "sim/kit/caller.h"

namespace rq::sim::cluster {

class Homes {
 public:
  Homes(Stage& stage, Members& members);  // before the Brokers start
  Homes(const Homes&) = delete;

 private:
  void write_file(std::uint64_t broker);
  void move();
  void move_to(std::uint64_t home);
  void await_reload(std::uint64_t broker, Instant edited_at);
  bool may_hear_old_news() const;
  void end_move();
  void look();
  void count_deliverers();
  void read_statistics();

  Stage& stage_;
  Members& members_;
  Random draws_;
  std::vector<std::uint64_t> homes_;  // the number of a Broker, by that of the Topic
  std::uint64_t first_home_ = 0;      // of the Topic that moves
  std::uint64_t former_home_ = 0;     // before its latest move
  std::uint64_t max_running_ = 0;     // 0: no limits
  Instant moved_at_{};
  Instant exclusive_until_{};  // H3
  std::optional<Caller> reader_;
  std::set<std::uint64_t> outdated_;  // Brokers that may not have read the new file
};

}  // namespace rq::sim::cluster
