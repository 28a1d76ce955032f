// The error frames with which a Broker promises that it has not stored a publish and never will. Only these allow a retry on
// another Broker.
#pragma once

#include <string_view>

namespace rq::nsq {

// The last frame of a stopping Broker to a proxy. It rejects every publish that has no response yet.
inline constexpr std::string_view kClosing = "E_DRAINING closing";
// Ends a rejection sent to a proxy when the Broker is configured to disconnect producers instead of sending them the error.
inline constexpr std::string_view kDisconnectSuffix = " [disconnect]";

// The Broker is going away, so the rejection says nothing about the other Brokers.
inline bool is_departure(std::string_view error) { return error.starts_with("E_DRAINING") || error.starts_with("E_CLOSING"); }
inline bool is_rejection(std::string_view error) {
  return is_departure(error) || error.starts_with("E_THROTTLED") || error.starts_with("E_PUB_RETRY");
}

}  // namespace rq::nsq
