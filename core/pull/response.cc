#include "core/pull/response.h"

#include <fmt/format.h>

#include <charconv>

#include "core/pull/request.h"

namespace rq::pull {
namespace {
constexpr std::string_view kWatchPrefix = R"({"waiting":)";
}  // namespace

http::Response no_message(bool lacks_topic) {
  http::Response response = http::empty_response();
  response.status = 204;
  if (lacks_topic) response.headers.add(kNoTopicHeader, "true");
  return response;
}

http::Response lease_over() {
  return http::error_response(410, "E_LEASE_OVER",
                              "nothing changed: the lease has run out, was answered before, belongs to another Channel, "
                              "or was ended by a restart, a rewind or a cancel");
}

http::Response unavailable(std::string_view why) {
  http::Response response = http::error_response(503, "E_UNAVAILABLE", why);
  response.headers.add("Retry-After", "1");
  return response;
}

http::Response watch_response(std::uint64_t waiting, bool lacks_topic) {
  http::Response response = http::json_response(fmt::format("{}{}}}", kWatchPrefix, waiting));
  if (lacks_topic) response.headers.add(kNoTopicHeader, "true");
  return response;
}

// A later release may add members behind the first.
std::optional<std::uint64_t> waiting_of(std::string_view watch_body) {
  if (!watch_body.starts_with(kWatchPrefix)) return std::nullopt;
  std::uint64_t waiting = 0;
  const auto result = std::from_chars(watch_body.data() + kWatchPrefix.size(), watch_body.data() + watch_body.size(), waiting);
  return result.ec == std::errc() ? std::optional(waiting) : std::nullopt;
}

}  // namespace rq::pull
