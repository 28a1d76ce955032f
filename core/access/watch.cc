#include "core/access/watch.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/check.h"
#include "core/base/host_port.h"
#include "core/base/json_writer.h"
#include "core/base/utc.h"

namespace rq::access {

// --- clients

void Watch::Series::add(const Refusal& refusal, Instant now) {
  if (refusals++ == 0) began = now;
  latest = now;
  blame = refusal.blame;
  cause = refusal.cause;
  auth_server_failed = refusal.auth_server_failed;
  if (blame == Blame::server) return;
  const std::string_view host = host_of(refusal.peer);
  if (hosts.size() < kHostsMin) hosts.emplace(host);
  if (!host.empty()) cause += fmt::format(" (the latest came from {})", host);
}

void Watch::admitted(bool tls) {
  failures_ = denials_ = {};
  if (tls) with_tls_ = {};
}

void Watch::refused(const Refusal& refusal, Instant now) {
  RQ_CHECK(!refusal.cause.empty());
  ++refusals_total_;
  if (refusal.blame == Blame::client) return denials_.add(refusal, now);
  failures_.add(refusal, now);
  if (refusal.tls) with_tls_.add(refusal, now);
}

void Watch::grant_renewed() {
  for (Series* series : {&failures_, &with_tls_})
    if (series->auth_server_failed) *series = {};
}

void Watch::checked_http_publish(std::string_view peer, bool has_valid_token, Instant now) {
  if (!has_valid_token) return over_http_.add({peer, "an HTTP publish had no valid token", Blame::client}, now);
  if (over_http_.refusals > 0) over_http_ = {};
}

void Watch::checked_https_handshake(std::string_view peer, std::string_view failure, Instant now) {
  if (!failure.empty()) return over_https_.add({peer, fmt::format("on the HTTPS port, {}", failure), Blame::either_side}, now);
  if (over_https_.refusals > 0) over_https_ = {};
}

void Watch::note_holders(const Holders& holders, Instant now) {
  recount_at_ = now + kRecountNs;
  const auto most = std::ranges::max_element(holders, {}, &Holders::value_type::second);
  holder_ = most == holders.end() ? "nobody" : most->first;
  held_ = most == holders.end() ? 0 : most->second;
}

void Watch::refuse_at_limit(io::StreamId stream, Instant now) {
  const std::uint64_t limit = settings_.connections_max;
  if (!std::exchange(at_limit_, true))
    host_.log.log(io::Level::warn, "connection_limit",
                  fmt::format("limit={} peer={} key={} holder={} holds={}", limit, host_.net.info(stream).address,
                              settings_.limit_key, json_quoted(holder_), held_));
  const std::string cause = fmt::format("all {} connections that {} allows are open, and {} holds {} of them", limit,
                                        settings_.limit_key, holder_, held_);
  refused({.peer = {}, .cause = cause}, now);
}

void Watch::tick(const io::Listener& listener, std::uint64_t open, Now now) {
  if (now.mono < tick_at_) return;
  ticked_at_ = now.mono;
  tick_at_ = now.mono + kSecond;
  if (open < settings_.connections_max - settings_.connections_max / 10 && std::exchange(at_limit_, false)) failures_ = {};
  if (listener.cannot_accept()) refused({.peer = {}, .cause = "accept fails, usually because `ulimit -n` is too low"}, now.mono);
  for (Series* series : {&failures_, &denials_, &with_tls_, &over_http_, &over_https_})
    if (now.mono - series->latest >= kMemoryNs) *series = {};
  requests_.expire(now.mono);
  remind_of_certificate(now);
}

bool Watch::refusing() const { return failures_.counts() || denials_.counts(); }

wire::AccessState Watch::state(bool has_clients) const {
  wire::AccessState out = certificate_state();
  out.refusals_total = refusals_total_;
  out.failing_requests = requests_.report(ticked_at_);
  // The first series that is an outage is reported, or else the first that counts.
  const auto report = [&](const Series& series, bool outage, std::string_view remark = {}) {
    if (!series.counts() || out.refused_in_a_row > 0 || (out.partly_refused > 0 && !outage)) return;
    out.refused_in_a_row = outage ? series.refusals : 0;
    out.partly_refused = outage ? 0 : series.refusals;
    out.clients_at_fault = series.blame == Blame::client;
    out.refusal = fmt::format("{}{}", series.cause, remark);
    // After a cure, no client may come for a while.
    if (const std::int64_t age_ns = ticked_at_ - series.latest; age_ns >= kStaleNs)
      out.refusal += fmt::format("; the last refusal was {} s ago", age_ns / kSecond);
  };
  report(failures_, !has_clients || failures_.blame == Blame::server || failures_.hosts.size() == kHostsMin);
  if (with_tls_.latest - with_tls_.began >= kTlsPatienceNs)
    report(with_tls_, with_tls_.blame == Blame::server, "; only clients without TLS are admitted");
  report(denials_, !has_clients && settings_.checks_credentials);
  report(over_http_, false);
  report(over_https_, false);
  return out;
}

// --- the certificate

wire::AccessState Watch::certificate_state() const {
  wire::AccessState out;
  const std::optional<io::Validity> validity = host_.net.certificate_validity();
  if (!validity) return out;
  out.certificate_expires_at = validity->expires.ns / kSecond;
  out.certificate_lifetime_seconds = std::max<std::int64_t>(0, validity->lifetime_seconds());
  if (!settings_.host.empty() && !host_.net.certificate_proves(settings_.host)) out.certificate_lacks = settings_.host;
  return out;
}

void Watch::remind_of_certificate(Now now) {
  const wire::AccessState state = certificate_state();
  const std::int64_t seconds = now.wall.ns / kSecond;
  const bool was_expired = std::exchange(expired_, state.certificate_expired(seconds));
  if (was_expired && !expired_) failures_ = with_tls_ = over_https_ = {};
  if (!expired_ && !state.certificate_expires_soon(seconds)) return;
  if (expired_ == was_expired && now.mono < remind_at_) return;
  remind_at_ = now.mono + kReminderNs;
  const std::string fields =
      fmt::format("expires={} key={}", rfc3339_seconds(*state.certificate_expires_at), settings_.certificate_key);
  if (expired_) return host_.log.log(io::Level::error, "certificate_expired", fields);
  host_.log.log(io::Level::warn, "certificate_expires_soon", fields);
}

}  // namespace rq::access
