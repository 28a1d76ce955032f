// Finds the Topics that have every durable Channel which the nsqlookupd servers know. Only those may give up messages that such a
// Channel would get. It creates nothing, because a server still lists a Channel that was deleted on this Broker.
//
//  I1 A Topic is confirmed when every connected server, and at least one, has answered without a Channel that is missing here.
//  I2 One Topic is asked about at a time. A pass over the unconfirmed ones follows a change of names, or else after kRetryNs.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "core/broker/peers/lookup_peer.h"
#include "core/broker/peers/lookup_query.h"
#include "core/queue/api/engine.h"

namespace rq::broker {

class LookupCheck {
 public:
  static constexpr std::int64_t kLookNs = kSecond, kRetryNs = 15 * kSecond;

  explicit LookupCheck(io::Host& host) : host_(host) {}

  void settle(Now now, queue::Engine& engine, std::span<const std::unique_ptr<LookupPeer>> peers);
  void expire(Now now);
  Instant next_deadline() const;

 private:
  bool begin_pass(Now now, const queue::Engine& engine);
  void take_answers(queue::Engine& engine);

  io::Host& host_;
  std::string topic_;  // The pass has reached it. It is empty between passes.
  std::vector<std::unique_ptr<LookupQuery>> queries_;
  bool connected_ = false;
  std::uint64_t revision_ = 0;  // of the registry when the last pass began
  Instant look_at_{}, retry_at_{};
};

}  // namespace rq::broker
