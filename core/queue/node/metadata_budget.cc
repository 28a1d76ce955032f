#include "core/queue/node/metadata_budget.h"

#include <algorithm>
#include <iterator>

#include "core/base/check.h"
#include "core/base/probe.h"
#include "core/storage/log/page_cache.h"

namespace rq::queue {

MetadataBudget::MetadataBudget(std::uint64_t bytes)
    : bytes_(bytes),
      active_max_((bytes - std::min(bytes, storage::PageCache::kPageCharge)) / kMessageBytes) {}  // one page is always possible

MetadataBudget::Tail::~Tail() {
  budget_.leave(*this);
  budget_.set_active(*this, 0);
}

std::uint64_t MetadataBudget::left_for_pages() const { return bytes_ - std::min(bytes_, active_bytes()); }

bool MetadataBudget::fits(std::uint64_t tails, std::uint64_t messages) const {
  return tails == 0 || tails + messages <= active_max_;
}

void MetadataBudget::set_active(Tail& tail, std::uint64_t messages) {
  if (tail.messages_ == messages) return;
  if (tail.sealing_) sealing_ -= tail.messages_;
  const bool freed = messages < tail.messages_;
  active_ = active_ - tail.messages_ + messages;
  tail.messages_ = messages;
  if (messages == 0) {
    tail.sealing_ = false;
    unrank(tail);
  } else if (tail.sealing_) {
    sealing_ += messages;
  } else {
    grown_.add(tail.grown_);
  }
  if (freed) wake();
}

void MetadataBudget::unrank(Tail& tail) {
  by_size_.erase({tail.ranked_as_, tail.topic_});
  tail.grown_.unlink();
}

void MetadataBudget::wake() {
  if (!waiting_.empty()) waiting_.front().mark();
}

bool MetadataBudget::admit(Tail& tail, std::uint64_t messages) {
  if (waiting_.empty() || &waiting_.front() == &tail) {
    if (fits(active_, messages)) {
      leave(tail);
      return true;
    }
    seal_for(messages);
  }
  waiting_.add(tail.waiting_);
  return false;
}

void MetadataBudget::leave(Tail& tail) {
  if (!tail.waiting()) return;
  tail.waiting_.unlink();
  wake();
}

void MetadataBudget::after_append(Tail& tail) {
  if (active_ > active_max_ && !tail.sealing_) seal(tail);
}

void MetadataBudget::seal_for(std::uint64_t messages) {
  grown_.drain([this](Tail& tail) {
    unrank(tail);
    tail.ranked_as_ = tail.messages_;
    by_size_.emplace(std::pair{tail.ranked_as_, tail.topic_}, &tail);
  });
  while (!by_size_.empty() && !fits(active_ - sealing_, messages)) {
    RQ_SOMETIMES(true, "metadata: the largest tail is sealed to make room");
    seal(*std::prev(by_size_.end())->second);
  }
}

void MetadataBudget::seal(Tail& tail) {
  RQ_CHECK(!tail.sealing_ && tail.messages_ > 0);
  unrank(tail);
  tail.sealing_ = true;
  sealing_ += tail.messages_;
  tail.mark();
}

}  // namespace rq::queue
