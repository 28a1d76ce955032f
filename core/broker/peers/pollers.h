// The discoveries that have recently polled this Broker. Each is asked for the Channels of all Topics, and their answers are
// united. Nobody has configured them, so they may know different Brokers, and an unsecured Broker cannot tell who they are.
//
//  I1 Only the address that a poll came from is dialled, and only until kRecentNs after its latest poll.
//  I2 There are at most kMax of them. A further one displaces nobody.
//  I3 The union has names, pauses and shares, and never a TTL, which deletes jobs. One that shows an owner delivering prevents a
//     pause.
//  I4 It is complete only if each of them has a recent, complete answer. So one of them cannot hide what another one knows.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/broker/peers/owners_source.h"
#include "core/http/request_parser.h"

namespace rq::broker {

// The "ip:port" that a poll from `peer` asks the Broker to follow. A forwarded request has none, since its peer is the proxy.
std::optional<std::string> poller_address(const http::Request& poll, std::string_view peer);

class Pollers {
 public:
  static constexpr std::size_t kMax = 8;
  static constexpr std::int64_t kRecentNs = 15 * kSecond;

  explicit Pollers(io::Host& host) : host_(host) {}

  void on_poll(const std::string& address, Now now);  // as poller_address() gives it
  void end();
  bool reading() const;     // a worker uses this object
  bool unanswered() const;  // There are some, and none of them answers.
  const queue::OwnersAnswer& united() const { return united_; }

  void expire(Now now);
  bool settle(Now now);  // true: united() has a new answer
  Instant next_deadline() const;

 private:
  // Its slot is free again once its source is neither active nor reading.
  struct Poller {
    explicit Poller(io::Host& host) : source(host) {}
    OwnersSource source;
    std::string address;
    Instant polled_at{};
  };
  bool unite(Now now);

  io::Host& host_;
  std::vector<std::unique_ptr<Poller>> pollers_;
  queue::OwnersAnswer united_;
  std::vector<std::pair<std::string, std::uint64_t>> parts_;  // the address and the revision of each list in united_
};

}  // namespace rq::broker
