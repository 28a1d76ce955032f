// Asks discovery every kPeriodNs what the other owners of this Broker's Topics have (GET /v1/owners), and gives each answer to
// the engine. Nothing waits for it.
//
//  I1 The request names the revision of the list that it has, so the answer is a few bytes while nothing changes.
//  I2 An answer is dated from when it was asked for, which is never later than discovery meant.
//  I3 After a failure or an incomplete answer, the next request goes to the next address.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/config/config.h"
#include "core/http/client.h"
#include "core/http/url.h"
#include "core/queue/api/engine.h"

namespace rq::broker {

class OwnerFollower {
 public:
  static constexpr std::int64_t kPeriodNs = 2 * kSecond, kConnectNs = kSecond, kLimitNs = 4 * kSecond;
  // The missing Broker may be waiting for this one's Node, as in a surge upgrade. A drain therefore waits for a complete answer
  // only as long as a restart may take, and then needs the space like a full disk.
  static constexpr std::int64_t kDrainPatienceNs = 300 * kSecond;

  OwnerFollower(io::Host& host, const Config& config, queue::Engine& engine);

  void begin();
  void end();
  bool reading() const { return read_op_.in_flight; }  // a worker uses this object
  // Once a second. `emptying`: the Broker drains and delivers.
  void on_volume(bool disk_short, bool emptying, Now now);
  // The Broker knows every change that the other owners made before this time. Nothing before the first complete answer.
  std::optional<Instant> known_until() const { return known_until_; }
  // No address has answered the latest requests. Two spare ones let a restart of discovery pass unreported.
  bool unanswered() const { return failures_ >= urls_.size() + 2; }
  void expire(Now now) { client_.expire(now); }
  void settle(Now now);
  Instant next_deadline() const;

 private:
  // An answer on its way through a worker: a long list takes milliseconds to parse.
  struct Reading {
    Slice text;
    std::string defect;
    std::uint64_t revision = 0, age_ms = 0;
    bool complete = false;
    std::optional<std::vector<queue::ListedTopic>> topics;
  };
  static void read(void* reading) noexcept;

  void ask(Now now);
  void on_response(int status, Slice body);
  void on_failure(std::string_view why);
  void take(Reading reading, Now now);
  void report(std::string trouble);

  io::Host& host_;
  http::Client client_;
  queue::Engine& engine_;
  std::vector<http::Url> urls_;
  std::size_t url_ = 0;
  std::size_t failures_ = 0;  // requests without an answer since the last answer
  bool active_ = false;
  Instant asked_at_{}, next_at_{};
  Instant emptying_since_ = Instant::never();
  std::optional<Instant> known_until_;
  std::optional<Reading> reading_;
  io::Op read_op_;
  queue::OwnersAnswer answer_;
  std::uint64_t revision_ = 0;  // of answer_.topics
  std::string trouble_;         // that was logged
  bool extension_ended_ = false;
};

}  // namespace rq::broker
