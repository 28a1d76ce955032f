// Gives the engine what discovery knows about the other owners of this Broker's Topics. Nothing waits for it.
//
// With node.discovery_urls, the Broker learns their Channels and settings from those addresses. Otherwise it learns their
// Channels and pauses from the discoveries that poll it (pollers.h).
//
//  I1 A Broker with a registry token follows only a poll that has it. One with other credentials follows any poll, and its engine
//     then takes only the names of Channels.
//  I2 Once it has followed a poll, it counts as following until it has run for kForgetNs without one.
#pragma once

#include <cstdint>
#include <string>

#include "core/broker/peers/owners_source.h"
#include "core/broker/peers/pollers.h"
#include "core/config/config.h"
#include "core/queue/api/engine.h"

namespace rq::broker {

class OwnerFollower {
 public:
  // The missing Broker may be waiting for this one's Node, as in a surge upgrade. A drain therefore waits for a complete answer
  // only as long as a restart may take, and then needs the space like a full disk.
  static constexpr std::int64_t kDrainPatienceNs = 300 * kSecond;
  static constexpr std::int64_t kForgetNs = 86'400 * kSecond;

  OwnerFollower(io::Host& host, const Config& config, queue::Engine& engine)
      : host_(host), config_(config), engine_(engine), configured_(host), pollers_(host) {}

  void begin();
  void end();
  bool reading() const { return configured_.reading() || pollers_.reading(); }  // a worker uses this object
  void on_poll(const std::string& address, bool has_registry_token, Now now);   // as poller_address() gives it
  // Once a second. `emptying`: the Broker drains and delivers.
  void on_volume(bool disk_short, bool emptying, Now now);
  bool unanswered() const { return configured_.unanswered() || pollers_.unanswered(); }
  void expire(Now now);
  void settle(Now now);
  Instant next_deadline() const;

 private:
  io::Host& host_;
  const Config& config_;
  queue::Engine& engine_;
  OwnersSource configured_;
  Pollers pollers_;
  bool heeds_polls_ = false;
  Instant polled_at_{};  // or when it began
  Instant emptying_since_ = Instant::never();
  bool refusal_logged_ = false, extension_ended_ = false;
};

}  // namespace rq::broker
