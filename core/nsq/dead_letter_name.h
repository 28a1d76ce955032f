// The name of the Topic that receives a Channel's dead letters.
#pragma once

#include <string>
#include <string_view>

namespace rq::nsq {

// "<topic>.<channel><suffix>" where that is a name, else a prefix of the topic, ".", 8 hex digits of a CRC-32C over both names,
// and the suffix. Always a valid name without "#ephemeral".
std::string dead_letter_target(std::string_view topic, std::string_view channel, std::string_view suffix);

}  // namespace rq::nsq
