// How what Brokers have and what people want of it come together: for the page, and for who decides about changes.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/manage/records.h"
#include "core/manage/seen.h"
#include "core/wire/topic_merge.h"

namespace rq::console {

using Topic = wire::MergedTopic;
using Channel = wire::MergedChannel;

// What a round knows of management.
struct Managed {
  std::optional<manage::Listed> rows;  // when they changed
  bool fresh = false;                  // they say what there is
  std::string registry_trouble;        // empty: discovery is well
  std::uint64_t fences = 0;            // that Brokers were given
  Instant began;                       // the round
};

// The object of a Topic, or of one of its Channels; null if it has none.
const manage::Resource* find_object(const manage::Listed& rows, std::string_view topic, std::string_view channel = {});

// Adds the Topics and Channels that have an object but no owner: those being created, and deleted ones while they are fenced.
void join(std::vector<Topic>& topics, const manage::Listed& rows, std::int64_t now_ms);

// Without those that only a Broker has which does not answer.
manage::SeenTopics seen_topics(std::span<const Topic> topics);

}  // namespace rq::console
