#include "core/ctl/worker/poster.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/check.h"
#include "core/base/text.h"
#include "core/base/utc.h"
#include "core/ctl/common/excerpt.h"
#include "core/http/fields.h"
#include "core/http/query.h"
#include "core/http/response.h"

namespace rq::ctl {

Poster::Poster(io::Host& host, Terminal& terminal, const Command& command, RateLimit& rate)
    : terminal_(terminal),
      command_(command),
      endpoint_(*command.post),
      hold_ns_(endpoint_.hold_ns > 0 ? endpoint_.hold_ns : Endpoint::kHoldNs),
      rate_(rate),
      header_file_(host.disk, terminal, endpoint_),
      http_(
          host,
          {.connections_max = command.parallel, .connections_by_origin_max = command.parallel, .head_bytes_max = kHeadBytesMax}),
      model_{.origin = {endpoint_.url.address(), endpoint_.url.https, {.roots = {.file = endpoint_.ca_file}}},
             .method = "POST",
             .target = endpoint_.url.target,
             .limits = {.connect_ns = kConnectNs, .all_ns = command.timeout_ns}},
      retries_(command.parallel, hold_ns_, rate.interval_ns(), host.random.split("retries")) {
  use_headers(endpoint_.headers);
}

void Poster::use_headers(http::Headers headers) {
  const auto by_default = [&](std::string_view name, std::string_view value) {
    if (headers.find(name) == nullptr) headers.add(name, value);
  };
  if (!endpoint_.content_type.empty()) headers.set("Content-Type", endpoint_.content_type);
  by_default("Host", endpoint_.url.authority);
  if (!endpoint_.authorization.empty()) by_default("Authorization", endpoint_.authorization);
  by_default("Content-Type", "application/octet-stream");
  by_default("User-Agent", "rustqueuectl consume");
  model_.headers = std::move(headers);
}

// A rewind or a redrive starts the attempts again, and with them the doubt. With --hold 0, no message is singled out, so any
// that has failed may have crashed.
void Poster::start(std::uint64_t number, Message& message, Now now) {
  const std::string body = std::exchange(message.body, {}).value_or("");
  Identity identity{message.id, message.timestamp_ns};
  const bool singled_out = message.attempts > 1 && singled_out_.contains(identity);
  const bool crashed = singled_out || (message.attempts > 1 && endpoint_.hold_ns == 0);
  Post post{std::move(identity), message.attempts, Slice::copy_of(bytes_of(body)), crashed};
  post.key = message.key;
  post.traceparent = message.traceparent;
  posts_.emplace(number, std::move(post));
  retries_.post_new(number, body.size(), singled_out, now.mono);
  send(number, now);
}

// ---- the turn

std::vector<Handler::Outcome> Poster::take_outcomes(Now now) {
  if (auto headers = header_file_.take_change(now)) use_headers(std::move(*headers));
  http_.expire(now);
  while (const auto event = http_.next()) take_event(*event, now);
  for (const Retries::HandedBack& message : retries_.take_handed_back(now.mono)) hand_back(message, now);
  retry(now);
  return std::exchange(outcomes_, {});
}

// A retry counts against --rate when it is sent. Until then its start is set aside, but a message that came unasked can take it.
void Poster::retry(Now now) {
  for (const std::uint64_t number : confirmed_) {
    if (checking_.erase(number) == 0)
      retries_.resume(number);
    else
      rate_.allowance(now.mono) > 0 ? send_again(number, now) : retries_.put_back(number, false);
  }
  while (rate_.spare(now.mono) > checking_.size()) {
    const auto number = retries_.take_retry(now.mono);
    if (!number) break;
    if (confirmed_.contains(*number)) {
      send_again(*number, now);
    } else {
      checking_.insert(*number);
      new_checks_.push_back(*number);
    }
  }
  confirmed_.clear();
}

void Poster::send_again(std::uint64_t number, Now now) {
  retries_.post_again(number, now.mono);
  rate_.start(now.mono);
  send(number, now);
  if (rate_.allowance(now.mono) == 0) retries_.let_new_go_first(rate_.grows_at(now.mono));
}

void Poster::postpone(std::uint64_t number) {
  if (checking_.erase(number) > 0) retries_.put_back(number, true);
}

void Poster::give_up(std::uint64_t number) {
  postpone(number);
  retries_.give_up(number);
}

void Poster::settle(Now now) {
  settled_at_ = now.mono;
  http_.settle(now);
}

Instant Poster::next_deadline() const {
  const Instant retry_at = retries_.post_at(settled_at_);
  return std::min({http_.next_deadline(), header_file_.next_deadline(), retries_.next_deadline(settled_at_),
                   retry_at > settled_at_ || rate_.spare(settled_at_) > checking_.size() ? retry_at : Instant::never()});
}

void Poster::check_invariants() const {
  retries_.check_invariants();
  RQ_CHECK(posts_.size() == retries_.size() && calls_.size() + checking_.size() == retries_.open() && outcomes_.empty());
  RQ_CHECK(singled_out_.size() == oldest_singled_out_.size() && singled_out_.size() <= kRememberedMax);
}

// ---- one request

// The client repeats a request at once if a kept connection ends, since the server may just have closed it as idle. That would
// double every crash of a message that is known for them, and --rate would not count it.
void Poster::send(std::uint64_t number, Now now) {
  Post& post = posts_.at(number);
  post.status = 0;
  post.explanation.clear();
  http::Call call = model_;
  call.headers.set("X-RustQueue-Message-Id", post.identity.first);
  call.headers.set("X-RustQueue-Attempts", std::to_string(post.attempts));
  if (!post.key.empty()) call.headers.set("X-RustQueue-Key", http::percent_encode(post.key));
  if (!post.traceparent.empty()) call.headers.set("X-RustQueue-Traceparent", post.traceparent);
  call.body = post.body;
  call.repeatable = !post.has_crashed && !rate_.limits();
  calls_.emplace(http_.start(std::move(call), now), number);
}

void Poster::take_event(const http::CallEvent& event, Now now) {
  using What = http::CallEvent::What;
  if (event.what == What::end) return take_response(calls_.extract(event.id).mapped(), now);
  if (event.what == What::failed) return take_failure(calls_.extract(event.id).mapped(), event.failure, now);
  Post& post = posts_.at(calls_.at(event.id));
  if (event.what == What::part) {
    const Slice part = http_.take_part(event.id);
    if (post.status / 100 != 2) post.explanation += text_of(part.bytes()).substr(0, kExplanationBytes - post.explanation.size());
    return;
  }
  const http::ResponseHead& head = http_.head(event.id);
  post.status = head.status;
  post.reason = lower(head.reason) == lower(http::reason_phrase(head.status)) ? "" : head.reason.substr(0, kReasonBytes);
  if (const std::string* wish = head.headers.find("Retry-After"))
    post.not_before = now.mono + http::retry_after_ns(*wish, now.wall).value_or(0);
}

void Poster::take_response(std::uint64_t number, Now now) {
  using enum Retries::Refusal;
  const Post& post = posts_.at(number);
  const int status = post.status;
  if (status / 100 == 2) return take_answer(number, "", now);
  const std::string said = escaped_controls(trimmed(whole_characters(post.explanation), " \t\r\n"));
  std::string why = fmt::format("HTTP {}", status);
  if (!post.reason.empty()) why += " " + escaped_controls(whole_characters(post.reason));
  if (!said.empty()) why += fmt::format(" \"{}\"", said);
  if (is_refusal(status))
    return take_refusal(number, status == 502 && post.not_before <= now.mono ? crash : busy, std::move(why), now);
  if (status / 100 == 3) why += "; redirects are not followed";
  if (status == 415) why += "; set --content-type";
  take_answer(number, std::move(why), now);
  outcomes_.back().status = status;
}

void Poster::take_failure(std::uint64_t number, const http::CallFailure& failure, Now now) {
  using enum Retries::Refusal;
  const int status = posts_.at(number).status;
  const std::string within = status == 0 ? "" : fmt::format(" after the status {}", status);
  if (failure.stage <= http::CallFailure::Stage::securing)
    return take_refusal(number, failure.may_have_arrived() ? crash : unreachable,
                        fmt::format("cannot connect to {}: {}", endpoint_.url.authority, failure.reason), now);
  if (failure.reason == http::kTimedOut) {
    retries_.timed_out(number, now.mono);
    const std::string_view what = status == 0 ? "no response" : "the response did not end";
    return conclude(number, fmt::format("{} within {} (--timeout)", what, duration_text(command_.timeout_ns)), now);
  }
  if (failure.reason == http::kUnusableAnswer)
    return take_answer(
        number, "the response is not valid HTTP/1.1" + (status == 0 ? ", or its head is larger than 256 KiB" : within), now);
  take_refusal(number, crash, fmt::format("the connection failed{}: {}", within, failure.reason), now);
}

// ---- what becomes of the message

void Poster::take_refusal(std::uint64_t number, Retries::Refusal kind, std::string why, Now now) {
  const bool reached = kind != Retries::Refusal::unreachable;
  if (reached && endpoint_.hold_ns == 0) return take_answer(number, std::move(why), now);
  Post& post = posts_.at(number);
  post.has_crashed = post.has_crashed || kind == Retries::Refusal::crash;
  retries_.refused(number, kind, post.not_before, now.mono);
  log_refusal(post, reached, why, now);
  post.refusal = std::move(why);
}

// A long row of bad messages looks like an outage, so the log names the cure. No flag cures a failure to connect.
void Poster::log_refusal(const Post& post, bool reached, const std::string& why, Now now) {
  if (outage_told_) return;
  const std::string hold = duration_text(hold_ns_) + (reached ? " (--hold)" : "");
  if (now.mono >= outage_quiet_until_ && retries_.narrowed()) {
    outage_told_ = true;
    outage_quiet_until_ = now.mono + kQuietNs;
    terminal_.log(io::Level::warn, "endpoint_unavailable",
                  fmt::format("the endpoint is unavailable ({}); the intake stops, and each message is tried for {}{}", why, hold,
                              reached ? "; if the messages are at fault, --hold 0 counts each refusal like a 500" : ""));
  } else if (now.mono >= refusal_quiet_until_ && !post.refusal.empty()) {
    refusal_quiet_until_ = now.mono + kQuietNs;
    terminal_.log(io::Level::warn, "message_refused",
                  fmt::format("message {} is refused ({}), and is tried for up to {}", post.identity.first, why, hold),
                  fmt::format("id={} attempt={}", post.identity.first, post.attempts));
  }
}

void Poster::take_answer(std::uint64_t number, std::string failure, Now now) {
  retries_.answered(number, failure.empty(), now.mono);
  // The intake stays narrow until the refused messages are worked off, which takes long if jobs are slow.
  const bool got_through = failure.empty() && !posts_.at(number).refusal.empty();
  if (outage_told_ && (got_through || !retries_.narrowed())) {
    outage_told_ = false;
    terminal_.log(io::Level::info, "endpoint_answers", "the endpoint answers again");
  }
  conclude(number, std::move(failure), now);
}

void Poster::hand_back(const Retries::HandedBack& message, Now now) {
  const Post& post = posts_.at(message.number);
  if (!message.singled_out) return conclude(message.number, "the endpoint is still unavailable: " + post.refusal, now);
  if (const auto [at, is_new] = singled_out_.insert(post.identity); is_new) oldest_singled_out_.push_back(at);
  if (singled_out_.size() > kRememberedMax) {
    singled_out_.erase(oldest_singled_out_.front());
    oldest_singled_out_.pop_front();
  }
  conclude(message.number, post.refusal + ", while the endpoint answers other messages", now);
}

void Poster::conclude(std::uint64_t number, std::string failure, Now now) {
  const Post post = std::move(posts_.extract(number).mapped());
  outcomes_.push_back({.number = number,
                       .failure = std::move(failure),
                       .least_delay_ns = std::max(post.not_before, now.mono) - now.mono,
                       .waited = !post.refusal.empty()});
}

}  // namespace rq::ctl
