// One Broker at any feature level.
#pragma once

#include "core/wire/topic_stats.h"
#include "sim/drills/disk_watch.h"
#include "sim/drills/scene.h"

namespace rq::sim::drills {

enum class Ending : std::uint8_t { stop, kill, power_loss };

class BrokerScene : public Scene {
 public:
  explicit BrokerScene(World& its_world);

  void vary_storage();  // draws the sizes of segments and caches
  void fix_latency(Number disk_call_us);
  Number fix_commit_us(Number disk_call_us);  // returns what a commit then takes
  void start();
  void gives_up(Text cause);
  void end(Ending how);
  Ending restart();  // after any ending
  void audit();      // When the clients have left, nothing stays charged. When the Topics are deleted, no file of theirs is left.

  void post(Text target, Text content = "") { must("broker", "POST", target, content); }
  void publish(Number count, Number bytes = 20, Text topic = "t");  // in one request
  void defer(Number ms);
  Client& consumer(Number rdy, Text identify = "", Text channel = "c", Text topic = "t");
  std::vector<Message> take(Client& client);  // all that arrives at once
  Number finish_all(Client& client);

  wire::TopicCounts topic();  // "t", and its first Channel
  wire::ChannelCounts channel();
  void shows(std::initializer_list<std::pair<Text, Number>> wanted) { metrics("broker", wanted); }
  Number shown(Text name) { return metric("broker", name); }
  void counts(std::uint64_t value, Number wanted, Text what) { equal(static_cast<Number>(value), wanted, what); }
  std::vector<std::string> files(Text suffix) const;
  Number bytes_in(Text suffix) const;
  void check_wal_levels();
  Number body_reads() { return static_cast<Number>(process.broker().engine().metrics().payload_reads); }
  bool has_journal() const { return config.storage.feature_level >= 3; }

  BrokerProcess& process;
  broker::Config& config;
  SimDisk& disk;
  DiskWatch io;

 private:
  void check_disk_calls();
  Client& producer();
  std::vector<wire::TopicCounts> topics(Text query);

  Client* producer_ = nullptr;
};

// Clients that send their next command as soon as they can.
class Load {
 public:
  explicit Load(BrokerScene& scene) : scene_(scene) {}
  void add_producer(const std::string& topic, Number window);
  void add_consumer(const std::string& topic, Text channel, Number rdy);
  void order(Number each);  // further publishes of each producer
  void step();
  Number run_until(Number acknowledgements, Number deliveries);  // further ones; returns the microseconds that they took

  Number body_bytes = 20;
  Number acknowledged = 0, delivered = 0;

 private:
  struct Producer {
    Client* client;
    std::string topic;
    Number free = 0, left = 0;
  };
  BrokerScene& scene_;
  std::vector<Producer> producers_;
  std::vector<Client*> consumers_;
};

}  // namespace rq::sim::drills
