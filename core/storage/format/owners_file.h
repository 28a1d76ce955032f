// The file in which a Broker remembers the Channels and pauses that only other Brokers have.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "core/storage/format/format_files.h"
#include "core/storage/format/types.h"

namespace rq::storage {

struct ChannelElsewhere {
  std::optional<Position> start{};  // of its provisional Channel here, if it has one
  bool deleted = false;             // here, while its other owner was away
  bool paused = false;
  bool operator==(const ChannelElsewhere&) const = default;
};

struct TopicElsewhere {
  std::map<std::string, ChannelElsewhere> channels{};
  bool paused = false;
  bool operator==(const TopicElsewhere&) const = default;
};

using TopicsElsewhere = std::map<std::string, TopicElsewhere>;

std::string encode_owners(const TopicsElsewhere& topics);
Decoded<TopicsElsewhere> decode_owners(ConstBuf content);  // Every name is valid and durable.

}  // namespace rq::storage
