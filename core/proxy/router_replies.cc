// What the current Broker's responses, and the loss of its connection, mean for the outstanding publishes.
#include <algorithm>
#include <utility>

#include "core/base/probe.h"
#include "core/nsq/frames.h"
#include "core/nsq/rejections.h"
#include "core/proxy/router.h"

namespace rq::proxy {
namespace {

// These texts are fixed, because some clients retry when an error contains words such as "EOF".
constexpr std::string_view kConnectionFailed = "E_AMBIGUOUS Broker connection failed after sending the body";
constexpr std::string_view kInvalidResponse = "E_AMBIGUOUS Broker returned an invalid publish response";
constexpr std::string_view kResponseTimedOut = "E_AMBIGUOUS Broker publish response timed out";

// A Broker reads nothing beyond a command that it cannot parse. After any other fatal error, it may have taken later publishes.
bool stops_the_parser(std::string_view error) { return error.starts_with("E_BAD_") || error.starts_with("E_INVALID"); }

Setback setback_of(const Upstream::Reply& rejection) {
  if (rejection.home != 0) return Setback::not_home;
  if (rejection.subcode == nsq::Subcode::fenced) return Setback::fenced;
  if (rejection.subcode == nsq::Subcode::topic_full) return Setback::topic_full;
  if (rejection.subcode == nsq::Subcode::too_many_delays) return Setback::too_many_delays;
  return nsq::is_departure(rejection.text) ? Setback::unavailable : Setback::refused;
}

}  // namespace

void Router::take_replies(Instant now) {
  current_->receive(now);
  note_progress(now);
  auto oldest = queue_.begin();
  for (Upstream::Reply& reply : current_->replies) {
    oldest = std::find_if(oldest, queue_.end(), [](const Publish& publish) { return publish.state == State::sent; });
    if (reply.error && reply.text == nsq::kClosing) {
      RQ_SOMETIMES(outstanding_ > 0, "proxy.publish_crossed_a_close");
      context_.balancer.on_failure(Port::tcp, current_->broker(), "it is stopping", now);
      return lose(Loss::rejected, "E_DRAINING broker is stopping");
    }
    if (oldest == queue_.end()) return lose(Loss::unknown, kInvalidResponse);
    progress_at_ = now;
    if (reply.error) {
      if (!take_error(*oldest, std::move(reply), now)) return;
      continue;
    }
    if (reply.text != nsq::kOk || current_->socket.offered() < oldest->offset + oldest->bytes)
      return fail_current("invalid publish response", kInvalidResponse, now);
    note_stored(*oldest, now);
    answer(*oldest, Outcome::Kind::stored, {});
  }
  current_->replies.clear();
  if (current_->ended()) return fail_current(current_->cause(), current_->garbled() ? kInvalidResponse : kConnectionFailed, now);
  if (now >= suspicion_deadline() && reply_deadline() != Instant::never()) {
    suspected_at_ = now;
    patience_ = context_.balancer.on_waiting(Port::tcp, current_->broker(), {{}, first(State::sent)->bytes, progress_at_});
  }
  if (now < reply_deadline()) return;
  fail_current("no response to a publish", kResponseTimedOut, now);
}

void Router::note_stored(const Publish& publish, Instant now) {
  context_.balancer.on_stored(Port::tcp, current_->broker(), {publish.topic(), publish.bytes, publish.sent_at}, now, &pipeline_);
  if (const std::uint64_t home = context_.balancer.homes().of(publish.topic())) {
    home_ = home;
    home_used_at_ = now;
  }
  stranded_since_.reset();
  flooding_since_.reset();
}

// False: the connection is gone.
bool Router::take_error(Publish& publish, Upstream::Reply reply, Instant now) {
  std::string& text = reply.text;
  const bool whole = current_->socket.offered() >= publish.offset + publish.bytes;
  const bool fenced = whole && reply.subcode == nsq::Subcode::fenced;
  RQ_SOMETIMES(fenced && outstanding_ > 1, "proxy.publishes_behind_a_fence");
  if (!fenced && !nsq::is_rejection(text)) {
    // A Broker whose storage has failed goes on answering for a moment, and the client is about to connect again.
    if (policy_.halt_on_failure && nsq::code_of(text).ends_with("PUB_FAILED"))
      context_.balancer.on_failure(Port::tcp, current_->broker(), nsq::code_of(text), now);
    const bool unread = stops_the_parser(text);
    answer(publish, Outcome::Kind::failed, std::move(text));
    if (policy_.halt_on_failure) halt();
    lose(unread ? Loss::unread : Loss::unknown, kConnectionFailed);
    return false;
  }
  const Setback setback = setback_of(reply);
  const wire::Producer& broker = current_->broker();
  if (setback == Setback::not_home) {
    on_home_named(publish, reply.home, now);
  } else if (setback == Setback::topic_full) {
    if (publish.kept) context_.balancer.on_topic_full(broker, publish.topic(), now);
  } else if (setback == Setback::unavailable || setback == Setback::refused) {
    context_.balancer.on_failure(Port::tcp, broker, nsq::code_of(text), now);
  }
  if (publish.setbacks.add(setback, setback == Setback::not_home ? reply.home : broker.node_id))
    publish.outcome = {.text = std::move(text), .subcode = reply.subcode};
  retry(publish);
  if (!whole) lose(Loss::unread, {});  // the Broker would take the next command for the rest of the body
  return whole;
}

// Follows a setback at the current Broker. An ambiguous publish is left to the caller, who knows the cause.
Retry Router::retry(Publish& publish) {
  const Retry decision = decide_retry(facts_of(publish));
  if (decision == Retry::refuse) give_up(publish);
  if (decision != Retry::next_broker) return decision;
  RQ_SOMETIMES(true, "proxy.tcp_retry");
  ++context_.counters.retries;
  --outstanding_;
  publish.state = State::waiting;
  publish.tried.push_back(current_->broker());
  return decision;
}

void Router::slow_a_flood(const Publish& refused, Instant now) {
  if (refused.outcome.subcode != nsq::Subcode::topic_full && refused.outcome.subcode != nsq::Subcode::not_home) return;
  if (!flooding_since_) flooding_since_ = now;
  if (now - *flooding_since_ >= kFloodNs) paused_until_ = now + kFloodPauseNs;
}

// An idle connection can end for harmless reasons. If the Broker is really gone, the next connect shows it.
void Router::fail_current(std::string_view cause, std::string_view ambiguity, Instant now) {
  RQ_SOMETIMES(outstanding_ == 0, "proxy.idle_broker_lost");
  if (outstanding_ > 0) context_.balancer.on_failure(Port::tcp, current_->broker(), cause, now);
  // A Broker whose disk hangs may close the connection just before the proxy's own timeout.
  if (outstanding_ > 0 && now - progress_at_ >= Balancer::kGiveUpNs) context_.balancer.on_timeout(current_->broker(), cause, now);
  lose(Loss::unknown, ambiguity);
}

// `text` is the rejection for Loss::rejected, and the E_AMBIGUOUS error for Loss::unknown.
void Router::lose(Loss loss, std::string_view text) {
  const std::uint64_t offered = current_->socket.offered();
  bool in_doubt = false;
  for (Publish& publish : queue_) {
    if (publish.state != State::sent) continue;
    const bool begun = offered > publish.offset, whole = offered >= publish.offset + publish.bytes;
    if (loss == Loss::rejected) {
      if (publish.setbacks.add(Setback::unavailable)) publish.outcome = {.text = std::string(text)};
    } else if (loss == Loss::unknown && begun) {
      publish.setbacks.add(whole ? Setback::unanswered : Setback::cut_off);
    } else {
      publish.setbacks.add(Setback::unreachable);
    }
    const Retry decision = retry(publish);
    if (decision == Retry::next_broker && loss == Loss::unread) publish.tried.pop_back();  // no fault of this Broker
    if (decision != Retry::ambiguous) continue;
    RQ_SOMETIMES(true, "proxy.tcp_ambiguous");
    ++context_.counters.ambiguous;
    answer(publish, Outcome::Kind::ambiguous, std::string(text));
    in_doubt = true;
  }
  retire(current_);
  if (in_doubt) halt();
}

// Writes count as progress only while they belong to the oldest outstanding publish. Time spent waiting for the client does not
// count against the Broker.
void Router::note_progress(Instant now) {
  const Socket& socket = current_->socket;
  const std::uint64_t before = std::exchange(written_seen_, socket.written());
  const Publish* oldest = first(State::sent);
  if (oldest == nullptr || before >= oldest->offset + oldest->bytes) return;
  if (socket.written() != before || socket.unsent() == 0) progress_at_ = now;
}

Instant Router::suspicion_deadline() const { return std::max(progress_at_ + Balancer::kSuspectNs, suspected_at_ + kSecond); }

Instant Router::reply_deadline() const {
  const Publish* oldest = first(State::sent);
  if (oldest == nullptr) return Instant::never();
  const Socket& socket = current_->socket;
  const bool writing = socket.written() < oldest->offset + oldest->bytes;
  if (writing && socket.unsent() == 0) return Instant::never();
  const std::int64_t limit_ns = writing ? policy_.write_ns : policy_.reply_ns;
  const Instant limit = std::min(progress_at_ + limit_ns, oldest->since + policy_.total_ns);
  if (!departed_ && !patience_.hopeless) return limit;
  return std::min(limit, std::max(progress_at_ + Balancer::kGiveUpNs, patience_.at_least));
}

}  // namespace rq::proxy
