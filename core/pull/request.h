// The requests of a worker that pulls over HTTP, as the proxy and the Broker both read them.
#pragma once

#include <compare>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/http/response.h"
#include "core/wire/message_ids.h"

namespace rq::pull {

// A watch is the proxy's own request. It takes nothing, and responds once a receive would succeed.
enum class Verb : std::uint8_t { receive, watch, finish, requeue, reject, extend };

constexpr bool waits(Verb verb) { return verb == Verb::receive || verb == Verb::watch; }
constexpr bool has_error_text(Verb verb) { return verb == Verb::requeue || verb == Verb::reject; }

std::optional<Verb> verb_of(std::string_view path);

inline constexpr std::int64_t kWaitMsMax = 20'000;
// Shorter than the default timeouts of HTTP clients. A load balancer may keep a receive open after its client has given up, and
// that receive would take a job.
inline constexpr std::int64_t kWaitMsDefault = 2'000;
inline constexpr std::int64_t kLeaseMsMin = 1'000;      // A smaller number is probably meant as seconds.
inline constexpr std::uint32_t kBodyBytesKept = 1'024;  // of a request; an error text is cut far below that
inline constexpr std::uint32_t kBatchMax = 100;         // messages of one receive, and receipts of one request

inline constexpr std::string_view kIdHeader = "X-RustQueue-Message-Id", kAttemptsHeader = "X-RustQueue-Attempts";
inline constexpr std::string_view kReceiptHeader = "X-RustQueue-Receipt", kLeaseHeader = "X-RustQueue-Lease";
inline constexpr std::string_view kTimestampHeader = "X-RustQueue-Timestamp";
inline constexpr std::string_view kKeyHeader = "X-RustQueue-Key", kTraceparentHeader = "X-RustQueue-Traceparent";
inline constexpr std::string_view kLastAttemptHeader = "X-RustQueue-Last-Attempt", kRunAloneHeader = "X-RustQueue-Run-Alone";
inline constexpr std::string_view kWaitingHeader = "X-RustQueue-Waiting", kNoTopicHeader = "X-RustQueue-No-Topic";
// A watch has this header while the proxy takes the Broker for an owner. If the Topic is gone, the Broker says so at once.
inline constexpr std::string_view kExpectsTopicHeader = "X-RustQueue-Expects-Topic";
inline constexpr std::string_view kShortenedHeader = "X-RustQueue-Defer-Shortened";  // the delay that a requeue got instead
// With a receive, the proxy passes on the worker's address.
inline constexpr std::string_view kWorkerHeader = "X-RustQueue-Worker";
// The proxy passes on `max` in this header. The Broker then lists the batch's receipts in the second one, so the proxy never
// has to parse a batch.
inline constexpr std::string_view kMaxHeader = "X-RustQueue-Max", kReceiptsHeader = "X-RustQueue-Receipts";
inline constexpr std::string_view kBrokerHeader = "X-RustQueue-Broker";  // Receipts that share it can share a request.

// Names one delivery. No other delivery has the same, also after a restart.
struct Receipt {
  static constexpr std::size_t kTextBytes = 50;
  std::uint64_t message_id = 0, start_id = 0, lease = 0;

  static std::optional<Receipt> parse(std::string_view text);
  std::string text() const;
  void append_to(std::string& out) const;
  std::uint64_t node_id() const { return wire::node_of(message_id); }
  auto operator<=>(const Receipt&) const = default;
};

// Lists of receipts are separated by commas.
std::optional<std::vector<Receipt>> parse_receipts(std::string_view text);
std::string receipts_text(const std::vector<Receipt>& receipts);

std::optional<std::uint32_t> parse_max(std::string_view text);

struct Request {
  Verb verb = Verb::receive;
  std::string topic{}, channel{};
  std::int64_t wait_ms = kWaitMsDefault;
  std::optional<std::int64_t> lease_ms{};  // Only the Broker knows its default and its maximum.
  std::int64_t defer_ms = 0;
  std::vector<Receipt> receipts{};       // distinct, and all of one Broker
  bool lists_receipts = false;           // It came with `receipts`, so the response is a list too.
  std::optional<std::uint32_t> max{};    // With it, the response is a batch.
  std::optional<bool> counts_attempt{};  // of a requeue; false gives the job back
  bool pauses_key = false;               // of a requeue, for its delay

  std::string target() const;  // parse() reads the same request from it
  bool operator==(const Request&) const = default;
};

// The error is the response. A body is refused unless it is an error text, because `curl -d wait=0` would be ignored.
std::expected<Request, http::Response> parse(Verb verb, std::string_view query, std::string_view body);

}  // namespace rq::pull
