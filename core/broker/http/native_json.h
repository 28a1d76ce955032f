// The documents of the native API: registry and capabilities.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/base/json_writer.h"
#include "core/broker/node/node_view.h"
#include "core/http/rendering.h"
#include "core/http/response.h"
#include "core/storage/format/image.h"

namespace rq::broker {

std::string binary_capabilities_json();
void put_capabilities(JsonWriter& json, const storage::BrokerImage& identity);
std::string capabilities_json(const NodeView& node, bool previous_token_in_use);

// What the flags of the registry heads mean.
bool publish_ready(const NodeView& node);
bool head_consume_ready(const NodeView& node);

std::string registry_head_json(const NodeView& node, std::uint64_t revision, bool drained);
// `revision` is the one that `topics` were read at. The Broker may be further by the time the text is made.
std::unique_ptr<http::Rendering> registry_json(const NodeView& node, std::uint64_t revision,
                                               std::vector<queue::TopicStats> topics);
std::string managed_json(const queue::ManagedDone& done);

// The answer to a failed engine call on a native route.
http::Response native_outcome(const queue::Outcome& outcome);

}  // namespace rq::broker
