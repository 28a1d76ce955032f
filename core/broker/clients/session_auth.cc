// AUTH and what it allows: the question runs beside the connection, which takes no further commands until its answer is there.
// Grants that have expired are asked for again by the next command that needs them. A subscription sends no such command, so
// its grants are renewed on a timer, in the background. It ends when they are denied, but not when no server can answer.
#include <fmt/format.h>

#include <utility>

#include "core/base/check.h"
#include "core/base/host_port.h"
#include "core/base/json_writer.h"
#include "core/broker/clients/session.h"
#include "core/broker/peers/auth_service.h"

namespace rq::broker {
namespace {

std::string unauthorized_text(std::string_view command, std::string_view topic, std::string_view channel) {
  return fmt::format("E_UNAUTHORIZED AUTH failed for {} on {:?} {:?}", command, topic, channel);
}

}  // namespace

void Session::run_auth(Slice body, Now now) {
  if (auth_) return auth_failed("E_INVALID AUTH already set", now);
  if (!env_.auth.enabled()) return auth_failed({"E_AUTH_DISABLED AUTH disabled", kAuthKeys}, now);
  secret_ = text_of(body.bytes());
  ask_auth(AuthWait::command, now);
}

void Session::auth_failed(ErrorFrame error, Now now) {
  ++env_.counters.auth_failures;
  fail(std::move(error), now);
}

AuthQuestion Session::auth_question() const { return {std::string(host_of(remote_)), peer_.tls, peer_.common_name, secret_}; }

void Session::ask_auth(AuthWait wait, Now now) {
  if (std::exchange(renewing_, false)) env_.auth.cancel(slot_);
  auth_wait_ = wait;
  auth_since_ = now.mono;
  env_.auth.ask(slot_, auth_question(), now);
}

Instant Session::renewal_deadline() const {
  const bool is_asking = renewing_ || auth_wait_ != AuthWait::none;
  return auth_ && !topic_.empty() && taking_ && !is_asking ? auth_.renew_at() : Instant::never();
}

void Session::renew_subscription(Now now) {
  renewing_ = true;
  env_.auth.renew(slot_, auth_question(), now);
}

void Session::on_renewal(AuthAnswer answer, Now now) {
  if (phase_ != Phase::commands) return;
  if (answer.verdict == AuthVerdict::denied) {
    env_.auth.log_denial(remote_, auth_->identity(), "the secret was revoked");
    return end_subscription(now);
  }
  if (answer.verdict != AuthVerdict::granted) return auth_.postpone_renewal(now.mono);
  env_.access.grant_renewed();
  auth_ = std::move(answer.lease);
  enforce_grants(now);
}

void Session::on_auth(AuthAnswer answer, Now now) {
  mark_dirty();
  if (std::exchange(renewing_, false)) return on_renewal(std::move(answer), now);
  const AuthWait wait = std::exchange(auth_wait_, AuthWait::none);
  if (wait == AuthWait::none || phase_ != Phase::commands) return;
  last_done_ = now.mono;
  note_verdict(answer.verdict, wait);
  if (answer.verdict == AuthVerdict::granted) {
    auth_ = std::move(answer.lease);
    if (wait == AuthWait::command) {
      respond(nsq::FrameType::response, auth_reply());
      complete(now);
    }
    return enforce_grants(now);
  }
  const bool denied = answer.verdict == AuthVerdict::denied;
  if (wait == AuthWait::command) {
    return auth_failed(denied ? "E_UNAUTHORIZED AUTH no authorizations found" : "E_AUTH_FAILED AUTH failed", now);
  }
  if (denied) return fail(auth_refusal(), now);
  fail("E_AUTH_FAILED AUTH failed", now);
}

void Session::on_users_changed(Now now) {
  if (!auth_) return;
  env_.auth.review(auth_);
  enforce_grants(now);
}

// The error must not wait behind anything, or a client that reads slowly would go on receiving messages.
void Session::end_subscription(Now now) {
  if (answers_owed() > 0 || output_.has_messages()) return cut();
  cut_ = true;
  fail(unauthorized_text("SUB", topic_, channel_), now);
}

// An idle producer hears of a revocation at its next publish, because clients take every error frame as the answer to one.
void Session::enforce_grants(Now now) {
  using Permission = AuthGrants::Permission;
  if (!topic_.empty() && !env_.auth.permits(auth_, Permission::subscribe, topic_, channel_, remote_))
    return end_subscription(now);
  if (taking_ && awaits_publish_body() && !env_.auth.permits(auth_, Permission::publish, topic_of_publish(), "", remote_))
    fail(unauthorized_text(name_of(kind_), topic_of_publish(), ""), now, access::Cause::denied);
}

std::string Session::auth_reply() const {
  std::string out;
  JsonWriter json(out);
  json.begin_object();
  json.key("identity").value(auth_->identity()).key("identity_url").value(auth_->identity_url());
  json.key("permission_count").value(std::uint64_t{auth_->count()});
  json.end_object();
  return out;
}

// For the command whose line is at hand: its Topic, and the Channel of a SUB.
std::string Session::auth_refusal() const {
  const nsq::Command& command = parser_.command();
  const std::string_view channel = command.name == "SUB" ? command.params[1] : std::string_view();
  return unauthorized_text(command.name, command.params[0], channel);
}

// True when the command may go on. Otherwise it was refused, or its line is held until the auth server has answered.
bool Session::authorized(AuthGrants::Permission permission, std::string_view topic, std::string_view channel, Now now) {
  if (!env_.auth.enabled()) return true;
  if (!auth_) {
    note_refusal(access::Blame::client, "the client sent no secret");
    fail({fmt::format("E_AUTH_FIRST AUTH required before {}", parser_.command().name), kAuthKeys}, now);
    return false;
  }
  if (auth_.expires() <= now.mono) {
    held_ = Held::line;
    ask_auth(AuthWait::renewal, now);
    return false;
  }
  if (env_.auth.permits(auth_, permission, topic, channel, remote_)) return true;
  const bool publishes = permission == AuthGrants::Permission::publish;
  fail_request(publishes ? publish_to(topic) : subscription_to(topic, channel), auth_refusal(), now, access::Cause::denied);
  return false;
}

void Session::leave_auth() {
  if (auth_wait_ != AuthWait::none || renewing_) env_.auth.cancel(slot_);
  auth_wait_ = AuthWait::none;
  renewing_ = false;
  env_.auth.release(auth_, env_.turn.now().wall);
  secret_ = {};
  release_control(std::exchange(auth_charge_, 0));
}

}  // namespace rq::broker
