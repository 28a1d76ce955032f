// The responses to a worker that both the proxy and the Broker make.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/http/response.h"

namespace rq::pull {

http::Response no_message(bool lacks_topic);
http::Response lease_over();
http::Response unavailable(std::string_view why);  // 503; the request is safe to repeat

http::Response watch_response(std::uint64_t waiting, bool lacks_topic);
std::optional<std::uint64_t> waiting_of(std::string_view watch_body);

}  // namespace rq::pull
