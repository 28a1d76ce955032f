// Posts each message of `consume --post` to an HTTP or HTTPS endpoint.
//
//  I1 Only a complete 2xx response finishes a message, because a function may send its status before it does the work.
//  I2 A failed or broken connection, 429, 502 and 503 are refusals, and Refusals decides what follows. Anything else is a
//     failure, also a redirect, a timeout and a response that cannot be read.
//  I3 Retry-After never shortens a wait.
//  I4 With --hold 0, the only refusal is a failure to connect, which says nothing about the message.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/ctl/common/command.h"
#include "core/ctl/common/terminal.h"
#include "core/ctl/worker/handler.h"
#include "core/ctl/worker/header_file.h"
#include "core/ctl/worker/refusals.h"
#include "core/http/client.h"

namespace rq::ctl {

class Poster final : public Handler {
 public:
  Poster(io::Host& host, Terminal& terminal, const Command& command);

  static constexpr bool is_refusal(int status) { return status == 429 || status == 502 || status == 503; }

  void start(std::uint64_t number, Message& message, Now now) override;
  std::vector<Outcome> take_outcomes(Now now) override;
  void settle(Now now) override;
  Instant next_deadline() const override;
  std::uint64_t intake(Now now) const override;
  bool runs_alone(const Message& message) const override { return refusals_.runs_alone({message.id, message.timestamp_ns}); }
  void check_invariants() const override;

 private:
  static constexpr std::int64_t kConnectNs = 5 * kSecond;
  static constexpr std::int64_t kQuietNs = 10 * kSecond;  // between two reports of refusals, which a rate limit can repeat often
  static constexpr std::size_t kHeadBytesMax = 256 << 10, kExplanationBytes = 200, kReasonBytes = 100;

  struct Post {
    std::uint64_t number;
    Refusals::Job job;
    std::uint64_t attempts;
    Slice body;
    Instant sent_at;
    Instant not_before{};       // by Retry-After
    int status = 0;             // once the response's head has come
    std::string reason{};       // its reason phrase, unless that is the standard one
    std::string explanation{};  // the start of its body
  };

  void use_headers(http::Headers headers);
  void take_event(const http::CallEvent& event, Now now);
  void take_response(const Post& post, Now now);
  void take_failure(const Post& post, const http::CallFailure& failure, Now now);
  void take_refusal(const Post& post, Refusals::Kind kind, std::string why, Now now);
  void log_refusal(const Post& post, bool reached, const std::string& why, Now now);
  void take_answer(const Post& post, std::string failure, Now now);
  void conclude(const Post& post, std::string failure, Now now);

  Terminal& terminal_;
  const Command& command_;
  const Endpoint& endpoint_;
  HeaderFile header_file_;
  http::Client http_;
  http::Call model_;  // what all requests have in common
  Refusals refusals_;
  std::map<http::CallId, Post> posts_;
  std::vector<Outcome> outcomes_;
  Instant settled_at_{}, refusal_quiet_until_{}, outage_quiet_until_{};
  bool outage_told_ = false;
};

}  // namespace rq::ctl
