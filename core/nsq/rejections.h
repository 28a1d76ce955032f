// The error frames with which a Broker promises that it has not stored a publish and never will. Only these allow a retry on
// another Broker.
#pragma once

#include <string_view>

namespace rq::nsq {

// The last frame of a stopping Broker to a proxy. It rejects every publish that has no response yet.
inline constexpr std::string_view kClosing = "E_DRAINING closing";
// Ends a rejection sent to a proxy when the Broker is configured to disconnect producers instead of sending them the error.
inline constexpr std::string_view kDisconnectSuffix = " [disconnect]";

// The detail of an HTTP 503 E_STORAGE that precedes every write. Released proxies know it only by this text, so it cannot change.
inline constexpr const char* kStillOpening = "the data directory is being opened";

// The Broker is going away, so the rejection says nothing about the other Brokers.
inline bool is_departure(std::string_view error) { return error.starts_with("E_DRAINING") || error.starts_with("E_CLOSING"); }
inline bool is_rejection(std::string_view error) {
  return is_departure(error) || error.starts_with("E_THROTTLED") || error.starts_with("E_PUB_RETRY");
}

// The Topic has reached its size limit on this Broker, which still accepts every other Topic. It ends an E_THROTTLED frame, and
// is the detail of an HTTP 429.
inline constexpr std::string_view kTopicFull = "topic is full";
// Likewise, but the Broker refuses only the delayed publishes of this Topic.
inline constexpr std::string_view kTooManyDelays = "too many delayed messages";

// The Topic is fenced. The publish is not stored either, but every other Broker would refuse it too.
inline constexpr std::string_view kTopicFenced = "topic is tombstoned";
inline bool is_fence(std::string_view error) {
  const bool failed =
      error.starts_with("E_PUB_FAILED ") || error.starts_with("E_MPUB_FAILED ") || error.starts_with("E_DPUB_FAILED ");
  return failed && error.ends_with(kTopicFenced);
}

}  // namespace rq::nsq
