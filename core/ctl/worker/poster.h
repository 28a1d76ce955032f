// Posts each message of `consume --post` to an HTTP or HTTPS endpoint.
//
//  I1 A 2xx finishes the message. A failed connection, 429, 502 and 503 are refusals. Anything else is a failure, also a redirect
//     and a timeout.
//  I2 A refused message is posted again until Endpoint::hold_ns has passed, and only then fails. Meanwhile the Outage limits the
//     intake. So an endpoint that is down uses up few deliveries, however long the backlog is.
//  I3 A broken connection or a 502 makes its message a suspect: it may have crashed the endpoint, or been beside one that has.
//     Suspects are posted again in turns, one at first and one more at a time with each answer, so the innocent get through.
//  I4 A suspect fails before its hold ends if it keeps crashing the endpoint in turns of its own, while others are answered.
//     A 429 or a 503 never shortens a hold, since a busy endpoint refuses healthy messages too.
//  I5 Retry-After only ever lengthens a wait.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/ctl/common/command.h"
#include "core/ctl/common/terminal.h"
#include "core/ctl/worker/handler.h"
#include "core/ctl/worker/outage.h"
#include "core/http/client.h"

namespace rq::ctl {

class Poster final : public Handler {
 public:
  Poster(io::Host& host, Terminal& terminal, const Command& command);

  void start(std::uint64_t number, Message& message, Now now) override;
  std::vector<Outcome> take_outcomes(Now now) override;
  void settle(Now now) override;
  Instant next_deadline() const override;
  void give_up(std::uint64_t number) override;
  std::uint64_t intake(Now now) const override;

 private:
  static constexpr std::int64_t kConnectNs = 5 * kSecond;
  static constexpr std::int64_t kPauseNsFirst = 250 * kMillisecond, kPauseNsMax = 5 * kSecond;
  static constexpr std::int64_t kQuietNs = 10 * kSecond;  // between two reports of an outage, which a rate limit can repeat often
  static constexpr int kCrashesMax = 8;

  enum class Refusal : std::uint8_t { unreachable, busy, crash };
  struct Post {
    std::string id;
    std::uint64_t attempts;
    Slice body;
    Instant sent_at{}, retry_at = Instant::never();  // never while a request is in flight
    Instant refused_at = Instant::never();           // the first time
    Instant hold_until = Instant::never();
    Instant not_before{};  // by Retry-After
    std::int64_t pause_ns = kPauseNsFirst;
    int status = 0;  // of the request in flight, once its head has come
    std::string refusal{};
    std::optional<Instant> crashed_at{};  // the latest time, while it is a suspect
    bool alone = false;                   // Its request is that of the only suspect in flight.
    int crashes = 0;                      // that count for I4
  };

  Instant due_at(std::uint64_t number, const Post& post) const;
  void send(std::uint64_t number, Post& post, Now now);
  void take_head(Post& post, const http::ResponseHead& head, Now now);
  void take_end(std::uint64_t number, const http::CallFailure& failure, Now now);
  void take_refusal(std::uint64_t number, Refusal kind, std::string why, Now now);
  void conclude(std::uint64_t number, std::string failure, Now now);

  Terminal& terminal_;
  const Endpoint& endpoint_;
  const std::int64_t timeout_ns_;
  http::Client http_;
  http::Call model_;  // what all requests have in common
  std::map<std::uint64_t, Post> posts_;
  std::map<http::CallId, std::uint64_t> calls_;
  std::vector<Outcome> outcomes_;
  std::vector<std::uint64_t> suspects_;  // in the order of their turns
  std::size_t turns_ = 1;                // So many of the first may be posted.
  Outage outage_;
  Instant answered_{};  // when the latest request was sent that got an answer other than a refusal
  Instant settled_at_{}, quiet_until_{};
  bool outage_told_ = false;
};

}  // namespace rq::ctl
