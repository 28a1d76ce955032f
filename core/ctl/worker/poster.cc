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

Poster::Poster(io::Host& host, Terminal& terminal, const Command& command)
    : terminal_(terminal),
      command_(command),
      endpoint_(*command.post),
      header_file_(host.disk, terminal, endpoint_),
      http_(
          host,
          {.connections_max = command.parallel, .connections_by_origin_max = command.parallel, .head_bytes_max = kHeadBytesMax}),
      model_{.origin = {endpoint_.url.address(), endpoint_.url.https, {.roots = {.file = endpoint_.ca_file}}},
             .method = "POST",
             .target = endpoint_.url.target,
             .limits = {.connect_ns = kConnectNs, .all_ns = command.timeout_ns}},
      refusals_(endpoint_.hold_ns, host.random.split("refusals")) {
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
  for (const auto& [id, post] : posts_) http_.stop_repeating(id);  // A repeat would carry the old token.
}

// The client repeats a request at once if a kept connection ends, since the server may just have closed it as idle. That would
// double every crash of a message that is known for them, and --rate would not count it. With --hold 0, any message that has
// failed may have crashed.
void Poster::start(std::uint64_t number, Message& message, Now now) {
  const std::string body = std::exchange(message.body, {}).value_or("");
  Post post{number, {message.id, message.timestamp_ns}, message.attempts, Slice::copy_of(bytes_of(body)), now.mono};
  http::Call call = model_;
  call.headers.set("X-RustQueue-Message-Id", message.id);
  call.headers.set("X-RustQueue-Attempts", std::to_string(message.attempts));
  if (!message.key.empty()) call.headers.set("X-RustQueue-Key", http::percent_encode(message.key));
  if (!message.traceparent.empty()) {
    call.headers.set("traceparent", message.traceparent);
    call.headers.set("X-RustQueue-Traceparent", message.traceparent);
  }
  call.body = post.body;
  const bool has_crashed = refusals_.has_crashed(post.job) || (message.attempts > 1 && endpoint_.hold_ns == 0);
  call.repeatable = !has_crashed && command_.rate.runs == 0;
  refusals_.posted(post.job, now.mono);
  posts_.emplace(http_.start(std::move(call), now), std::move(post));
}

// ---- the turn

std::vector<Handler::Outcome> Poster::take_outcomes(Now now) {
  if (auto headers = header_file_.take_change(now)) use_headers(std::move(*headers));
  http_.expire(now);
  while (const auto event = http_.next()) take_event(*event, now);
  return std::exchange(outcomes_, {});
}

void Poster::settle(Now now) {
  settled_at_ = now.mono;
  http_.settle(now);
}

Instant Poster::next_deadline() const {
  const Instant pause_end = refusals_.pause_end();
  return std::min({http_.next_deadline(), header_file_.next_deadline(), pause_end > settled_at_ ? pause_end : Instant::never()});
}

std::uint64_t Poster::intake(Now now) const {
  if (!refusals_.paused()) return UINT64_MAX;
  return now.mono >= refusals_.pause_end() ? 1 : 0;
}

void Poster::check_invariants() const {
  refusals_.check_invariants();
  RQ_CHECK(posts_.size() <= command_.parallel && outcomes_.empty());
}

// ---- one request

void Poster::take_event(const http::CallEvent& event, Now now) {
  using What = http::CallEvent::What;
  if (event.what == What::end) return take_response(posts_.extract(event.id).mapped(), now);
  if (event.what == What::failed) return take_failure(posts_.extract(event.id).mapped(), event.failure, now);
  Post& post = posts_.at(event.id);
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

void Poster::take_response(const Post& post, Now now) {
  using enum Refusals::Kind;
  const int status = post.status;
  if (status / 100 == 2) return take_answer(post, "", now);
  const std::string said = escaped_controls(trimmed(whole_characters(post.explanation), " \t\r\n"));
  std::string why = fmt::format("HTTP {}", status);
  if (!post.reason.empty()) why += " " + escaped_controls(whole_characters(post.reason));
  if (!said.empty()) why += fmt::format(" \"{}\"", said);
  if (is_refusal(status)) {
    const bool crashed = status == 502 && post.not_before <= now.mono;
    return take_refusal(post, crashed ? crash : status == 429 ? limited : unavailable, std::move(why), now);
  }
  if (status / 100 == 3) why += "; redirects are not followed";
  if (status == 415) why += "; set --content-type";
  take_answer(post, std::move(why), now);
  outcomes_.back().status = status;
}

void Poster::take_failure(const Post& post, const http::CallFailure& failure, Now now) {
  using enum Refusals::Kind;
  const int status = post.status;
  const std::string within = status == 0 ? "" : fmt::format(" after the status {}", status);
  if (failure.stage <= http::CallFailure::Stage::securing)
    return take_refusal(post, failure.may_have_arrived() ? crash : unreachable,
                        fmt::format("cannot connect to {}: {}", endpoint_.url.authority, failure.reason), now);
  if (failure.reason == http::kTimedOut) {
    const std::string_view what = status == 0 ? "no response" : "the response did not end";
    return conclude(post, fmt::format("{} within {} (--timeout)", what, duration_text(command_.timeout_ns)), now);
  }
  if (failure.reason == http::kUnusableAnswer)
    return take_answer(
        post, "the response is not valid HTTP/1.1" + (status == 0 ? ", or its head is larger than 256 KiB" : within), now);
  take_refusal(post, crash, fmt::format("the connection failed{}: {}", within, failure.reason), now);
}

// ---- what becomes of the message

void Poster::take_refusal(const Post& post, Refusals::Kind kind, std::string why, Now now) {
  using Blame = Refusals::Verdict::Blame;
  const bool reached = kind != Refusals::Kind::unreachable;
  if (reached && endpoint_.hold_ns == 0) return take_answer(post, std::move(why), now);
  const Refusals::Verdict verdict = refusals_.refused(post.job, kind, now.mono);
  if (verdict.blame == Blame::job) return conclude(post, why + ", while the endpoint answers other messages", now);
  if (verdict.blame == Blame::hold) return conclude(post, "the endpoint is still unavailable: " + why, now);
  log_refusal(post, reached, why, now);
  conclude(post, std::move(why), now);
  Outcome& outcome = outcomes_.back();
  outcome.least_delay_ns = std::max(outcome.least_delay_ns, verdict.delay_ns);
  outcome.refused_body = post.body;
}

// A long run of bad messages looks like an outage, so the log names the fix. No flag fixes a failure to connect.
void Poster::log_refusal(const Post& post, bool reached, const std::string& why, Now now) {
  if (outage_told_) return;
  if (now.mono >= outage_quiet_until_ && refusals_.paused()) {
    outage_told_ = true;
    outage_quiet_until_ = now.mono + kQuietNs;
    terminal_.log(io::Level::warn, "endpoint_unavailable",
                  fmt::format("the endpoint is unavailable ({}); the worker pauses, and tries two messages a second{}", why,
                              reached ? "; if the messages are at fault, --hold 0 counts each refusal like a 500" : ""));
  } else if (now.mono >= refusal_quiet_until_) {
    refusal_quiet_until_ = now.mono + kQuietNs;
    terminal_.log(io::Level::warn, "message_refused",
                  fmt::format("message {} is refused ({}), and is tried again later", post.job.first, why),
                  fmt::format("id={} attempt={}", post.job.first, post.attempts));
  }
}

void Poster::take_answer(const Post& post, std::string failure, Now now) {
  refusals_.answered(post.job, failure.empty(), post.sent_at, now.mono);
  if (std::exchange(outage_told_, false)) terminal_.log(io::Level::info, "endpoint_answers", "the endpoint answers again");
  conclude(post, std::move(failure), now);
}

void Poster::conclude(const Post& post, std::string failure, Now now) {
  outcomes_.push_back(
      {.number = post.number, .failure = std::move(failure), .least_delay_ns = std::max(post.not_before, now.mono) - now.mono});
}

}  // namespace rq::ctl
