// IDENTIFY: decoding the JSON body, checking it against the Broker's limits, and the reply.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace rq::nsq {

// What a client asked for. Absent fields and nulls are 0, false or empty.
struct Identify {
  std::string client_id, hostname, user_agent;  // valid UTF-8, at most kIdentifyTextBytesMax
  bool feature_negotiation = false;
  std::int64_t heartbeat_interval = 0;     // ms; 0 keeps the default, -1 switches heartbeats off
  std::int64_t output_buffer_timeout = 0;  // ms; 0 keeps, -1 off
  std::int64_t output_buffer_size = 0;     // bytes; 0 keeps, -1 unbuffered
  std::int32_t sample_rate = 0;            // percent; 0 = everything
  std::int64_t msg_timeout = 0;            // ms; 0 = the Broker's default
  bool tls_v1 = false, snappy = false, deflate = false;
  std::int64_t deflate_level = 0;  // <= 0: 6
  bool asks_start_id = false;      // The reply shall name this run of the Broker, as its HTTP port does.
  bool reject = false;             // The client wants to use REJ.
  bool attributes = false;         // It wants those of each message before its body (core/base/attributes.h).
  std::int64_t rate_per_hour = 0;  // The consumer starts at most so many jobs. It only informs `doctor`; 0 = no limit.
  bool via_proxy = false;          // the peer is a proxy or Gateway, and understands the frames of core/nsq/rejections.h
  bool reads_subcodes = false;     // That proxy removes the subcode from an error frame.
  bool follows_auth = false;       // That proxy would go on reading the responses after AUTH.
  bool follows_tls = false;        // It would do so inside TLS too, and wants TLS only on that condition.
  // The client fails all its pending publishes at an error frame and gives later responses to newer publishes, so nothing may
  // follow a publish error. The decoder sets this for pynsq, and a proxy passes it on under this name.
  bool fails_all_on_error = false;
};
inline constexpr std::size_t kIdentifyTextBytesMax = 1'024;
inline constexpr std::int64_t kRatePerHourMax = 3'600'000'000;
inline constexpr std::uint32_t kJsonDepthMax = 32;

// False when the body does not decode: E_BAD_BODY IDENTIFY failed to decode JSON body.
bool decode_identify(std::string_view json, Identify& out);
// The body of an IDENTIFY that asks for the same, but for neither TLS nor compression.
std::string encode_plain_identify(const Identify& wish);

struct IdentifyLimits {
  std::int64_t heartbeat_ms = 30'000, max_heartbeat_ms = 60'000;
  std::int64_t output_buffer_timeout_ms = 250, min_output_buffer_timeout_ms = 25, max_output_buffer_timeout_ms = 30'000;
  std::int64_t output_buffer_size = 16'384, max_output_buffer_size = 65'536;
  std::int64_t msg_timeout_ms = 60'000, max_msg_timeout_ms = 900'000;
  std::int64_t max_deflate_level = 6;
  std::int64_t max_rdy_count = 2'500;
  std::int64_t max_req_timeout_ms = 3'600'000;
  bool snappy_enabled = true, deflate_enabled = true;  // by configuration
  bool tls_available = false;                          // a certificate is configured
  bool auth_required = false;
  bool asks_for_certificates = false;  // of its TLS clients
};

// What holds for the connection afterwards.
struct Negotiated {
  std::int64_t heartbeat_ms = 30'000;  // -1: off
  std::int64_t output_buffer_timeout_ms = 250;
  std::int64_t output_buffer_size = 16'384;
  std::int32_t sample_rate = 0;
  std::int64_t msg_timeout_ms = 60'000;
  bool tls = false, snappy = false, deflate = false;
  std::int64_t deflate_level = 6;
  bool reject = false, attributes = false;
  bool followed = false;  // The Broker agrees to follows_auth, or to follows_tls.
};
inline constexpr std::string_view kFollowed = R"(,"followed":true)";  // That is then a part of its reply.
inline constexpr std::int32_t kFollowedBodyBytesMax = 16 * 1024;      // A proxy tunnels a longer IDENTIFY or AUTH instead.

struct IdentifyError {
  enum class Limit : std::uint8_t { none, heartbeat, output_buffer_timeout, output_buffer_size, msg_timeout };
  std::string text;           // of the whole frame
  Limit limit = Limit::none;  // that the wish is outside of
};

Negotiated defaults(const IdentifyLimits& limits);
// `current` are the settings before this IDENTIFY: fields that it leaves out keep them.
std::expected<Negotiated, IdentifyError> negotiate(const Identify& wish, const Negotiated& current, const IdentifyLimits& limits);
// The JSON object that answers it.
std::string identify_reply(const Negotiated& granted, const IdentifyLimits& limits, std::string_view start_id = {});
// The NSQ version that clients see: nsqd's, so that those which gate features on it find them, and this program's behind it.
std::string_view server_version();

}  // namespace rq::nsq
