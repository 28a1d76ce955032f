// The liveness oracle: a due message and a ready consumer meet within a bound. It is told only what clients sent and received,
// and knows nothing of the Broker's code or state.
//
// It finds a fault when a consumer has had room and has received nothing for the whole bound, while a message of its Channel
// has been due for as long. It also finds starvation: one message stays the longest due while its Channel makes enough deliveries
// to serve all its messages twice. Where clients cannot know something, the Broker gets the benefit of the doubt:
//
//  I1 A message counts as due from the latest moment at which it can have become so.
//  I2 A consumer that does not read may hold as many due messages as its RDY, until a bound after it has left.
//  I3 A message is not expected once its attempts may be used up. Each connection that may have lost it unread adds one.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/time.h"

namespace rq::sim::liveness {

class Oracle {
 public:
  using Serial = std::uint64_t;  // of a message; it stands in the body
  using ConsumerId = std::size_t;
  struct Delivery {
    ConsumerId consumer = 0;
    Serial serial = 0;
    std::uint32_t attempts = 0;
  };

  // The Broker moves a message to the dead letters instead of making attempt number `max_attempts`.
  Oracle(std::int64_t bound_ns, std::uint32_t max_attempts) : bound_ns_(bound_ns), max_attempts_(max_attempts) {}

  // --- consumers. Every Channel has had one before the first publish to its Topic.
  ConsumerId subscribed(const std::string& topic, const std::string& channel, std::uint64_t rdy, bool reads, Instant now);
  void left(ConsumerId consumer, Instant now);  // after returned() for everything that it held
  void received(const Delivery& delivery, Instant now);
  void finished(const Delivery& delivery, Instant now);
  void returned(const Delivery& delivery, Instant due, Instant now);  // by REQ, a timeout or a disconnect

  // --- producers
  void sent(const std::string& topic, Serial serial, Instant now);
  void acknowledged(const std::string& topic, Serial serial, Instant due);

  std::optional<std::string> finding(Instant now);
  bool expects_before(Instant time);  // a message is held, or is due before that time

 private:
  struct Unfinished {
    Instant due = Instant::never();  // never while it is held or not acknowledged
    Instant seen;                    // when it was sent, or last received
    std::uint32_t attempts = 0;      // of that delivery
  };
  struct Connection {
    std::uint64_t rdy = 0;
    bool reads = true;
    std::size_t channel = 0;
    std::uint64_t held = 0;
    Instant idle_since;  // since then it has had room and received nothing; never while it has no room
    Instant left = Instant::never();
  };
  struct Channel {
    std::string topic, name;
    std::map<Serial, Unfinished> unfinished;
    std::set<std::pair<Instant, Serial>> by_due;
    std::vector<ConsumerId> connections;  // past ones too
    std::optional<Serial> longest_due = {};
    std::int64_t deliveries_left = 0;  // before that message starves
  };

  Unfinished* release(const Delivery& delivery, Instant now);
  static void set_due(Channel& channel, Serial serial, Instant due);
  bool may_be_dead(const Channel& channel, const Unfinished& message) const;
  std::uint64_t held_unread(const Channel& channel, Instant now) const;
  // The longest due of the messages that are due by `time`, after the first `skip`.
  std::optional<Serial> due_by(Channel& channel, Instant time, std::uint64_t skip);

  bool starves(Channel& channel, Instant now);

  std::int64_t bound_ns_;
  std::uint32_t max_attempts_;
  std::vector<Channel> channels_;
  std::vector<Connection> connections_;  // by ConsumerId
};

}  // namespace rq::sim::liveness
