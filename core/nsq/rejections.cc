#include "core/nsq/rejections.h"

namespace rq::nsq {

Subcode subcode_by_words(std::string_view error) {
  if (error.find(kTopicFull) != error.npos) return Subcode::topic_full;
  if (error.find(kTooManyDelays) != error.npos) return Subcode::too_many_delays;
  if (error.find(kStillOpening) != error.npos) return Subcode::opening;
  return code_of(error).ends_with("PUB_FAILED") && error.ends_with(kTopicFenced) ? Subcode::fenced : Subcode::none;
}

}  // namespace rq::nsq
