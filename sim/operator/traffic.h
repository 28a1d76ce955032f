// The producers and consumers of a seed, each in a process of its own. Producers publish about once a second, which measures
// availability, and in bursts around each fault, which is when messages get lost.
#pragma once

#include <string>
#include <vector>

#include "sim/operator/consumer.h"
#include "sim/operator/producer.h"

namespace rq::sim::ops {

template <class Shard>
struct Actor {
  Process& process;
  // The process gets a turn in which it acts on the call.
  Shard* operator->() const {
    process.poke();
    return &get();
  }
  Shard& get() const { return *static_cast<Shard*>(process.shard()); }
};

class Traffic {
 public:
  explicit Traffic(Site& site);

  void begin();
  void stir();  // a fault is about to happen
  void heal();  // every Channel has its consumers from now on
  void stop_producers();
  void disconnect_producers();
  void leave();  // all clients disconnect
  bool idle() const;
  bool steady() const;  // Some producer publishes all the time.

  Actor<Producer> add_producer(Producer::Role role);
  Actor<Consumer> add_consumer(Consumer::Role role);
  std::vector<std::string> producer_addresses() const;
  const std::vector<std::string>& topics() const { return topics_; }
  const std::vector<std::string>& channels() const { return channels_; }  // of each Topic

 private:
  template <class Shard>
  Actor<Shard> start(const std::string& name, typename Shard::Role role);
  void add_consumers(const std::string& topic);
  void disturb_consumer(Random& draws, bool hang);

  Site& site_;
  SimDisk& disk_;
  Random draws_;
  std::vector<std::string> topics_, channels_;
  std::vector<Actor<Producer>> producers_;
  std::vector<Actor<Consumer>> consumers_;
  std::int64_t published_in_bursts_ = 0;  // by each producer
};

}  // namespace rq::sim::ops
