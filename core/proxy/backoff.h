// Remembers which Brokers failed in the last seconds. Together with their Health, that decides where new traffic goes.
//
//  I1 Backoff never empties the pool: when every remaining Broker is avoided, the least sick ones are candidates.
//  I2 The pause doubles with each failure that follows an earlier pause. Failures during a pause belong to the same incident.
//  I3 A Broker is identified by its node id, address and ports, so one that moves starts with a clean record.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/io/ports.h"
#include "core/proxy/health.h"
#include "core/wire/producers.h"

namespace rq::proxy {

class Backoff {
 public:
  static constexpr std::int64_t kFirstNs = 500 * kMillisecond;
  static constexpr std::int64_t kLongestNs = 8 * kSecond;
  static constexpr std::int64_t kForgetNs = 60 * kSecond;  // after the end of a pause

  // `protocol` is "tcp" or "http". Each has its own record, because one port of a Broker can fail while the other works.
  Backoff(io::Host& host, const Health& health, const char* protocol) : host_(host), health_(health), protocol_(protocol) {}

  // Starts a pause and logs the cause, unless the Broker is already avoided.
  void fail(const wire::Producer& broker, std::string_view cause, Instant now);
  void succeed(const wire::Producer& broker);
  bool avoided(const wire::Producer& broker, Instant now) const;
  bool may_hang(const wire::Producer& broker) const;  // A rejection is better than a retry there.
  bool promising(const wire::Producer& broker, Instant now) const { return !avoided(broker, now) && !may_hang(broker); }
  std::optional<wire::AvoidedBroker> report(const wire::Producer& broker, Instant now) const;  // only the reason's fields

  // The best of those `brokers` that are not in `tried`. Empty: all were tried.
  std::vector<wire::Producer> candidates(std::span<const wire::Producer> brokers, std::span<const wire::Producer> tried,
                                         Instant now) const;

  std::uint64_t failures() const { return failures_; }  // pauses started

 private:
  struct Pause {
    wire::Producer broker;
    std::int64_t length_ns = 0;
    Instant until;
    std::string cause{};
  };
  int rank_of(const wire::Producer& broker, Instant now) const;

  io::Host& host_;
  const Health& health_;
  const char* const protocol_;
  std::vector<Pause> pauses_;
  std::uint64_t failures_ = 0;
};

}  // namespace rq::proxy
