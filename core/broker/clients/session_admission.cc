// What a session tells the Broker's record of admitted and refused clients and requests (core/access/watch.h).
#include <fmt/format.h>

#include <utility>

#include "core/base/host_port.h"
#include "core/broker/clients/session.h"
#include "core/broker/node/refusals.h"

namespace rq::broker {

bool Session::admitted() const {
  if (phase_ != Phase::commands) return false;
  if (env_.auth.enabled()) return auth_ && !auth_.revoked();
  return peer_.tls || (!env_.config.security.tls.required && first_done_ && !settings_.tls);
}

// Only a client's first success counts. What an old connection does says nothing about new ones.
void Session::note_admission() {
  if (admission_noted_ || !admitted()) return;
  admission_noted_ = true;
  env_.access.admitted(peer_.tls);
}

void Session::note_refusal(access::Blame blame, std::string_view cause, bool auth_server_failed) {
  env_.access.refused({remote_, cause, blame, settings_.tls || peer_.tls, auth_server_failed}, env_.turn.now().mono);
}

void Session::note_verdict(AuthVerdict verdict, AuthWait wait) {
  switch (verdict) {
    case AuthVerdict::granted:
      if (wait == AuthWait::renewal) env_.access.grant_renewed();
      return;
    case AuthVerdict::denied:
      return note_refusal(access::Blame::client, "the client's secret was denied");
    case AuthVerdict::failed:
      return note_refusal(access::Blame::server, "no auth server gave a valid answer", true);
    case AuthVerdict::overloaded:
      return note_refusal(access::Blame::server, "limits.auth_memory_bytes is used up");
  }
}

access::Request Session::publish_to(std::string_view topic) const {
  return {access::Request::Operation::publish, topic, {}, auth_ ? std::string_view(auth_->identity()) : ""};
}

access::Request Session::subscription_to(std::string_view topic, std::string_view channel) const {
  return {access::Request::Operation::subscribe, topic, channel, auth_ ? std::string_view(auth_->identity()) : ""};
}

void Session::note_failure(const access::Request& request, const ErrorFrame& error, access::Cause cause) {
  record_failure(env_.access, request, cause, error.text, error.key, env_.turn.now().mono);
}

void Session::fail_request(const access::Request& request, ErrorFrame error, Now now, access::Cause cause) {
  note_failure(request, error, cause);
  fail(std::move(error), now);
}

// A proxy passes on the name that its client gives.
std::string Session::origin() const {
  constexpr std::size_t kNameBytesMax = 253;
  const std::string_view host = host_of(remote_);
  if (!via_proxy_) return std::string(host);
  const bool usable = !hostname_.empty() && hostname_.size() <= kNameBytesMax;
  return fmt::format("{} behind the proxy at {}", usable ? std::string_view(hostname_) : "a client", host);
}

}  // namespace rq::broker
