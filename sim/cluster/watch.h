// Looks into discoveries and proxies while the cluster runs, and holds them to what the world knows:
//
//  W1 A discovery names every Broker that delivers and has the Topic, once both have been undisturbed for kBoundNs.
//     Neither an outage of the API server nor a rotation of the registry token counts as a disturbance.
//  W2 It names none that has been gone for as long, and no address that one left by then.
//  W3 It says that it is not ready, instead of an empty list, when no Broker has been there for kSilenceNs.
//  W4 A proxy moves no connection without a reason: its age, that the Broker leaves, or a fault of a Broker or a way.
//  W5 It has no connection to a Broker that has been leaving for kBoundNs, if the discoveries could say so and another Broker
//     has been ready for as long.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "sim/cluster/members.h"

namespace rq::sim::cluster {

class Watch {
 public:
  // Two cycles, a slow request in each, and the time for which an old answer counts; with Kubernetes also the lag of its slices.
  static constexpr std::int64_t kBoundNs = 11 * kSecond, kSlicesNs = 5 * kSecond;
  static constexpr std::int64_t kSilenceNs = 7 * kSecond;  // for W3: the time for which an answer counts, and what was on its way

  Watch(Stage& stage, Members& members) : stage_(stage), members_(members), rotations_(members.proxies().size()) {}
  void begin();  // looks every half second from now on

 private:
  void look();
  void look_at(const discovery::Discovery& discovery, std::size_t number);
  void look_at(const proxy::Proxy& proxy, std::size_t number);
  Instant settled() const;
  bool undisturbed(Instant since) const { return since < settled(); }
  bool is_told_everything(std::size_t proxy) const;
  void note_served_topics();  // A Broker on a slow disk serves only long after its process has started.
  bool has_served(const Members::Broker& broker, const std::string& topic) const;  // for kBoundNs

  Stage& stage_;
  Members& members_;
  std::vector<std::uint64_t> rotations_;
  std::map<std::pair<std::string, std::string>, Instant> topics_;  // since when it was seen on that Broker
};

}  // namespace rq::sim::cluster
