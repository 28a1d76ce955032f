// What the clients of a cluster observed, judged by one ledger per Broker (ledger/ledger.h) and by the rules that span Brokers:
//
//  JC1 An acknowledged publish has been written to some Broker's volume.
//  JC2 At most one Broker delivers a publish, and none delivers one that was refused.
//  JC3 An acknowledged message is finished by at least one Channel, and by every Channel that is declared or that its Broker had
//     when it was sent. This also holds for a Broker that a scale-down removes. A dead letter's finish counts for its source.
//
// A producer behind the proxy cannot know which Broker took its publish. Every body therefore carries the number of its publish,
// and the publish enters the ledger of a Broker when that number is appended to the Broker's volume. No body is sent twice.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "ledger/ledger.h"
#include "sim/kit/nsq_wire.h"
#include "sim/kit/program_process.h"

namespace rq::sim::ops {

class ClusterLedger {
 public:
  using PublishId = std::uint32_t;
  struct Subscription {
    std::string broker, topic, channel;
    ledger::ConsumerRef ref = 0;
  };

  explicit ClusterLedger(ledger::Settings settings) : settings_(std::move(settings)) {}

  ledger::Ledger& of(const std::string& broker) { return broker_named(broker).ledger; }  // by Pod name

  // --- Brokers
  void on_start(const std::string& broker, ProgramProcess& process, Now now);
  void on_append(const std::string& broker, std::string_view file, std::size_t from);
  void on_freeze(const std::string& broker, Instant until);        // its frames may be late until then
  void write_off(const std::string& broker);                       // it never comes back, so it owes nothing
  void keep_channels_of(const std::vector<std::string>& brokers);  // Those that only other Brokers had are gone.

  // --- producers
  PublishId sent(const std::string& topic, std::uint32_t count, std::int64_t defer_ns, Now now);
  std::vector<std::string> bodies(PublishId id) const;
  void answered(PublishId id, ledger::Answer answer, Now now);

  // --- consumers. What has no function here goes to of(broker) directly.
  Subscription subscribed(const std::string& broker, const std::string& topic, const std::string& channel, std::int64_t lease_ns,
                          Now now);
  // Returns how long the message had been due, if this is its first delivery to the Channel.
  std::optional<std::int64_t> delivered(const Subscription& to, const Message& message, Now now);
  void finished(const Subscription& by, const Message& message, Now now);
  void closed(const Subscription& subscription, Now now);

  // --- management. JC3 exempts what was sent to the Topic before `until`; never() while a removal is under way.
  void exempt(const std::string& topic, Instant until) { topics_[topic].exempt_until = until; }

  // --- spec.topics, before any Broker starts. Only the Brokers' own ledgers judge a Topic that drops.
  void declare_channel(const std::string& topic, const std::string& channel, std::optional<std::uint16_t> max_deliveries = {});
  void declare_drop_oldest(const std::string& topic, std::uint64_t limit_bytes);

  // --- verdicts. Each names the first message that it finds; empty: none.
  std::string finding() const;                            // a rule that has been broken
  std::string stranded(const std::string& broker) const;  // what JC3 still asks of this Broker
  // What a Channel has not finished although it existed on some Broker when the message was sent.
  using Excused = std::function<bool(const std::string& broker, Instant sent)>;
  std::string missed(const Excused& excused = {}) const;
  // By Broker, what was due before `before` and has not been delivered to this Channel.
  std::map<std::string, std::string> overdue(const std::string& topic, const std::string& channel, Instant before);
  std::uint64_t owed(const std::set<std::string>& running) const;  // deliveries; it falls while consumers make progress
  void audit(const std::set<std::string>& running, Now now);       // nothing more will be delivered

  std::uint64_t acknowledged_by(const std::string& broker) { return broker_named(broker).acknowledged; }  // publishes
  bool has_had(const std::string& broker, const std::string& topic, Instant since);                       // with a Channel
  std::uint64_t messages() const { return messages_.size(); }
  std::uint64_t acknowledged() const { return acknowledged_; }
  std::uint64_t deliveries() const { return deliveries_; }

 private:
  using ChannelSet = std::uint32_t;                 // one bit for each Channel of a Topic
  using Creations = std::map<ChannelSet, Instant>;  // when each Channel was first subscribed to
  struct Broker {
    std::string name;
    ledger::Ledger ledger;
    const ProgramProcess* process = nullptr;
    std::set<ledger::ConsumerRef> open{};
    std::map<std::string, Creations> channels{};  // by Topic
    Instant frozen_until{};
    std::uint64_t acknowledged = 0;
    bool lost = false;
  };
  struct Topic {
    std::vector<std::string> channels;
    Creations created;  // on any Broker
    Instant exempt_until{};
    std::map<std::string, std::optional<std::uint16_t>> declared{};  // Channels, and their limits of deliveries
    std::uint64_t drop_bytes = 0;
  };
  struct Copy {
    Broker* broker;
    ledger::PublishRef ref;
  };
  struct Publish {
    std::string topic;
    std::uint32_t first = 0, count = 0;
    std::int64_t defer_ns = 0;
    Now sent{}, ended{};
    ledger::Answer answer = ledger::Answer::waiting;
    std::vector<Copy> copies{};  // a write that failed may leave one behind; the last is the one that was answered
    const Broker* deliverer = nullptr;
  };
  struct Progress {
    ChannelSet delivered = 0, finished = 0;
  };

  Broker& broker_named(const std::string& name);
  ChannelSet bit_of(const std::string& topic, const std::string& channel);
  ChannelSet source_bit(const Subscription& subscription, const Publish& publish);
  void written(Broker& broker, PublishId id);
  // Counts the messages that JC3 still waits for, on one Broker or on all. `anywhere` also asks for the Channels of other
  // Brokers.
  std::uint64_t unfinished(const Broker* only, bool anywhere, std::string* first, const Excused& excused = {}) const;
  void find(std::string what);

  const ledger::Settings settings_;
  std::map<std::string, Broker> brokers_;
  std::map<std::string, Topic> topics_;
  std::vector<Publish> publishes_;
  std::vector<Progress> messages_;
  std::uint64_t acknowledged_ = 0, deliveries_ = 0;
  std::string finding_;
};

}  // namespace rq::sim::ops
