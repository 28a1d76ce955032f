// The configuration file of a cluster's Brokers.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "core/operator/schema/spec.h"

namespace rq::op {

// A key of the first release always stands in it; a later one only where it differs from the Broker's own
// default, so that a new operator restarts nobody.
std::string config_text(const Spec& spec, std::string_view secret, bool uses_publish_token = false);

// The values of such a text by "section.key". Each is also valid JSON.
std::map<std::string, std::string> config_values(std::string_view text);

// What differs between two of them, as "queue.max_topics, limits.max_body_bytes"; at most five keys.
std::string changed_keys(std::string_view before, std::string_view after);

}  // namespace rq::op
