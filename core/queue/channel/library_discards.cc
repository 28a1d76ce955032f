#include "core/queue/channel/library_discards.h"

#include <algorithm>

#include "core/nsq/last_error.h"

namespace rq::queue {
namespace {

// NSQ's tools put their own name first, as in "nsq_to_http/1.3.0 go-nsq/1.1.0". A client without a name could be any library.
bool gives_up_by_default(std::string_view user_agent) {
  constexpr std::string_view kLibraries[] = {"go-nsq/", "pynsq/", "gnsq/", "nsqjs/", "NsqSharp/"};
  if (user_agent.contains("nsqjs/0.")) return false;  // Its attempts are unlimited before version 1.
  return user_agent.empty() || std::ranges::any_of(kLibraries, [&](std::string_view name) { return user_agent.contains(name); });
}

}  // namespace

static_assert(LibraryDiscards::kError.size() <= nsq::kLastErrorBytesMax);

LibraryDiscards::LibraryDiscards(std::string_view user_agent) : may_discard_(gives_up_by_default(user_agent)) {}

void LibraryDiscards::note_handled(std::uint16_t attempts) {
  if (attempts > kHandledAttempts && owed_ == 0) may_discard_ = false;
}

}  // namespace rq::queue
