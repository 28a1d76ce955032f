#include "core/queue/channel/library_discards.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/crc32c.h"
#include "core/nsq/last_error.h"

namespace rq::queue {

static_assert(LibraryDiscards::kError.size() <= nsq::kLastErrorBytesMax);

// NSQ's tools put their own name first, as in "nsq_to_http/1.3.0 go-nsq/1.1.0".
LibraryDiscards::Client::Client(std::string_view user_agent) {
  if (user_agent.find("go-nsq/") != user_agent.npos || user_agent.find("pynsq/") != user_agent.npos)
    agent_ = crc32c(bytes_of(user_agent));
}

bool LibraryDiscards::is_discard(const Client& client, std::uint16_t attempts) const {
  return client.agent_ && attempts > kHandledAttempts && std::ranges::count(handling_, *client.agent_) == 0;
}

void LibraryDiscards::note_handled(const Client& client, std::uint16_t attempts) {
  if (!client.agent_ || attempts <= kHandledAttempts || client.owed_ > 0) return;
  std::erase(handling_, *client.agent_);
  if (handling_.size() == kAgentsMax) handling_.erase(handling_.begin());
  handling_.push_back(*client.agent_);
  RQ_CHECK(handling_.size() <= kAgentsMax && !is_discard(client, attempts));
}

}  // namespace rq::queue
