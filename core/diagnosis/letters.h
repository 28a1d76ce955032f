// Finds the dead letters of a cluster, and the Channels that they come from.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "core/wire/topic_merge.h"

namespace rq::diagnosis {

struct DeadLetters {
  std::string_view stored_in;           // the dead-letter Topic
  std::string_view topic{}, channel{};  // both are empty if that Channel no longer exists
  std::string_view via{};               // the Channel of the dead-letter Topic that holds them, if one does
  std::uint64_t count = 0;
  std::optional<std::uint64_t> oldest_ms{};
};

// Letters are those that no Channel holds, or the backlog of a durable Channel that nobody consumes. The result points into
// `topics`, and has no entry without letters.
std::vector<DeadLetters> find_dead_letters(std::span<const wire::MergedTopic> topics, std::string_view suffix);

}  // namespace rq::diagnosis
