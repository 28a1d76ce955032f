#include "core/ctl/worker/poster.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>

#include "core/base/utc.h"
#include "core/http/fields.h"

namespace rq::ctl {
namespace {

http::Call model_of(const Endpoint& endpoint, const http::CallLimits& limits) {
  http::Call out{.origin = {endpoint.url.address(), endpoint.url.https, {.roots = {.file = endpoint.ca_file}}},
                 .method = "POST",
                 .target = endpoint.url.target,
                 .headers = endpoint.headers,
                 .repeatable = true,  // Delivery is at least once anyway.
                 .limits = limits};
  const auto by_default = [&](std::string_view name, std::string_view value) {
    if (out.headers.find(name) == nullptr) out.headers.add(name, value);
  };
  by_default("Host", endpoint.url.authority);
  by_default("Content-Type", "application/octet-stream");
  by_default("User-Agent", "rustqueuectl consume");
  return out;
}

}  // namespace

Poster::Poster(io::Host& host, Terminal& terminal, const Command& command)
    : terminal_(terminal),
      endpoint_(*command.post),
      timeout_ns_(command.timeout_ns),
      http_(host, {.connections_max = command.parallel, .connections_by_origin_max = command.parallel}),
      model_(model_of(endpoint_, {.connect_ns = kConnectNs, .all_ns = timeout_ns_})) {}

void Poster::start(std::uint64_t number, Message& message, Now now) {
  const std::string body = std::exchange(message.body, {}).value_or("");
  outage_.message_taken(now.mono);
  send(number, posts_.emplace(number, Post{message.id, message.attempts, Slice::copy_of(bytes_of(body))}).first->second, now);
}

void Poster::give_up(std::uint64_t number) {
  if (const auto found = posts_.find(number); found != posts_.end()) found->second.hold_until = Instant{};
}

std::uint64_t Poster::intake(Now now) const {
  const auto tries_the_endpoint = [&](const auto& entry) {
    return entry.second.refused_at != Instant::never() || outage_.covers(entry.second.sent_at);
  };
  return outage_.intake(outage_.lasts() && std::ranges::any_of(posts_, tries_the_endpoint), now.mono);
}

// ---- the turn

std::vector<Handler::Outcome> Poster::take_outcomes(Now now) {
  using What = http::CallEvent::What;
  http_.expire(now);
  while (const auto event = http_.next()) {
    if (event->what == What::head) {
      take_head(posts_.at(calls_.at(event->id)), http_.head(event->id), now);
    } else if (event->what == What::part) {
      http_.take_part(event->id);  // The body of a response means nothing here, and may have any size.
    } else {
      take_end(calls_.extract(event->id).mapped(), event->failure, now);
    }
  }
  for (auto at = posts_.begin(); at != posts_.end();) {
    auto& [number, post] = *at++;
    if (now.mono < due_at(number, post)) continue;
    if (now.mono < post.hold_until) {
      send(number, post, now);
    } else {
      conclude(number, "the endpoint is still unavailable: " + post.refusal, now);
    }
  }
  return std::exchange(outcomes_, {});
}

void Poster::settle(Now now) {
  settled_at_ = now.mono;
  http_.settle(now);
}

Instant Poster::next_deadline() const {
  Instant next = http_.next_deadline();
  if (outage_.probe_at() > settled_at_) next = std::min(next, outage_.probe_at());
  for (const auto& [number, post] : posts_) next = std::min(next, due_at(number, post));
  return next;
}

// When it is posted again, or its hold ends.
Instant Poster::due_at(std::uint64_t number, const Post& post) const {
  if (post.retry_at == Instant::never()) return Instant::never();
  const auto in_turn = std::span(suspects_).first(std::min(turns_, suspects_.size()));
  const bool waits = post.crashed_at && std::ranges::count(in_turn, number) == 0;
  return waits ? post.hold_until : std::min(post.retry_at, post.hold_until);
}

// ---- one request

void Poster::send(std::uint64_t number, Post& post, Now now) {
  const auto is_in_flight = [this](std::uint64_t each) { return posts_.at(each).retry_at == Instant::never(); };
  post.alone = post.crashed_at && turns_ == 1 && std::ranges::none_of(suspects_, is_in_flight);
  post.sent_at = now.mono;
  post.retry_at = Instant::never();
  post.status = 0;
  http::Call call = model_;
  call.headers.set("X-RustQueue-Message-Id", post.id);
  call.headers.set("X-RustQueue-Attempts", std::to_string(post.attempts));
  call.body = post.body;
  calls_.emplace(http_.start(std::move(call), now), number);
}

void Poster::take_head(Post& post, const http::ResponseHead& head, Now now) {
  post.status = head.status;
  if (const std::string* wish = head.headers.find("Retry-After"))
    post.not_before = now.mono + http::retry_after_ns(*wish, now.wall).value_or(0);
}

// Once the status has come, it decides, even if the rest of the response does not follow.
void Poster::take_end(std::uint64_t number, const http::CallFailure& failure, Now now) {
  const Post& post = posts_.at(number);
  const int status = post.status;
  if (status == 0 && failure.stage <= http::CallFailure::Stage::securing)
    return take_refusal(number, Refusal::unreachable,
                        fmt::format("cannot connect to {}: {}", endpoint_.url.authority, failure.reason), now);
  if (status == 0 && failure.reason == http::kTimedOut)
    return conclude(number, fmt::format("no response within {} (--timeout)", duration_text(timeout_ns_)), now);
  if (status == 0) return take_refusal(number, Refusal::crash, fmt::format("the connection failed: {}", failure.reason), now);
  if (status == 429 || status == 502 || status == 503)
    return take_refusal(number, status == 502 && post.not_before <= now.mono ? Refusal::crash : Refusal::busy,
                        fmt::format("HTTP {}", status), now);
  if (post.crashed_at) ++turns_;
  answered_ = std::max(answered_, post.sent_at);
  if (outage_.answered(post.sent_at) && std::exchange(outage_told_, false)) terminal_.complain("the endpoint answers again");
  const std::string_view hint = status / 100 == 3 ? "; redirects are not followed" : "";
  conclude(number, status / 100 == 2 ? "" : fmt::format("HTTP {}{}", status, hint), now);
}

void Poster::take_refusal(std::uint64_t number, Refusal kind, std::string why, Now now) {
  Post& post = posts_.at(number);
  // A suspect that has not reached the endpoint keeps its turn, or it could always meet the restart after another's crash.
  if (kind != Refusal::unreachable) {
    const std::optional<Instant> before = std::exchange(post.crashed_at, std::nullopt);
    std::erase(suspects_, number);
    if (kind == Refusal::crash) {
      turns_ = 1;
      if (post.alone && answered_ >= before && ++post.crashes == kCrashesMax)
        return conclude(number, why + ", while the endpoint answers other messages", now);
      post.crashed_at = now.mono;
      suspects_.push_back(number);
    }
  }
  post.refused_at = std::min(post.refused_at, now.mono);
  const bool others_pass = answered_ >= post.refused_at;
  if (kind == Refusal::unreachable || !others_pass) outage_.begin(now.mono);
  if (kind != Refusal::unreachable) outage_.doubt(now.mono);
  if (outage_.lasts() && !outage_told_ && now.mono >= quiet_until_) {
    outage_told_ = true;
    quiet_until_ = now.mono + kQuietNs;
    terminal_.complain(
        fmt::format("the endpoint is unavailable ({}); the intake stops, and each message is tried for {} (--hold)", why,
                    duration_text(endpoint_.hold_ns)));
  }
  post.refusal = std::move(why);
  post.hold_until = std::min(post.hold_until, now.mono + endpoint_.hold_ns);
  post.retry_at = std::max(now.mono + post.pause_ns, post.not_before);
  post.pause_ns = std::min(2 * post.pause_ns, kPauseNsMax);
}

void Poster::conclude(std::uint64_t number, std::string failure, Now now) {
  std::erase(suspects_, number);
  const Instant not_before = posts_.extract(number).mapped().not_before;
  outcomes_.push_back({number, std::move(failure), std::max(not_before, now.mono) - now.mono});
}

}  // namespace rq::ctl
