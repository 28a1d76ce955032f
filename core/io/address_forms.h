// Addresses that the Net port takes besides "ip:port".
#pragma once

#include <cstddef>
#include <string_view>

namespace rq::io {

// For listen(): "unix:PATH" is a Unix socket, and "unix:@NAME" one in the abstract namespace. The file is removed with the
// listener. A socket file on which nobody listens is replaced, and any other file is Errc::bad_address. The simulator has none.
inline constexpr std::string_view kUnixForm = "unix:";
inline constexpr std::size_t kUnixPathBytesMax = 107;

// For connect(): "udp:ip:port" gives a stream on which each write is one datagram. A write can fail because an earlier datagram
// was refused, and the stream stays usable. The simulator carries the bytes to a listener, as it does for TCP.
inline constexpr std::string_view kUdpForm = "udp:";

}  // namespace rq::io
