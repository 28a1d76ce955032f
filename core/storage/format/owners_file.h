// The file in which a Broker remembers the Channels and pauses that only other Brokers have, and where their jobs belong among
// its own.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/storage/format/format_files.h"
#include "core/storage/format/types.h"

namespace rq::storage {

struct ChannelElsewhere {
  std::optional<Position> start{};  // of its provisional Channel here, if it has one
  bool deleted = false;             // here, while its other owner was away
  bool paused = false;
  bool operator==(const ChannelElsewhere&) const = default;
};

// The last message before another Broker was the Topic's home.
struct PartEnd {
  Position position = 0;
  std::int64_t timestamp_ns = 0;
  bool operator==(const PartEnd&) const = default;
};

struct Moves {
  bool home_is_elsewhere = false;
  bool home_waits = false;  // This Broker is the home, and another one may be delivering.
  std::vector<PartEnd> part_ends{};
  bool operator==(const Moves&) const = default;
};

struct TopicElsewhere {
  std::map<std::string, ChannelElsewhere> channels{};
  bool paused = false;
  Moves moves{};
  bool operator==(const TopicElsewhere&) const = default;
};

using TopicsElsewhere = std::map<std::string, TopicElsewhere>;

std::string encode_owners(const TopicsElsewhere& topics);
Decoded<TopicsElsewhere> decode_owners(ConstBuf content);  // Every name is valid and durable.

}  // namespace rq::storage
