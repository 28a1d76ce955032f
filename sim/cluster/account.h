// What the clients of a cluster know of each message: nobody of them knows which Broker took it.
//
//  A1 What was acknowledged reaches every Channel of its Topic. A Topic without Channels is fenced, and acknowledges nothing.
//  A2 A body is stored at most as often as it was sent without a certain refusal: whoever passes publishes on never sends one
//     twice.
//  A3 Nobody gets what was never sent.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "core/base/time.h"

namespace rq::sim::cluster {

class Account {
 public:
  void add_channel(const std::string& topic, const std::string& channel) { channels_[topic].insert(channel); }

  // Bodies are unique.
  void sent(const std::string& topic, const std::string& body);
  void refused(const std::string& body);  // the latest time that it was sent: it is certainly not stored by that
  void acknowledged(const std::string& body, Instant now);
  // Returns when it was acknowledged, if this is the first delivery of its only copy to the Channel. Otherwise, never.
  Instant delivered(const std::string& channel, const std::string& body, std::string_view message_id);

  std::uint64_t sends() const { return sends_; }
  std::uint64_t acknowledgements() const { return acknowledgements_; }
  std::uint64_t deliveries() const { return deliveries_; }
  std::string missing() const;                             // the first that A1 still waits for; empty: none
  const std::string& finding() const { return finding_; }  // the first breach of A2 or A3

 private:
  struct Message {
    std::string topic;
    std::uint32_t possible = 0;  // times that it may have been stored
    Instant acknowledged_at = Instant::never();
    std::set<std::string, std::less<>> ids;  // of its copies
    std::set<std::string> channels;          // that got it
  };
  void judge(const std::string& body, const Message& message);

  std::map<std::string, std::set<std::string>> channels_;  // by Topic
  std::map<std::string, Message> messages_;                // by body
  std::uint64_t sends_ = 0, acknowledgements_ = 0, deliveries_ = 0;
  std::string finding_;
};

}  // namespace rq::sim::cluster
