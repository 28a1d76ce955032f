// What the clients of a cluster know of each message: nobody of them knows which Broker took it.
//
//  A1 What was acknowledged reaches every Channel of its Topic. A Topic without Channels is fenced, and acknowledges nothing.
//  A2 A body is stored at most as often as it was sent without a certain refusal: whoever passes publishes on never sends one
//     twice.
//  A3 Nobody gets what was never sent.
//  A4 A Channel in which a message was cancelled before its time never gets it, and every other Channel does. A cancel for all
//     also holds in the Channels that its Broker gets later. No cancel calls an acknowledged message unknown that is still owed.
//  A5 Only a Topic's home stores its messages, whatever the proxies believe.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "sim/cluster/load.h"

namespace rq::sim::cluster {

class Account {
 public:
  explicit Account(Load& load) : load_(load) {}

  void add_channel(const std::string& topic, const std::string& channel) { channels_[topic].insert(channel); }
  // While a Topic moves it has two homes. Brokers are counted from 0.
  void add_home(const std::string& topic, std::uint64_t broker);
  void remove_home(const std::string& topic, std::uint64_t broker) { homes_[topic].erase(broker); }

  // Bodies are unique.
  void sent(const std::string& topic, const std::string& body, bool delayed = false);
  void refused(const std::string& body);  // the latest time that it was sent: it is certainly not stored by that
  void acknowledged(const std::string& body, Instant now);
  // Returns when it was acknowledged, if this is the first delivery of its only copy to the Channel, and had no delay.
  Instant delivered(const std::string& channel, const std::string& body, std::string_view message_id);

  // The answer to a cancel that came before the message was due. Without `channel`, it concerned all.
  void cancelled(const std::string& body, const std::string& channel, const std::set<std::string>& taken_from, bool known);
  void may_be_cancelled(const std::string& body, const std::string& channel);

  const std::set<std::string>& channels_of(const std::string& topic) const { return channels_.at(topic); }
  const std::string& topic_of(const std::string& body) const { return messages_.at(body).topic; }
  bool is_delayed(const std::string& body) const { return messages_.contains(body) && messages_.at(body).delayed; }
  std::uint64_t cancels() const { return cancels_; }
  std::uint64_t sends() const { return sends_; }
  std::uint64_t acknowledgements() const { return acknowledgements_; }
  std::uint64_t deliveries() const { return deliveries_; }
  std::string missing() const;                             // the first that A1 still waits for; empty: none
  const std::string& finding() const { return finding_; }  // the first breach of A2 to A5

 private:
  struct Message {
    std::string topic;
    bool delayed = false;
    std::uint32_t possible = 0;  // times that it may have been stored
    Instant acknowledged_at = Instant::never();
    std::set<std::string, std::less<>> ids;    // of its copies
    std::set<std::string> channels;            // that got it
    std::set<std::string> cancelled, excused;  // Channels that must not get it, and that need not; "" stands for all
    std::set<std::uint64_t> homes;             // of its Topic, from when it was sent until it was acknowledged
    bool is_owed_to(const std::string& channel) const {
      return !channels.contains(channel) && !excused.contains(channel) && !excused.contains("");
    }
  };
  void judge(const std::string& body, const Message& message);

  Load& load_;
  std::map<std::string, std::set<std::string>> channels_;  // by Topic
  std::map<std::string, std::set<std::uint64_t>> homes_;   // likewise
  std::map<std::string, Message> messages_;                // by body
  std::uint64_t sends_ = 0, acknowledgements_ = 0, deliveries_ = 0, cancels_ = 0;
  std::string finding_;
};

}  // namespace rq::sim::cluster
