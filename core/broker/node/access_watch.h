// Notices a Broker that looks well and admits nobody: its certificate expires, or all handshakes or AUTH commands fail.
//
//  I1 One admitted client ends a series of refusals, and so do kMemoryNs without a refusal.
//  I2 A misconfigured client that keeps trying is no outage while others are connected. Then a series counts only if its cause
//     is on the Broker's side, or if it has hit kHostsMin hosts.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "core/io/ports.h"
#include "core/wire/broker_status.h"

namespace rq::broker {

class AccessWatch {
 public:
  static constexpr std::uint64_t kRefusalsMin = 3, kHostsMin = 3;
  static constexpr std::int64_t kMemoryNs = 300 * kSecond, kReminderNs = 3'600 * kSecond;
  enum class Blame : std::uint8_t { either_side, broker };

  explicit AccessWatch(io::Host& host) : host_(host) {}

  void admitted() { series_ = {}; }
  void refused(std::string_view peer, std::string_view cause, Blame blame, Instant now);  // `cause` is a literal
  void tick(Now now);                                                                     // about once a second

  bool refusing() const { return series_.refusals >= kRefusalsMin; }
  wire::AccessState state(bool has_clients) const;

 private:
  struct Series {
    std::uint64_t refusals = 0;
    std::set<std::string> hosts;  // at most kHostsMin
    std::string_view cause;
    Blame blame = Blame::either_side;
    Instant latest{};
  };

  io::Host& host_;
  Series series_;
  bool expired_ = false;
  Instant remind_at_{};
};

}  // namespace rq::broker
