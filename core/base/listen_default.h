// Where a server listens if nobody has given it an address. An open queue must not be reachable from the network by accident, so
// that is loopback. Inside a container, loopback reaches nobody, so the images set this variable to "true".
#pragma once

#include <string_view>

namespace rq {

inline constexpr std::string_view kListenEverywhereVariable = "RUSTQUEUE_LISTEN_EVERYWHERE";

// Whether only this machine can reach a host, which is "localhost" or an IP address. An IPv6 address may have brackets.
bool is_loopback_host(std::string_view host);

}  // namespace rq
