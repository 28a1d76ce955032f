// A refusal carries the key of the setting that is behind it. Clients compare the texts of NSQ's errors, so those cannot name it,
// and the log does. A key is a literal, or several of them between commas. It is empty if no setting would change the response.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "core/access/watch.h"
#include "core/broker/node/admission.h"
#include "core/http/response.h"
#include "core/io/ports.h"
#include "core/nsq/rejections.h"
#include "core/queue/api/events.h"

namespace rq::broker {

inline constexpr std::string_view kMessageBytesKey = "queue.max_message_bytes", kBodyBytesKey = "limits.max_body_bytes";
inline constexpr std::string_view kPublishBudgetKey = "limits.node_publish_inflight_bytes";
inline constexpr std::string_view kAuthKeys = "security.auth_http_addresses,security.users_file";

// Most errors have no key, so a text or a response converts to these two.
struct ErrorFrame {
  ErrorFrame() = default;
  ErrorFrame(const char* literal) : text(literal) {}
  ErrorFrame(std::string whole, std::string_view setting = {}, nsq::Subcode code = nsq::Subcode::none)
      : text(std::move(whole)), key(setting), subcode(code) {}

  std::string text;
  std::string_view key;
  nsq::Subcode subcode = nsq::Subcode::none;
  std::uint16_t home = 0;  // of Subcode::not_home
};

struct HttpRefusal {
  HttpRefusal(http::Response error, std::string_view setting = {}) : response(std::move(error)), key(setting) {}

  http::Response response;
  std::string_view key;
};

// These are about a request that the Engine has refused.
std::string_view key_of(queue::Limit limit, const Gates& gates);
nsq::Subcode subcode_of(const queue::Outcome& outcome);
access::Cause cause_of(queue::Code code);

// Logs `refused_by_setting` unless `key` is empty. The log throttles it, like every warning.
void log_refusal(io::Host& host, std::string_view key);

// Adds a refused publish or subscription to the record that `doctor` reads. `error` is a frame or the body of an HTTP error. It
// is only shown, with its key.
void record_failure(access::Watch& watch, const access::Request& request, access::Cause cause, std::string_view error,
                    std::string_view key, Instant now);

http::Response error_with_subcode(int status, std::string_view code, std::string_view detail, nsq::Subcode subcode,
                                  std::uint16_t home = 0);
HttpRefusal disk_pressure_refusal(const Gates& gates);

}  // namespace rq::broker
