// Tells which setting is behind a refusal. Clients compare the texts of NSQ's errors, so those cannot name it, and the log does.
#pragma once

#include <string_view>

#include "core/access/watch.h"
#include "core/broker/node/admission.h"
#include "core/http/response.h"
#include "core/io/ports.h"
#include "core/queue/api/events.h"

namespace rq::broker {

// The key behind an error frame, or behind the body of an HTTP error. It is empty if no setting would change the answer.
std::string_view key_behind(std::string_view error, const Gates& gates);

// Logs `refused_by_setting` unless `key` is empty. The log throttles it, like every warning.
void log_refusal(io::Host& host, std::string_view key);

access::Cause cause_of(queue::Code code);  // of a request that the Engine has refused

// Adds a refused publish or subscription to the record that `doctor` reads. `error` is a frame or the body of an HTTP error. It
// is only shown, with the key that the log names.
void record_failure(access::Watch& watch, const access::Request& request, access::Cause cause, std::string_view error,
                    const Gates& gates, Instant now);

http::Response disk_pressure_response(const Gates& gates);

}  // namespace rq::broker
