// Posts each message of `consume --post` to an HTTP or HTTPS endpoint.
//
//  I1 A 2xx finishes the message. A failed connection, 429, 502 and 503 are refusals. Anything else is a failure, also a redirect
//     and a timeout.
//  I2 A refused message is posted again until Endpoint::hold_ns has passed, and only then fails. Meanwhile the Outage limits the
//     intake. So an endpoint that is down uses up few deliveries, however long the backlog is.
//  I3 A message fails earlier if the endpoint keeps refusing it while it answers others, since it occupies a place.
//  I4 Retry-After only ever lengthens a wait.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/ctl/command.h"
#include "core/ctl/handler.h"
#include "core/ctl/outage.h"
#include "core/ctl/terminal.h"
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
  static constexpr int kLoneRefusalsMax = 8;

  struct Post {
    std::string id;
    std::uint64_t attempts;
    Slice body;
    Instant sent_at{}, retry_at = Instant::never();  // never while a request is in flight
    Instant hold_until = Instant::never();           // from the first refusal on
    Instant not_before{};                            // by Retry-After
    std::int64_t pause_ns = kPauseNsFirst;
    int status = 0;         // of the request in flight, once its head has come
    int lone_refusals = 0;  // Between each of them and the request before, the endpoint has answered another message.
    std::optional<Instant> refused_at{};
    std::string refusal{};
  };

  void send(std::uint64_t number, Post& post, Now now);
  void take_head(Post& post, const http::ResponseHead& head, Now now);
  void take_end(std::uint64_t number, const http::CallFailure& failure, Now now);
  void take_refusal(std::uint64_t number, std::string why, bool maybe_own_fault, Now now);
  void conclude(std::uint64_t number, std::string failure, Now now);

  Terminal& terminal_;
  const Endpoint& endpoint_;
  const std::int64_t timeout_ns_;
  http::Client http_;
  http::Call model_;  // what all requests have in common
  std::map<std::uint64_t, Post> posts_;
  std::map<http::CallId, std::uint64_t> calls_;
  std::vector<Outcome> outcomes_;
  Outage outage_;
  Instant answered_{};  // when the latest request was sent that got an answer other than a refusal
  Instant settled_at_{}, quiet_until_{};
  bool outage_told_ = false;
};

}  // namespace rq::ctl
