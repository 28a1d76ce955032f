// Rows of the snapshot: a Topic over all Brokers, and as one of them has it.
#pragma once

#include <string>

#include "core/base/json_writer.h"
#include "core/console/managed.h"
#include "core/console/observation.h"

namespace rq::console {

// `suffix` ends the names of dead-letter Topics.
void put_topic(JsonWriter& json, const Topic& topic, const manage::Listed& objects, std::string_view suffix, std::int64_t now_ms);
void put_observed(JsonWriter& json, const TopicCounts& topic);

}  // namespace rq::console
