// A client's IDENTIFY, TLS and AUTH. No heartbeat is sent while one of them waits, because the client takes the next frame for
// the reply. If the Broker that is asked does not agree to be followed, the connection becomes a tunnel.
#include <utility>

#include "core/io/handshake_log.h"
#include "core/nsq/rejections.h"
#include "core/proxy/session.h"

namespace rq::proxy {

void Session::on_identify(Instant now) {
  Slice body = client_.parser.take();
  nsq::Identify wish;
  const bool decoded = nsq::decode_identify(text_of(body.bytes()), wish);
  const bool compresses = wish.feature_negotiation && (wish.snappy || wish.deflate);
  const bool tls = wish.feature_negotiation && wish.tls_v1;
  if (!decoded || compresses || (tls && !context_.limits.ends_tls)) return begin_handover({client_.head(), std::move(body)});
  handover_ = {client_.head(), std::move(body)};
  first_command_by_ = Instant::never();
  fails_all_ = wish.fails_all_on_error;
  greet_by_ = now + (tls ? kPolicy.patience_ns : kGreetingNs);
  client_.start_heartbeats(-1, now);
  wish.follows_auth = true;
  wish.follows_tls = tls;
  wish_ = std::move(wish);
  phase_ = Phase::greeting;
  if (tls) return;
  router_.identify(wish_);
  router_.require_connection();
}

void Session::on_auth(Instant now) {
  std::string command(text_of(client_.head().bytes()));
  command += text_of(client_.parser.take().bytes());
  handover_ = {Slice::copy_of(bytes_of(command))};
  client_.start_heartbeats(-1, now);
  phase_ = Phase::authenticating;
}

bool Session::shake_hands(Instant now) {
  if (phase_ == Phase::greeting) return wish_.follows_tls ? offer_tls(now) : greet(now);
  if (phase_ == Phase::securing) return secure(now);
  return phase_ == Phase::authenticating && authenticate(now);
}

void Session::resume(std::string_view response, Instant now) {
  phase_ = Phase::commands;
  client_.respond(response);
  client_.start_heartbeats(wish_.heartbeat_interval, now);
}

// Every IDENTIFY or AUTH that a Broker refuses, or that finds none, ends here. The Router has recorded the second kind.
void Session::turn_away(Instant now) {
  phase_ = Phase::commands;
  greet_by_ = Instant::never();
  wait_.reset();
  for (const auto* reply : {&router_.greeting(), &router_.auth_reply()}) {
    if (!*reply || !(*reply)->error) continue;
    const std::string& error = (*reply)->text;
    const std::string code(nsq::code_of(error));
    const std::string peer = context_.host.net.info(client_.socket.stream()).address;
    const std::string cause = code == "E_UNAUTHORIZED" ? "the client's secret was denied" : "a Broker answered " + code;
    const bool of_broker = code == "E_AUTH_FAILED" || nsq::is_rejection(code);
    context_.access.refused({peer, cause, of_broker ? access::Blame::server : access::Blame::client, wish_.follows_tls}, now);
    return stop(error);
  }
  stop(std::string(kNoBroker));
}

// A Broker has refused an IDENTIFY that the proxy had answered. The Router gives that error to each publish in its queue, so only
// a command that is still arriving lacks a response.
void Session::turn_away_late(Instant now) {
  const bool inside_command = !client_.parser.awaited().empty();
  turn_away(now);
  if (!inside_command) last_words_.clear();
}

void Session::fail_tls(Instant now) {
  ++context_.counters.failed_handshakes;
  const std::string peer = context_.host.net.info(client_.socket.stream()).address;
  const std::string_view cause = io::log_failed_handshake(context_.host.log, peer, client_.socket.input_end());
  context_.access.refused({peer, cause, access::Blame::either_side, true}, now);
  cut();
}

// The proxy answers in a Broker's place when that takes too long. If the Broker that is found later requires AUTH after all, or
// refuses the client's settings, the connection ends.
bool Session::greet(Instant now) {
  const auto& greeting = router_.greeting();
  if (!greeting && now < greet_by_) return false;
  greet_by_ = Instant::never();
  handover_.clear();
  if (greeting && greeting->error) {
    turn_away(now);
  } else if (!wish_.feature_negotiation) {
    resume(nsq::kOk, now);
  } else if (greeting) {
    resume(greeting->text, now);
  } else {
    nsq::Negotiated granted = nsq::negotiate(wish_, {}, {}).value_or(nsq::Negotiated{});
    granted.followed = granted.reject = false;
    resume(nsq::identify_reply(granted, {.auth_required = context_.auth_required}), now);
  }
  return true;
}

// Only the client that asks for all has a Router at work. It waits as long as that does, so that each of its dials has a result.
bool Session::offer_tls(Instant now) {
  if (router_.identified()) {
    const auto& greeting = router_.greeting();
    if (!greeting && !router_.gave_up()) return false;
    greeting && !greeting->error ? begin_tls(greeting->text) : turn_away(now);
    return true;
  }
  if (wait_ && (asking_ || wait_->declined())) {
    wait_.reset();
    if (asking_) context_.agreement.decline();
    greet_by_ = Instant::never();
    phase_ = Phase::handover;
    return false;
  }
  if (const auto reply = context_.agreement.reply_to(wish_)) {
    router_.identify(wish_, reply->auth_required);
    begin_tls(reply->text);
    return true;
  }
  if (now >= greet_by_) {
    turn_away(now);
    return true;
  }
  if (!wait_) wait_.emplace(context_.agreement, wakeup_);
  if (!wait_->asks()) return false;
  asking_ = true;
  greet_by_ = Instant::never();
  router_.identify(wish_);
  router_.require_connection();
  return true;
}

void Session::begin_tls(std::string_view reply) {
  phase_ = Phase::securing;
  securing_.emplace(context_.handshakes, TlsHandshakes::Side::client);
  greet_by_ = Instant::never();
  wait_.reset();
  handover_.clear();
  client_.respond(reply);
  client_.queue_output();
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
  securing_.reset();
  if (!router_.connected()) router_.require_connection();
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
    turn_away(now);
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
