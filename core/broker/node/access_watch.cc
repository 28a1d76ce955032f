#include "core/broker/node/access_watch.h"

#include <utility>

#include "core/base/host_port.h"
#include "core/base/utc.h"

namespace rq::broker {

void AccessWatch::refused(std::string_view peer, std::string_view cause, Blame blame, Instant now) {
  ++series_.refusals;
  if (series_.hosts.size() < kHostsMin) series_.hosts.emplace(host_of(peer));
  series_.cause = cause;
  series_.blame = blame;
  series_.latest = now;
}

void AccessWatch::tick(Now now) {
  if (now.mono - series_.latest >= kMemoryNs) series_ = {};
  const std::optional<io::Validity> validity = host_.net.certificate_validity();
  if (!validity) return;
  const WallTime* expiry = &validity->expires;
  const std::int64_t seconds_left = expiry->ns / kSecond - now.wall.ns / kSecond;
  const bool was_expired = std::exchange(expired_, seconds_left <= 0);
  if (seconds_left > wire::AccessState::kExpiresSoonSeconds || (expired_ == was_expired && now.mono < remind_at_)) return;
  remind_at_ = now.mono + kReminderNs;
  const std::string fields = "expires=" + rfc3339_seconds(expiry->ns / kSecond) + " key=security.tls.certificate_file";
  if (expired_) return host_.log.log(io::Level::error, "certificate_expired", fields);
  host_.log.log(io::Level::warn, "certificate_expires_soon", fields);
}

wire::AccessState AccessWatch::state(bool has_clients) const {
  wire::AccessState out;
  if (const auto validity = host_.net.certificate_validity()) out.certificate_expires_at = validity->expires.ns / kSecond;
  if (refusing() && (!has_clients || series_.blame == Blame::broker || series_.hosts.size() == kHostsMin)) {
    out.refused_in_a_row = series_.refusals;
    out.refusal = series_.cause;
  }
  return out;
}

}  // namespace rq::broker
