// Posts each message of `consume --post` to an HTTP or HTTPS endpoint.
//
//  I1 Only a complete 2xx response finishes a message, because a function may send its status before it does the work.
//  I2 A failed or broken connection, 429, 502 and 503 are refusals, and Retries decides what follows. Anything else is a failure,
//     also a redirect, a timeout and a response that cannot be read.
//  I3 Retry-After never shortens a wait.
//  I4 With --hold 0, the only refusal is a failure to connect. It says nothing about the message, so the default hold applies.
//  I5 A retry counts against --rate. If it takes the last start, the next one is kept for a new message.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/ctl/common/command.h"
#include "core/ctl/common/terminal.h"
#include "core/ctl/worker/handler.h"
#include "core/ctl/worker/header_file.h"
#include "core/ctl/worker/rate_limit.h"
#include "core/ctl/worker/retries.h"
#include "core/http/client.h"

namespace rq::ctl {

class Poster final : public Handler {
 public:
  Poster(io::Host& host, Terminal& terminal, const Command& command, RateLimit& rate);

  static constexpr bool is_refusal(int status) { return status == 429 || status == 502 || status == 503; }

  void start(std::uint64_t number, Message& message, Now now) override;
  std::vector<Outcome> take_outcomes(Now now) override;
  void settle(Now now) override;
  Instant next_deadline() const override;
  void give_up(std::uint64_t number) override;
  std::vector<std::uint64_t> take_checks() override { return std::exchange(new_checks_, {}); }
  std::uint64_t checking() const override { return checking_.size(); }
  void confirm(std::uint64_t number) override { confirmed_.insert(number); }
  void postpone(std::uint64_t number) override;
  void hold_at_most(std::uint64_t messages, std::int64_t ns) override { retries_.hold_at_most(messages, ns); }
  bool wants_retry(Now now) const override { return retries_.post_at(now.mono) <= now.mono; }
  std::uint64_t waiting() const override { return retries_.size() - retries_.open(); }
  std::uint64_t intake(Now now) const override { return retries_.intake(now.mono); }
  void check_invariants() const override;

 private:
  static constexpr std::int64_t kConnectNs = 5 * kSecond;
  static constexpr std::int64_t kQuietNs = 10 * kSecond;  // between two reports of refusals, which a rate limit can repeat often
  static constexpr std::size_t kHeadBytesMax = 256 << 10, kExplanationBytes = 200, kReasonBytes = 100, kRememberedMax = 65'536;

  using Identity = std::pair<std::string, std::int64_t>;  // the id and the timestamp, since Brokers may share ids
  struct Post {
    Identity identity;
    std::uint64_t attempts;
    Slice body;
    bool has_crashed = false;
    Instant not_before{};       // by Retry-After
    int status = 0;             // of the latest request, once its head has come
    std::string reason{};       // that response's reason phrase, unless it is the standard one
    std::string explanation{};  // the start of that response's body
    std::string refusal{};
    std::string key{}, traceparent{};
  };

  void use_headers(http::Headers headers);
  void retry(Now now);
  void send_again(std::uint64_t number, Now now);
  void send(std::uint64_t number, Now now);
  void take_event(const http::CallEvent& event, Now now);
  void take_response(std::uint64_t number, Now now);
  void take_failure(std::uint64_t number, const http::CallFailure& failure, Now now);
  void take_refusal(std::uint64_t number, Retries::Refusal kind, std::string why, Now now);
  void log_refusal(const Post& post, bool reached, const std::string& why, Now now);
  void take_answer(std::uint64_t number, std::string failure, Now now);
  void hand_back(const Retries::HandedBack& message, Now now);
  void conclude(std::uint64_t number, std::string failure, Now now);

  Terminal& terminal_;
  const Command& command_;
  const Endpoint& endpoint_;
  const std::int64_t hold_ns_;
  RateLimit& rate_;
  HeaderFile header_file_;
  http::Client http_;
  http::Call model_;  // what all requests have in common
  Retries retries_;
  std::map<std::uint64_t, Post> posts_;
  std::map<http::CallId, std::uint64_t> calls_;
  std::set<std::uint64_t> checking_, confirmed_;  // The second is of this turn.
  std::vector<std::uint64_t> new_checks_;
  std::vector<Outcome> outcomes_;
  std::set<Identity> singled_out_;
  std::deque<std::set<Identity>::iterator> oldest_singled_out_;
  Instant settled_at_{}, refusal_quiet_until_{}, outage_quiet_until_{};
  bool outage_told_ = false;
};

}  // namespace rq::ctl
