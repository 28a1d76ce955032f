#include "core/nsq/dead_letter_name.h"

#include <algorithm>

#include "core/base/crc32c.h"
#include "core/base/hex.h"
#include "core/nsq/names.h"

namespace rq::nsq {

std::string dead_letter_target(std::string_view topic, std::string_view channel, std::string_view suffix) {
  if (ephemeral_name(topic)) topic.remove_suffix(kEphemeralSuffix.size());
  std::string name = std::string(topic) + "." + std::string(channel) + std::string(suffix);
  if (valid_name(name)) return name;
  std::string both(topic);
  both.push_back('\0');
  both.append(channel);
  const std::string tail = "." + hex16(crc32c(bytes_of(both))).substr(8) + std::string(suffix);
  return std::string(topic.substr(0, std::min(kNameBytesMax - tail.size(), topic.size()))) + tail;
}

}  // namespace rq::nsq
