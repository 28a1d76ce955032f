#include "core/migration/topic_messages.h"

#include <algorithm>
#include <utility>

namespace rq::migration {

TopicMessages::TopicMessages(Job& job, const SourceTopic& topic, std::optional<std::int64_t> newer_than,
                             const TopicProgress* progress)
    : job_(job),
      topic_(topic),
      newer_than_(newer_than),
      progress_(progress),
      scan_(job, topic),
      sort_(job),
      bodies_(job, topic) {}

bool TopicMessages::sort() {
  if (std::exchange(measured_, false)) {
    if (job_.fits(sort_.pending_bytes(), usage_, "sorting Topic " + topic_.name)) sort_.write_run();
    return false;
  }
  for (Entry entry; !sort_.full();) {
    const Pull pulled = scan_.next(entry);
    if (pulled == Pull::wait) return false;
    if (pulled == Pull::end) {
      sort_.finish();
      rewind();
      return true;
    }
    if (progress_ != nullptr && progress_->covers(entry)) continue;
    if (!newer_than_ || entry.timestamp_ns > *newer_than_) sort_.add(entry);
  }
  measured_ = true;
  job_.disk.usage(job_.target.root(), usage_);
  return false;
}

void TopicMessages::rewind() {
  sort_.rewind();
  message_.copies.clear();
  ahead_.reset();
  complete_ = false;
}

void TopicMessages::add_copy(const Entry& entry) {
  const std::uint32_t queue = topic_.files[entry.file].queue;
  if (message_.copies.empty()) message_.first = entry;
  if (message_.copies.empty() || message_.copies.back().queue != queue) message_.copies.push_back({queue, 0});
  message_.copies.back().attempts = std::max(message_.copies.back().attempts, entry.attempts());
}

Pull TopicMessages::next() {
  if (std::exchange(complete_, false)) {
    message_.copies.clear();
    if (ahead_) add_copy(*ahead_);
    ahead_.reset();
  }
  Entry entry;
  Pull pulled = sort_.next(entry);
  for (; pulled == Pull::item && (message_.copies.empty() || entry.same_message(message_.first)); pulled = sort_.next(entry))
    add_copy(entry);
  if (pulled == Pull::wait || message_.copies.empty()) return pulled;
  if (pulled == Pull::item) ahead_ = entry;
  complete_ = true;
  return Pull::item;
}

Pull TopicMessages::next_with_body(Slice& body) {
  if (!awaits_body_) {
    if (const Pull pulled = next(); pulled != Pull::item) return pulled;
  }
  awaits_body_ = !bodies_.get(message_.first, body);
  return awaits_body_ ? Pull::wait : Pull::item;
}

bool TopicMessages::clean_up() {
  if (job_.disk.close()) return false;
  if (!sort_.has_file() || std::exchange(removed_, true)) return true;
  storage::Script& script = job_.disk.new_script();
  script.unlink(job_.target.in_root(kRunsFile));
  script.start();
  return false;
}

}  // namespace rq::migration
