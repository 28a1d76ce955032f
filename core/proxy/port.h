// The two protocols in which the proxy reaches a Broker. HTTPS counts as HTTP.
#pragma once

#include <cstdint>

namespace rq::proxy {

enum class Port : std::uint8_t { tcp, http };

}  // namespace rq::proxy
