// A client that tries one thing again and again, and remembers when it last worked.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <string>

#include "core/io/turn.h"
#include "sim/cluster/login.h"

namespace rq::sim::cluster {

class Canary final : public io::Shard {
 public:
  static constexpr const char *kTopic = "canary", *kChannel = "watch";

  enum class Kind : std::uint8_t {
    producer,  // connects, publishes one message, and closes
    leaker,    // likewise, but it never closes, and goes on at once
    consumer,  // stays subscribed on one Broker
    lookup,    // asks discovery for the Topic, and expects `broker` among its owners
  };
  struct Role {
    Kind kind = Kind::producer;
    std::function<std::string()> address;  // "host:port" for the next attempt
    const Credentials* credentials = nullptr;
    std::function<std::string()> broker{};  // its broadcast address
    std::int64_t pause_ns = 5 * kSecond;    // between two attempts
    const char* topic = kTopic;
  };

  Canary(io::Host& host, Role role) : host_(host), role_(std::move(role)) {}

  void expire(Now) override {}
  void settle(Now now) override;
  Instant next_deadline() const override;

  Instant served_at() const { return served_at_; }  // the start of the world if it has never worked
  std::uint64_t failures() const { return failures_; }

 private:
  static constexpr std::int64_t kAttemptNs = 15 * kSecond, kSilenceNs = 70 * kSecond;

  struct Attempt {
    explicit Attempt(io::Host& host) : link(host) {}
    Link link;
    Login login;
    Instant give_up_at;
    bool sent = false, served = false;
  };

  void begin(Instant now);
  void follow_lookup(Attempt& attempt, Instant now);
  void follow_nsq(Attempt& attempt, Instant now);
  void on_served(Attempt& attempt, Instant now);

  io::Host& host_;
  const Role role_;
  std::list<Attempt> attempts_;
  Instant next_at_{}, served_at_{};  // `next_at_` is never while an attempt runs.
  std::uint64_t failures_ = 0;
};

}  // namespace rq::sim::cluster
