// What Brokers say of themselves, turned around: who has a Topic, which Channels it has, who takes publishes. An answer costs
// what it contains, however many Brokers and Topics there are.
//
//  I1 Topics and Channels are listed while a Broker that delivers has them; they are remembered while any Broker has them, so
//     that a change of its readiness needs no new registry.
//  I2 Endpoints that report the same node id and advertised address count as one Broker, as when a Pod has just moved. Brokers
//     that share only the node id are all listed, because each holds messages.
//  I3 Replicas that know the same have the same revision() and give the same answers, in whatever order they learned it.
//  I4 A stalled Broker is offered to proxies only while every publisher is stalled. It stays in every other answer.
//  I5 The durable Channels of a Broker that has gone are remembered until it returns, or the cluster is complete without it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/discovery/owner_settings.h"
#include "core/wire/producers.h"
#include "core/wire/registry.h"

namespace rq::discovery {

using Endpoints = std::set<std::string, std::less<>>;  // "host:port" of a Broker's HTTP port

class Catalog {
 public:
  // Brokers that advertise a Pod name in `service_domain` are listed for proxies with their IP address as well.
  // Kodo Gateways count their Brokers, so under that profile their lists do not heed stalls.
  explicit Catalog(std::string service_domain = {}, bool heeds_stalls = true);
  ~Catalog();
  Catalog(const Catalog&) = delete;

  // --- what was seen
  // True: all about this Broker is known. False: its registry is wanted.
  bool observe(std::string_view endpoint, const wire::RegistryHead& head, Instant now);
  // Of another data format: ignored, and false.
  bool observe(std::string_view endpoint, const wire::Registry& registry, Instant now);
  void keep(std::string_view endpoint, Instant now);         // if it is known: it answers, and says more a moment later
  void note_poll(std::string_view endpoint, Instant began);  // what is known of it is no older than that
  void note_failure(std::string_view endpoint);              // it is silent until it is seen again
  void retain(const Endpoints& endpoints);                   // the others are gone
  void expire(Instant oldest);                               // those last seen before are gone
  void expire_silent(Instant oldest);                        // the same, of the silent ones alone
  Instant silent_since() const { return silent_since_; }     // no silent Broker was last seen earlier

  // --- answers
  enum class Who : std::uint8_t { all, publishers, offered, consumers, stalled };
  std::size_t count(Who who) const;
  std::vector<std::uint64_t> node_ids(Who who) const;                  // ascending
  std::uint64_t revision() const;                                      // of what producers need; never 0
  void put_producers(std::string& json, Who who) const;                // an array
  void put_owners(std::string& json, std::string_view topic) const;    // that deliver it, as an array
  void put_channels(std::string& json, std::string_view topic) const;  // names, as an array

  std::vector<const wire::Producer*> owners(std::string_view topic) const;  // those of put_owners()
  std::vector<const wire::Producer*> producers(Who who) const;

  const wire::Producer& producer_at(std::string_view endpoint) const;  // which is known
  const wire::RegistryHead& head_at(std::string_view endpoint) const;
  bool has_durable_topic(std::string_view endpoint) const;
  // For each node id that Brokers with different advertised addresses share, the endpoints of those Brokers.
  std::map<std::uint64_t, std::vector<std::string>> duplicate_node_ids() const;

  // For long lists, which are made over several turns while this changes. Each gives the next element behind `after` (empty: the
  // first), writes it behind a comma when there was one before, and moves `after`; false: there is none.
  bool put_next_topics(std::string& json, std::string& after, std::size_t names_max) const;
  struct NodeCursor {
    wire::Producer producer;
    bool begun = false;
  };
  bool put_next_node(std::string& json, NodeCursor& after) const;  // a publisher with its Topics

  // f(name, channels, settings) for every Topic that any Broker has, by name. `channels` maps names to rows with `pauses`.
  template <class F>
  void for_each_topic(F&& f) const {
    for (const auto& [name, topic] : topics_) f(name, topic.channels, topic.settings);
  }
  std::vector<wire::Share> shares(std::string_view topic) const;  // as in wire::RegistryTopic
  using ChannelsByTopic = std::map<std::string, std::set<std::string>, std::less<>>;
  ChannelsByTopic absent_channels() const;  // I5
  void forget_absent();
  std::uint64_t changes() const { return changes_; }  // rises whenever those three may give something else
  Instant oldest_poll() const;                        // never() without a Broker
  bool knows(std::string_view endpoint) const { return brokers_.contains(endpoint); }
  std::size_t endpoints() const { return brokers_.size(); }
  std::size_t topics() const { return topics_.size(); }  // known
  void check_invariants() const;

 private:
  struct Broker;
  struct Presence {
    std::uint32_t known = 0, live = 0;  // Brokers that have it; those of them that deliver
    ChannelPauses pauses;
  };
  using Channels = std::map<std::string, Presence, std::less<>>;
  struct Topic {
    std::vector<const Broker*> owners;  // that know it, in the order of by_node_
    std::uint32_t live = 0;
    Channels channels;
    OwnerSettings settings;
  };
  using Topics = std::map<std::string, Topic, std::less<>>;

  static bool before(const Broker* a, const Broker* b);
  Broker* find(std::string_view endpoint) const;
  Broker& add(std::string_view endpoint, wire::Producer producer);
  void remove(Broker& broker);
  void remember(const Broker& broker);
  void set_head(Broker& broker, const wire::RegistryHead& head);
  void set_delivering(Broker& broker, bool delivering);
  void set_topics(Broker& broker, const wire::Registry& registry);
  void enter(Broker& broker, Topics::value_type& topic);
  void leave(Broker& broker, Topics::value_type& topic);
  template <class Do>
  void each(Who who, Do&& act) const;
  template <class Do>
  void each_owner(std::string_view topic, Do&& act) const;

  std::map<std::string, std::unique_ptr<Broker>, std::less<>> brokers_;  // by endpoint
  std::vector<Broker*> by_node_;                                         // by producer, then endpoint
  Topics topics_;
  std::map<std::uint64_t, ChannelsByTopic> absent_;  // by node id
  std::string service_domain_;
  const bool heeds_stalls_;
  std::uint64_t changes_ = 0;
  Instant silent_since_ = Instant::never();
  mutable std::uint64_t revision_ = 0;  // 0: to be worked out again
};

}  // namespace rq::discovery
