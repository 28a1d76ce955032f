// What the Console reads: /v1/observe/head and /v1/observe. Names, counters and addresses, never a body.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/broker/node/node_view.h"
#include "core/http/rendering.h"

namespace rq::broker {

std::string observe_head_json(const NodeView& node, WallTime now, const std::optional<wire::BacklogTotals>& backlog = {});
std::unique_ptr<http::Rendering> observe_json(const NodeView& node, WallTime now, std::vector<queue::TopicStats> topics);

}  // namespace rq::broker
