#include "core/diagnosis/letters.h"

#include <algorithm>

#include "core/nsq/dead_letter_name.h"

namespace rq::diagnosis {

std::vector<DeadLetters> find_dead_letters(std::span<const wire::MergedTopic> topics, std::string_view suffix) {
  std::vector<DeadLetters> out;
  for (const wire::MergedTopic& topic : topics) {
    if (!topic.name.ends_with(suffix)) continue;
    DeadLetters letters{.stored_in = topic.name, .count = topic.unrouted, .oldest_ms = topic.oldest_ms};
    for (const wire::MergedChannel& channel : topic.channels) {
      if (channel.ephemeral || channel.clients.value_or(0) > 0 || channel.depth <= letters.count) continue;
      letters = {.stored_in = topic.name, .via = channel.name, .count = channel.depth, .oldest_ms = channel.oldest_ms};
    }
    if (letters.count > 0) out.push_back(letters);
  }
  if (out.empty()) return out;
  for (const wire::MergedTopic& topic : topics) {
    for (const wire::MergedChannel& channel : topic.channels) {
      const std::string name = nsq::dead_letter_target(topic.name, channel.name, suffix);
      const auto letters = std::ranges::lower_bound(out, std::string_view(name), {}, &DeadLetters::stored_in);
      if (letters == out.end() || letters->stored_in != name || !letters->topic.empty()) continue;
      letters->topic = topic.name;
      letters->channel = channel.name;
    }
  }
  return out;
}

}  // namespace rq::diagnosis
