// Decides whether the proxy tries a publish again. The HTTP and the NSQ port report what has happened and carry out the decision.
// Which Broker comes next is up to the balancer.
//
//  I1 A publish that a Broker may have stored is never sent again.
//  I2 A publish waits for another round only while all its setbacks can pass within seconds.
//  I3 A publish that has waited is not sent once its caller has left.
#pragma once

#include <cstdint>

#include "core/base/time.h"
#include "core/proxy/port.h"

namespace rq::proxy {

// Why an attempt has not ended with the Broker's OK.
enum class Setback : std::uint8_t {
  none,
  unanswered,   // The Broker may have received the whole publish, and has not responded.
  unreachable,  // It has received nothing, or has stopped reading before this publish.
  cut_off,      // The connection failed between the publish's first and last byte.
  unavailable,  // The Broker has rejected it for a reason that soon passes, such as a drain.
  not_home,     // It has named the Topic's home.
  // These last too long to wait for.
  refused,  // It is overloaded or misconfigured.
  topic_full,
  too_many_delays,
  fenced,
};

// What one publish has met so far.
class Setbacks {
 public:
  // `node_id` is that of the Broker, or for Setback::not_home that of the home. Returns whether this setback explains a failure
  // at least as well as the earlier ones, so that the caller should get its error.
  bool add(Setback setback, std::uint64_t node_id = 0);

  Setback last() const { return last_; }
  bool lasting() const { return lasting_; }
  bool met_full_topic() const { return met_full_topic_; }
  bool redirected() const { return redirected_; }

 private:
  Setback last_ = Setback::none;
  bool lasting_ = false, met_full_topic_ = false, redirected_ = false;
  std::uint64_t refused_by_ = 0;  // the node ID of the last Broker that gave a lasting reason
};

// A caller that has cancelled looks the same as one that has only closed its side after the request, as nc does. So the ports ask
// only about a publish that is at least this old, which is more than a quick retry takes.
inline constexpr std::int64_t kCallerCheckNs = 100 * kMillisecond;

struct RetryFacts {
  Port port = Port::http;
  Setbacks setbacks{};
  bool caller_left = false;
  bool can_send = true;         // The proxy still has the publish's bytes, and still forwards for this client.
  bool resends_partial = true;  // The Gateway doesn't.
  bool has_broker = true;       // This round has a Broker left to try, or nobody has looked yet.
  bool needs_home = false;      // No other Broker would take the publish.
  bool has_time = true;         // for another round
};

enum class Retry : std::uint8_t {
  next_broker,
  next_round,  // Pause, and then try every Broker again.
  refuse,      // Nothing was stored, and waiting would not help.
  time_out,    // Nothing was stored, and the publish has waited long enough.
  drop,        // Nothing was stored, and the caller no longer wants it to be.
  ambiguous,   // It may have been stored.
};

Retry decide_retry(const RetryFacts& facts);

}  // namespace rq::proxy
