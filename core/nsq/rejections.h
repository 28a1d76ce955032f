// The error frames with which a Broker promises that it has not stored a publish and never will. Only these allow a retry on
// another Broker.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace rq::nsq {

// The last frame of a stopping Broker to a proxy. It rejects every publish that has no response yet.
inline constexpr std::string_view kClosing = "E_DRAINING closing";
// Ends a rejection sent to a proxy when the Broker is configured to disconnect producers instead of sending them the error.
inline constexpr std::string_view kDisconnectSuffix = " [disconnect]";

inline std::string_view code_of(std::string_view error) { return error.substr(0, error.find(' ')); }

// The Broker is going away, so the rejection says nothing about the other Brokers.
inline bool is_departure(std::string_view error) { return error.starts_with("E_DRAINING") || error.starts_with("E_CLOSING"); }
inline bool is_rejection(std::string_view error) {
  return is_departure(error) || error.starts_with("E_THROTTLED") || error.starts_with("E_PUB_RETRY");
}

// What an error's code leaves open, and another program needs to know.
enum class Subcode : std::uint8_t {
  none,
  topic_full,           // of E_THROTTLED. The Topic is at its size limit on this Broker, which still accepts every other Topic.
  too_many_delays,      // Likewise, but the Broker refuses only the delayed publishes of this Topic.
  fenced,               // of E_PUB_FAILED and its like. The publish is not stored, but every other Broker would refuse it too.
  opening,              // of an HTTP 503 E_STORAGE that precedes every write
  no_room_for_copies,   // of E_THROTTLED, for a move or a redrive of dead letters
  not_home,             // of E_THROTTLED. Only the Topic's home takes its publishes, and its node ID comes with the subcode.
  pulling_off,          // of the HTTP 403 for a worker's request
  too_many_unique_ids,  // of E_THROTTLED. The Broker refuses only publishes with new unique IDs.
};
std::string_view name_of(Subcode subcode);     // empty for none
Subcode subcode_named(std::string_view name);  // none for an unknown one

// Only a proxy that has asked with `reads_subcodes` gets a subcode before an error frame, as in "[topic_full] E_THROTTLED ...".
// It removes that, so an NSQ client never sees one. A home is named as in "[not_home=2] E_THROTTLED ...".
std::string with_subcode(Subcode subcode, std::string_view error, std::uint16_t home = 0);
std::uint16_t home_in(std::string_view frame);  // 0 if its subcode names none
Subcode take_subcode(std::string_view& frame);  // leaves the frame that the client gets

}  // namespace rq::nsq
