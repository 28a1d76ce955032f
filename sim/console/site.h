// One queue whose Topics and Channels people change: an API server, Brokers behind Pods, discovery's health and the Console, each
// a process of one world. They die, stand still and come back here.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/manage/resource.h"
#include "io/sim/recorder.h"
#include "io/sim/world.h"
#include "sim/broker/broker_process.h"
#include "sim/console/plan.h"
#include "sim/kit/program_process.h"
#include "sim/kit/web_server.h"
#include "sim/kube/api_server.h"

namespace rq::sim::desk {

inline constexpr std::string_view kQueue = "rustqueue";

class Site {
 public:
  Site(World& world, const Plan& plan);
  Site(const Site&) = delete;

  void boot();
  // --- accidents; all of them come back by themselves
  void kill_console();
  void hurt_broker(Random& draws, bool power);
  void slow_broker(Random& draws);
  void kill_api();
  void trouble_discovery();
  void heal();  // everybody runs, and nothing goes wrong any more

  struct Broker {
    std::string name;  // of its Pod and its process
    SimDisk& disk;
    std::unique_ptr<BrokerProcess> process;
  };
  const std::vector<Broker>& brokers() const { return brokers_; }
  bool has_done(std::string_view broker, const std::string& operation) const;  // its result is on the disk
  std::vector<manage::Resource> resources();                                   // as they stand in objects
  const manage::Resource* find(const manage::Target& target);                  // until the next call; null: there is none

  World& world() { return world_; }
  const Plan& plan() const { return plan_; }
  ApiServer& api() { return api_; }
  WallTime wall() const { return {WorldOptions{}.wall_start_ns + world_.now().ns}; }
  Instant console_since() const { return console_since_; }  // when it last started

  bool calm = false;    // everything has healed: nobody changes anything any more
  bool quiet = false;   // nor publishes
  std::string failure;  // the first finding
  void fail(std::string what) {
    world_.recorder().mark_failure();
    if (failure.empty()) failure = std::move(what);
  }

 private:
  void write_objects();
  void start_later(Broker& broker);
  void put(std::string_view kind, const std::string& name, boost::json::object members);

  World& world_;
  const Plan& plan_;
  SimDisk& disk_;  // of all but the Brokers
  Random draws_;
  ApiServer api_;
  WebServer discovery_;
  bool discovery_well_ = true;
  std::vector<Broker> brokers_;
  std::unique_ptr<ProgramProcess> console_;
  Instant console_since_{};
  std::optional<manage::Resource> found_;
};

// Of a change that the API server made; nothing: the object is not there, or none of ours.
std::optional<manage::Resource> resource_of(const Object& object);

}  // namespace rq::sim::desk
