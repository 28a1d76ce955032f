// What each Channel of each Broker has at least, since nobody consumes: messages go only when somebody empties or deletes it.
//
//  MS1 An empty removes nothing that was published after it was recorded, however late or often a Broker is asked.
//  MS2 A Channel that nobody deletes stays.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "sim/console/site.h"

namespace rq::sim::desk {

class Stock {
 public:
  using Depths = std::map<manage::Target, std::uint64_t>;  // of Channels

  explicit Stock(Site& site) : site_(site) {}

  // --- operations that take messages
  void on_begun(const manage::Target& target, bool stays);  // false: the Channels go as well
  void on_ended(const manage::Target& target);
  // --- clients
  void on_published(const std::string& broker, const std::string& topic, Instant sent);  // and stored
  std::uint64_t published() const { return published_; }
  // --- what a Broker says it has, asked from begin_look() until now
  void begin_look(const std::string& broker);
  void end_look(const std::string& broker, const Depths& depths);

 private:
  struct Shelf {
    bool there = false, counted = false;
    Instant since{};          // messages sent from then on are in `least`
    std::uint64_t least = 0;  // that it has
    std::uint64_t turn = 0;   // another one behind each interruption
  };
  struct Look {
    Instant began;
    std::map<manage::Target, Shelf> shelves;
  };
  static bool covers(const manage::Target& wider, const manage::Target& channel) {
    return wider.topic == channel.topic && (!wider.is_channel() || wider == channel);
  }
  bool is_disturbed(const manage::Target& channel, Instant since) const;

  Site& site_;
  std::map<std::string, std::map<manage::Target, Shelf>> shelves_;  // by Broker
  std::set<manage::Target> taking_;                                 // the targets of operations under way
  std::map<manage::Target, Instant> taken_;                         // when the latest one ended
  std::map<std::string, Look> looks_;
  std::uint64_t published_ = 0, turns_ = 0;
};

}  // namespace rq::sim::desk
