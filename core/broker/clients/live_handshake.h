// The opening handshake of a live feed: its checks in their order,
// as far as they need nothing to wait for.
#pragma once

#include <optional>
#include <string_view>

#include "core/broker/node/node_view.h"
#include "core/broker/node/refusals.h"
#include "core/http/request_parser.h"

namespace rq::broker {

// Rows 1 to 7: the refusal, or nothing. Counts what row 6 counts.
std::optional<HttpRefusal> refuse_live_feed(const http::Request& request, std::string_view topic, const NodeView& node,
                                            BrokerCounters& counters);

}  // namespace rq::broker
