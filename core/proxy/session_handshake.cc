// A client's IDENTIFY, TLS and AUTH. Each is answered once a Broker has taken it, and no heartbeat is sent meanwhile, because the
// client takes the next frame for the reply. If that Broker does not agree to be followed, the connection becomes a tunnel.
#include <utility>

#include "core/proxy/session.h"

namespace rq::proxy {

void Session::on_identify(Instant now) {
  Slice body = client_.parser.take();
  nsq::Identify wish;
  const bool decoded = nsq::decode_identify(text_of(body.bytes()), wish);
  const bool compresses = wish.feature_negotiation && (wish.snappy || wish.deflate);
  wants_tls_ = wish.feature_negotiation && wish.tls_v1;
  if (!decoded || compresses || (wants_tls_ && !context_.limits.ends_tls))
    return begin_handover({client_.head(), std::move(body)});
  handover_ = {client_.head(), std::move(body)};
  first_command_by_ = Instant::never();
  heartbeat_ms_ = wish.heartbeat_interval;
  negotiates_ = wish.feature_negotiation;
  fails_all_ = wish.fails_all_on_error;
  granted_ = nsq::negotiate(wish, {}, {}).value_or(nsq::Negotiated{});
  if (!wants_tls_) greet_by_ = now + kGreetingNs;
  client_.start_heartbeats(-1, now);
  wish.follows_auth = true;
  wish.follows_tls = wants_tls_;
  router_.identify(std::move(wish));
  router_.require_connection();
  phase_ = Phase::greeting;
}

void Session::on_auth(Instant now) {
  std::string command(text_of(client_.head().bytes()));
  command += text_of(client_.parser.take().bytes());
  handover_ = {Slice::copy_of(bytes_of(command))};
  client_.start_heartbeats(-1, now);
  phase_ = Phase::authenticating;
}

bool Session::shake_hands(Instant now) {
  if (phase_ == Phase::greeting) return greet(now);
  if (phase_ == Phase::securing) return secure(now);
  return phase_ == Phase::authenticating && authenticate(now);
}

void Session::resume(std::string_view response, Instant now) {
  phase_ = Phase::commands;
  client_.respond(response);
  client_.start_heartbeats(heartbeat_ms_, now);
}

// Without TLS the proxy answers in a Broker's place when that takes too long. If the Broker that is found later requires AUTH
// after all, or refuses the client's settings, the connection ends.
bool Session::greet(Instant now) {
  if (!router_.identified()) {
    phase_ = Phase::handover;
    return false;
  }
  const auto& greeting = router_.greeting();
  const bool stranded = wants_tls_ && router_.gave_up();
  if (!greeting && !stranded && now < greet_by_) return false;
  greet_by_ = Instant::never();
  handover_.clear();
  if (stranded || (greeting && greeting->error)) {
    phase_ = Phase::commands;
    stop(greeting ? greeting->text : std::string(kNoBroker));
  } else if (wants_tls_) {
    phase_ = Phase::securing;
    client_.respond(greeting->text);
    client_.queue_output();
  } else if (negotiates_) {
    resume(greeting ? greeting->text : nsq::identify_reply(granted_, {.auth_required = context_.auth_required}), now);
  } else {
    resume(nsq::kOk, now);
  }
  return true;
}

// Whatever the client has sent behind its IDENTIFY belongs to TLS, and is never taken for a command.
bool Session::secure(Instant now) {
  Socket& socket = client_.socket;
  if (socket.write_failed()) stop();
  if (!client_.taking()) return false;
  if (!socket.has_tls() && socket.quiet()) socket.serve_tls(client_.parser.take_rest(), now + ClientConnection::kHandshakeNs);
  if (!socket.has_tls() && socket.unsent() == 0) greet_by_ = std::min(greet_by_, now + ClientConnection::kHandshakeNs);
  if (now >= greet_by_) cut();
  if (!socket.has_tls() || socket.connecting()) return false;
  greet_by_ = Instant::never();
  resume(nsq::kOk, now);
  return true;
}

bool Session::authenticate(Instant now) {
  if (router_.size() > 0) return false;
  if (!handover_.empty() && !router_.connected()) {
    router_.require_connection();
    router_.forward(now);
  }
  const auto& reply = router_.auth_reply();
  if (reply && !reply->error) {
    resume(reply->text, now);
    return true;
  }
  if (reply || router_.gave_up() || router_.halted()) {
    phase_ = Phase::commands;
    stop(reply ? reply->text : std::string(kNoBroker));
    return true;
  }
  if (handover_.empty() || !router_.connected()) return false;
  if (router_.follows_auth()) {
    router_.authenticate(std::exchange(handover_, {}).front(), now);
  } else {
    phase_ = Phase::handover;
  }
  return false;
}

}  // namespace rq::proxy
