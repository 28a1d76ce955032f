// One part of a cluster falls sick and stays so. What does that cost the producers, who could use the other parts?
//
//  B1 (timing) From the 30th second on, each has nine tenths of its rate in the same seed without the sickness. A tunnel cannot
//     leave a slow Broker, and nobody can leave an overload of all.
//  B2 (timing) Each is blocked once at most, for 15 s. If all disks hang, it is back within 5 s of the end.
//  B3 (timing) A publish fails only if its Broker hangs for long, is cut off or dies.
//  B4 No proxy avoids a Broker that is as well as the others.
//  B5 Another queue's Broker at a remembered address gets no publish.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/cluster/clients.h"
#include "sim/cluster/members.h"

namespace rq::sim::cluster {

enum class Sickness : std::uint8_t {
  none,
  all_disks_slow,
  disk_hangs,
  disk_slow,
  way_there_cut,  // from the proxies to one Broker
  way_back_cut,
  discovery_silent,
  names_silent,
  address_taken,  // while discovery is silent
  all_disks_hang_briefly,
  all_disks_hang,
  disk_stutters,  // It hangs for 2.4 s of every 3 s.
};

class Bystanders {
 public:
  using Rates = std::vector<std::int64_t>;  // each producer's publishes in the time that B1 covers

  static Plan confine(const Plan& drawn);  // to a steady load without other faults

  Bystanders(Stage& stage, Members& members, const Clients& clients);
  // Lets the members and clients run, and ends with healthy disks. `control` is empty in the run that measures it.
  Rates run(const Rates& control);

 private:
  bool slows_one_broker() const { return sickness_ == Sickness::disk_slow || sickness_ == Sickness::disk_stutters; }
  bool hits_one_broker() const;
  std::int64_t hang_of_all_ns() const;  // 0: another sickness
  void fall_sick();
  void take_address();
  void recover();
  void pass(std::int64_t ns);
  void judge(const Clients::Serial& producer);

  Stage& stage_;
  Members& members_;
  const Clients& clients_;
  const Sickness sickness_;
  Members::Broker& patient_;
  std::optional<broker::Config> displaced_;  // the patient's, while the other queue's Broker runs in its place
};

}  // namespace rq::sim::cluster
