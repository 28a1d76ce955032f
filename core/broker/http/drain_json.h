// The answer of /v1/drain: how far a drain has come, and what holds it up.
#pragma once

#include <string>
#include <vector>

#include "core/broker/node/client_row.h"
#include "core/broker/node/node_view.h"

namespace rq::broker {

// `clients` is needed only while deliveries are frozen.
std::string drain_json(const NodeView& node, const std::vector<queue::TopicStats>& topics, const std::vector<ClientRow>& clients);

}  // namespace rq::broker
