// What may keep clients out of a Broker or a proxy that is otherwise well. Both report it in the same form.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

namespace rq::wire {

struct AccessState {
  static constexpr std::int64_t kExpiresSoonSeconds = 14 * 86'400;

  std::optional<std::int64_t> users_crc32c{};                  // of the users file in force
  std::string users_error{};                                   // why the current content of that file is ignored
  std::optional<std::int64_t> certificate_expires_at{};        // Unix seconds
  std::optional<std::int64_t> certificate_lifetime_seconds{};  // An older program does not report it.
  std::string certificate_lacks{};  // a Broker's broadcast address, if its certificate is not valid for it
  // At most one of the two counts is above 0.
  std::uint64_t refused_in_a_row = 0;  // clients, if it seems to admit nobody
  std::uint64_t partly_refused = 0;    // clients in a row, if other clients are served or the fault may be their own
  std::string refusal{};               // the cause of the latest of those
  std::uint64_t refusals_total = 0;    // since the start
  bool clients_at_fault = false;       // Those refusals are for what the clients have sent, such as their credentials.

  bool certificate_expired(std::int64_t now_seconds) const {
    return certificate_expires_at && *certificate_expires_at <= now_seconds;
  }
  // cert-manager renews a certificate when a third of its lifetime is left, so one that is renewed in time is never named.
  bool certificate_expires_soon(std::int64_t now_seconds) const {
    if (!certificate_expires_at || certificate_expired(now_seconds)) return false;
    const std::int64_t notice = std::min(kExpiresSoonSeconds, certificate_lifetime_seconds.value_or(INT64_MAX) / 4);
    return *certificate_expires_at <= now_seconds + std::max<std::int64_t>(0, notice);
  }

  bool operator==(const AccessState&) const = default;
};

}  // namespace rq::wire
