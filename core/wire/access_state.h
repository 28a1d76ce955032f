// What may keep clients out of a Broker or a proxy that is otherwise well. Both report it in the same form.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace rq::wire {

// Publishes or subscriptions for one name that a Broker keeps refusing. Its texts are short and have no control characters.
struct FailingRequests {
  static constexpr const char *kPublish = "publish", *kSubscribe = "subscribe";

  std::string operation{}, topic{}, channel{};  // An invalid name is in quotes.
  std::string user{};                           // only if that user lacks the grant
  std::string error{};                          // of the latest, as the client got it
  std::uint64_t failures = 0;
  std::uint64_t seconds = 0, idle_seconds = 0;  // from the first failure to the latest, and since the latest

  bool operator==(const FailingRequests&) const = default;
};

struct AccessState {
  static constexpr std::int64_t kExpiresSoonSeconds = 14 * 86'400;

  std::optional<std::int64_t> users_crc32c{};            // of the users file in force
  std::string users_error{};                             // why the current content of that file is ignored
  std::optional<std::int64_t> certificate_expires_at{};  // Unix seconds
  std::optional<std::int64_t> certificate_lifetime_seconds{};
  std::string certificate_lacks{};  // a Broker's broadcast address, if its certificate is not valid for it
  // At most one of the two counts is above 0.
  std::uint64_t refused_in_a_row = 0;  // clients, if it seems to admit nobody
  std::uint64_t partly_refused = 0;    // clients in a row, if other clients are served or the fault may be their own
  std::string refusal{};               // the cause of the latest of those
  std::uint64_t refusals_total = 0;    // since the start
  bool clients_at_fault = false;       // Those refusals are for what the clients have sent, such as their credentials.
  std::vector<FailingRequests> failing_requests{};  // of clients that were admitted; only a Broker has them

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
