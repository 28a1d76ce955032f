// Keeps web pages away from a server that asks for no credential. Any page that is open in a developer's browser can send
// requests to loopback, or into the office's network.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "core/http/request_parser.h"

namespace rq::http {

// Browsers name the page's origin in every request that can change something, and other clients send no Origin.
bool is_from_foreign_page(const Request& request, std::span<const std::string> allowed_origins);

// A page can point its own domain at this server, and then read responses without sending an Origin (DNS rebinding). Only the
// Host gives that away. Nobody can register an IP address or a name without a dot, so those are never foreign. `host` is the
// value of such a header, and the hosts of `allowed_origins` count as the server's own names.
bool is_foreign_host(std::string_view host, std::span<const std::string> own_names, std::span<const std::string> allowed_origins);

}  // namespace rq::http
