// Asks one discovery every kPeriodNs what the owners of all Topics have (GET /v1/owners). It may have several addresses, of
// replicas that know the same Brokers.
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

#include "core/http/client.h"
#include "core/http/url.h"
#include "core/queue/api/requests.h"

namespace rq::broker {

class OwnersSource {
 public:
  static constexpr std::int64_t kPeriodNs = 2 * kSecond, kConnectNs = kSecond, kLimitNs = 4 * kSecond;

  explicit OwnersSource(io::Host& host);

  void begin(std::vector<http::Url> urls);  // It forgets what it knew. Not while it is active() or reading().
  void end();
  bool active() const { return active_; }
  bool reading() const { return read_op_.in_flight; }  // a worker uses this object
  // No address has answered the latest requests. Two spare ones let a restart of discovery pass unreported.
  bool unanswered() const { return failures_ >= urls_.size() + 2; }

  // What its latest request has brought; null if that has failed, and before the first one ends.
  const queue::OwnersAnswer* answer() const { return answered_ ? &answer_ : nullptr; }
  std::uint64_t revision() const { return revision_; }  // of that answer's Topics

  void expire(Now now) { client_.expire(now); }
  bool settle(Now now);  // true: there is a new answer()
  Instant next_deadline() const;

 private:
  // An answer on its way through a worker: a long list takes milliseconds to parse.
  struct Reading {
    Slice text;
    std::string defect;
    std::uint64_t revision = 0, age_ms = 0;
    bool complete = false;
    std::optional<std::uint64_t> brokers;
    std::optional<std::vector<queue::ListedTopic>> topics;
  };
  static void read(void* reading) noexcept;

  void ask(Now now);
  void on_response(int status, Slice body);
  void take(Reading reading);
  void fail(std::string why);
  void report(std::string trouble);

  io::Host& host_;
  http::Client client_;
  std::vector<http::Url> urls_;
  std::size_t url_ = 0;
  std::size_t failures_ = 0;  // requests without an answer since the last answer
  bool active_ = false, answered_ = false;
  Instant asked_at_{}, next_at_{};
  std::optional<Reading> reading_;
  io::Op read_op_;
  queue::OwnersAnswer answer_;
  std::uint64_t revision_ = 0;
  std::string trouble_;  // that was logged
};

}  // namespace rq::broker
