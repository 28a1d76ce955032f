// Checks that an operation which has ended took effect on every owner, by what the Brokers report afterwards:
//
//  ME1 After an empty, no Channel holds a message that was acknowledged before the person ordered it.
//  ME2 After a delete, no Broker has the name while it is tombstoned.
//  ME3 After a configure, every Broker that had the Topic has the new policy. After the create of a TTL Topic, every Broker has
//  it.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "sim/console/site.h"

namespace rq::sim::desk {

class Effects {
 public:
  struct Has {
    bool paused = false;
    DeliveryPolicy policy{};  // of a Topic
    std::uint64_t depth = 0;  // of a Channel
  };
  using Holdings = std::map<manage::Target, Has>;

  explicit Effects(Site& site) : site_(site) {}

  // --- clients
  void on_publishing(const std::string& broker, const std::string& topic) { ++unanswered_[{broker, topic}]; }
  void on_answered(const std::string& broker, const std::string& topic);
  // --- operations
  void on_ordered(const std::string& operation, const std::string& topic);  // before the Console hears of it
  void on_begun(const manage::Resource& resource);
  void on_ended(const manage::Resource& resource, bool completed);  // `resource` still has its operation
  // --- what a Broker reported to a request that was sent at `began`
  void on_look(const std::string& broker, Instant began, const Holdings& holdings);

 private:
  using Place = std::pair<std::string, std::string>;  // Broker and Topic
  struct Order {
    std::map<std::string, std::set<manage::Target>> had;  // by Broker: what it had for certain
    std::map<std::string, std::uint64_t> answered;        // by Broker: publishes that were over
  };
  struct Ended {
    manage::Resource resource;
    Order order;
    Instant at;
  };
  std::string violation(const Ended& ended, const std::string& broker, const Holdings& holdings);

  Site& site_;
  std::map<Place, std::uint64_t> unanswered_, answered_;  // publishes
  std::map<std::string, std::pair<Instant, Holdings>> looks_;
  std::map<std::string, Order> orders_;  // by operation
  std::map<std::string, Ended> ended_;   // by Topic: the latest operation, until another one begins
  std::set<manage::Target> deleting_;
  std::map<std::string, Instant> deleted_at_;  // by Topic: when it or one of its Channels was last deleted
};

}  // namespace rq::sim::desk
