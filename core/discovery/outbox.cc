#include "core/discovery/outbox.h"

#include <utility>

namespace rq::discovery {

void Outbox::give(http::ExchangeId id, Answer answer, Now now) {
  if (answer.text != nullptr) {
    waiting_.push_back({id, std::move(answer), now.mono});
  } else if (answer.shared.empty()) {
    server_.answer(id, std::move(answer.response));
  } else {
    if (versions_.empty() || !versions_.back().shares_chunk(answer.shared)) add_version(answer.shared);
    server_.answer(id, std::move(answer.response), std::move(answer.shared));
  }
}

void Outbox::add_version(const Slice& shared) {
  std::erase_if(versions_, [this](const Slice& version) { return !server_.sends(version); });
  std::uint64_t bytes = 0;
  for (const Slice& version : versions_) bytes += version.size();
  for (; versions_.size() > 1 && bytes > kUnreadBytesMax; versions_.pop_front()) {
    bytes -= versions_.front().size();
    server_.cut_readers(versions_.front());
  }
  versions_.push_back(shared);
}

void Outbox::settle(Now now) {
  for (; !waiting_.empty(); waiting_.pop_front()) {
    Waiting& first = waiting_.front();
    if (has_room()) {
      // Its length is not known yet, so it takes all the room until it is made.
      server_.answer(first.id, std::move(first.answer.response), std::move(first.answer.text), kUnreadBytesMax);
    } else if (now.mono >= first.since + kWaitNs) {
      server_.answer(first.id, http::error_response(429, "E_THROTTLED", "too many unread answers"));
    } else {
      return;
    }
  }
}

Instant Outbox::next_deadline() const {
  if (waiting_.empty()) return Instant::never();
  return has_room() ? waiting_.front().since : waiting_.front().since + kWaitNs;
}

}  // namespace rq::discovery
