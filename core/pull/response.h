// The responses to a worker that both the proxy and the Broker make.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "core/http/response.h"

namespace rq::pull {

// Why a receipt no longer counts.
enum class Ending : std::uint8_t {
  answered,  // An earlier finish, requeue or reject of it is durable.
  expired,
  limit,    // It was extended up to the longest lease.
  removed,  // by a cancellation, a rewind, a TTL, or by emptying or deleting its Channel
  unknown,
};

// What became of one receipt of a request.
struct Result {
  std::optional<Ending> ending{};          // With one, nothing has changed.
  std::optional<std::int64_t> lease_ms{};  // that remain after an extension
};

http::Response no_message(bool lacks_topic);
http::Response lease_over(Ending ending = Ending::unknown);
http::Response receipt_response(const Result& result);
http::Response receipts_response(std::span<const Result> results);
std::uint64_t successes_in(std::string_view results);  // the body of a receipts_response()
http::Response unavailable(std::string_view why);      // 503; the request is safe to repeat

// The 403 of a Broker without queue.http_consumers. The proxy adds which one it is.
http::Response switched_off(std::string_view broker = {});
bool says_switched_off(const http::Response& response);

http::Response watch_response(std::uint64_t waiting, bool lacks_topic);
std::optional<std::uint64_t> waiting_of(std::string_view watch_body);

}  // namespace rq::pull
