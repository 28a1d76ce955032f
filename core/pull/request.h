// The requests of a worker that pulls over HTTP, as the proxy and the Broker both read them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tl/expected.hpp>

#include "core/http/response.h"

namespace rq::pull {

// A watch is the proxy's own request. It takes nothing, and responds once a receive would succeed.
enum class Verb : std::uint8_t { receive, watch, finish, requeue, reject, extend };

constexpr bool waits(Verb verb) { return verb == Verb::receive || verb == Verb::watch; }
constexpr bool has_error_text(Verb verb) { return verb == Verb::requeue || verb == Verb::reject; }

std::optional<Verb> verb_of(std::string_view path);

inline constexpr std::int64_t kWaitMsMax = 20'000;
inline constexpr std::int64_t kLeaseMsMin = 1'000;      // A smaller number is probably meant as seconds.
inline constexpr std::uint32_t kBodyBytesKept = 1'024;  // of a request; an error text is cut far below that

inline constexpr std::string_view kIdHeader = "X-RustQueue-Message-Id", kAttemptsHeader = "X-RustQueue-Attempts";
inline constexpr std::string_view kReceiptHeader = "X-RustQueue-Receipt", kLeaseHeader = "X-RustQueue-Lease";
inline constexpr std::string_view kTimestampHeader = "X-RustQueue-Timestamp";
inline constexpr std::string_view kWaitingHeader = "X-RustQueue-Waiting", kNoTopicHeader = "X-RustQueue-No-Topic";
// The proxy passes on the worker's address. An older proxy does not, and would send the request to any one Broker.
inline constexpr std::string_view kWorkerHeader = "X-RustQueue-Worker";

// Names one delivery. No other delivery has the same, also after a restart.
struct Receipt {
  std::uint64_t message_id = 0, start_id = 0, lease = 0;

  static std::optional<Receipt> parse(std::string_view text);
  std::string text() const;
  bool operator==(const Receipt&) const = default;
};

struct Request {
  Verb verb = Verb::receive;
  std::string topic{}, channel{};
  std::int64_t wait_ms = kWaitMsMax;
  std::optional<std::int64_t> lease_ms{};  // Only the Broker knows its default and its maximum.
  std::int64_t defer_ms = 0;
  Receipt receipt{};

  std::string target() const;  // parse() reads the same request from it
  bool operator==(const Request&) const = default;
};

// The error is the response. A body is refused unless it is an error text, because `curl -d wait=0` would be ignored.
tl::expected<Request, http::Response> parse(Verb verb, std::string_view query, std::string_view body);

}  // namespace rq::pull
