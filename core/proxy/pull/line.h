// What the proxy knows about one Channel on every Broker, as one credential sees it. From that it decides which Brokers to watch,
// and where the next receive goes. Losing a Line costs only a few requests.
//
//  I1 While a receive waits, each Broker is watched or polled, is known to have messages, or rests after a failure or a refusal.
//  I2 A receive goes to one Broker at a time, and only to one that has more messages than those in flight ask for. So no message
//     is taken without a worker for it.
//  I3 Brokers with messages take turns, also for a single slow worker.
//  I4 A Broker that hangs holds one receive at a time, after its first timeout.
//  I5 A count of 0 is current only while the Broker has been watched ever since. A watch that opens after a gap proves nothing by
//     its silence, so a receive with a short wait also needs a poll: a watch with wait=0. Turns at polling count as being
//     watched, so there the count may be one round old.
//  I6 While a Broker has pulling off, every receive is refused, so that a new Broker does not open an old cluster. Therefore no
//     receive goes out before each Broker's first poll has ended. One that is silent holds them up only for kFirstPollNs.
//  I7 While no Broker is known to have the Topic, one receive at a time goes out to create it, as an exception to I2. A Broker
//     that declines is passed over for kDeclinedNs. The line is not known to be empty before the Topic exists or all have
//     declined.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/http/client.h"
#include "core/http/response.h"
#include "core/proxy/pull/watch_budget.h"

namespace rq::proxy {

class Line {
 public:
  static constexpr std::int64_t kRestNs = kSecond, kRestAfterTimeoutNs = 10 * kSecond;
  static constexpr std::int64_t kHeadNsMin = kSecond, kHeadNsMax = 30 * kSecond;
  // An older count is asked for again. That also tells the Broker that its Channel still has workers.
  static constexpr std::int64_t kFreshNs = 10 * kSecond;
  static constexpr std::int64_t kFirstPollNs = 500 * kMillisecond;
  static constexpr std::int64_t kDeclinedNs = 10 * kSecond;
  static constexpr std::uint32_t kInFlightMax = 64;        // to one Broker
  static constexpr std::uint32_t kLostConnectionsMax = 3;  // in a row, before they count as a refusal

  struct Broker {
    std::string address;  // "host:port"
    bool listed = true;
    http::CallId watch = http::CallId::none;
    std::optional<WatchBudget::Poll> poll{};  // It waits in the budget until it has a call.
    http::CallId poll_call = http::CallId::none;
    std::uint32_t in_flight = 0;  // receives
    std::uint64_t asked = 0;      // messages, by those
    bool answered = false;        // Its latest response was a count. Otherwise it is polled first.
    std::uint64_t waiting = 0;
    bool current = false;  // A rise of `waiting` would have been reported.
    bool lacks_topic = false;
    bool may_be_off = true;                   // It has not been heard yet, or its refusal says that it has pulling off.
    std::optional<http::Response> refusal{};  // until it answers again
    bool timed_out = false;                   // likewise
    std::uint32_t lost_connections = 0;       // likewise
    std::int64_t head_ns = kHeadNsMin;        // for the response to a receive
    Instant heard_at{}, rests_until{}, declines_until{};
    Instant roll_call_at{};  // From then on, a watch names the workers again.
    std::uint64_t turn = 0;  // of its latest receive
  };

  void set_brokers(std::span<const std::string> addresses);  // sorted
  std::span<Broker> brokers() { return brokers_; }
  Broker& broker(const std::string& address);  // which is listed, or has a call or a poll

  // --- decisions while a receive waits
  static bool needs_watch(const Broker& broker, Instant now);
  static bool needs_poll(const Broker& broker, bool has_short_wait, Instant now);
  bool is_known_empty(Instant now) const;              // A receive with a short wait may end.
  std::uint64_t supply(Instant now) const;             // the messages that no receive has asked for yet
  Broker* take_turn(std::uint32_t max, Instant now);   // for a receive; null if none has a message for it
  const http::Response* refusal(Instant now) const;    // if every Broker has just refused, or one has pulling off
  http::Response last_word(bool list_is_whole) const;  // for a receive whose wait is over
  Instant next_wake(Instant now) const;                // when a rest or a hold ends

  // --- outcomes
  static void end_turn(Broker& broker, std::uint32_t max);
  static void on_count(Broker& broker, std::uint64_t waiting, bool lacks_topic, Instant now);
  static void on_head(Broker& broker, std::int64_t took_ns);  // of the response to a receive
  static void on_declined(Broker& broker, Instant now);       // It has left a receive without its Topic.
  static bool lost_its_connection(const http::Response& response);
  static void on_error(Broker& broker, http::Response response, Instant now);  // any response that is no count and no message
  static void on_refusal(Broker& broker, http::Response response, Instant now);
  void on_timeout(Broker& broker, std::int64_t limit_ns, http::Response response, Instant now);

 private:
  static Instant holds_until(const Broker& broker);  // No receive goes to any Broker before that.
  static bool may_create(const Broker& broker, Instant now);
  bool awaits_topic(Instant now) const;
  Broker* next_creator(Instant now);
  Broker* next_supplier(Instant now);
  const http::Response* clearest_refusal() const;

  std::vector<Broker> brokers_;  // by address
  std::uint64_t turns_ = 0;
};

}  // namespace rq::proxy
