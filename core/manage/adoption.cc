#include "core/manage/adoption.h"

#include <utility>

#include "core/manage/operation.h"
#include "core/nsq/names.h"

namespace rq::manage {
namespace {

bool is_fenced(const Resource& resource, WallTime now) { return resource.tombstone_ms.value_or(0) > now.ms(); }

bool follows(const Resource& resource, WallTime now) {
  return resource.phase == Phase::active || (resource.phase == Phase::tombstoned && !is_fenced(resource, now));
}

class Adopter {
 public:
  Adopter(const Seen& seen, const Records& records, const Settled& settled, WallTime now, std::size_t most)
      : seen_(seen), records_(records), settled_(settled), now_(now), most_(most) {}

  Adoption run() {
    for (const SeenTopic& topic : seen_.topics) {
      Resource is{.target = {topic.name, {}}, .owners = topic.owners};
      is.paused = topic.paused;
      is.policy = topic.policy;
      if (!take(std::move(is), topic.policies_differ)) continue;
      for (const SeenChannel& channel : topic.channels) {
        Resource one{.target = {topic.name, channel.name}, .owners = channel.owners};
        one.paused = channel.paused;
        one.ephemeral = channel.ephemeral;
        take(std::move(one), false);
      }
    }
    for (const auto& [target, row] : records_.rows()) {
      const bool passing = row->ephemeral || nsq::ephemeral_name(target.topic);
      const bool there = target.is_channel() ? seen_.channel(target) != nullptr : seen_.topic(target.topic) != nullptr;
      if (passing && !there && !full() && row->phase != Phase::failed && !row->pending() && !is_late(target))
        out_.removals.push_back(row);
      if (!passing && !there && target.is_channel()) follow_failed_deletion(*row);
    }
    return std::move(out_);
  }

 private:
  bool full() const { return out_.size() >= most_; }
  bool is_late(const Target& target) const {
    const auto at = settled_.find(target);
    return at != settled_.end() && seen_.began <= at->second;
  }

  // The deletion of a Topic that has failed on one owner has still removed the Channels that only the others had.
  void follow_failed_deletion(const Resource& channel) {
    const Records::Row topic = records_.find({channel.target.topic, {}});
    if (!topic || topic->phase != Phase::failed || !topic->operation || topic->operation->act != Act::remove) return;
    if (channel.phase == Phase::active && !full() && !is_late(channel.target))
      out_.writes.push_back(with_topic_gone(channel, topic->tombstone_ms.value_or(0)));
  }

  // False: its object says what is wanted, so nothing is taken over from its Channels either.
  bool take(Resource is, bool policies_differ) {
    if (is_late(is.target)) return false;
    const Records::Row row = records_.find(is.target);
    if (!row) {
      is.revision = 1;
      if (!full()) out_.writes.push_back(std::move(is));
      return true;
    }
    if (!follows(*row, now_)) return false;
    // Where the owners differ, the object keeps the policy that was intended.
    const DeliveryPolicy& policy = policies_differ ? row->policy : is.policy;
    const bool same = row->phase == Phase::active && !row->tombstone_ms && row->owners == is.owners && row->paused == is.paused &&
                      row->ephemeral == is.ephemeral && row->policy == policy;
    if (same || full()) return true;
    Resource next = *row;
    next.owners = std::move(is.owners);
    next.paused = is.paused;
    next.ephemeral = is.ephemeral;
    next.policy = policy;
    next.phase = Phase::active;
    next.tombstone_ms.reset();
    next.error.clear();
    next.operation.reset();
    ++next.revision;
    out_.writes.push_back(std::move(next));
    return true;
  }

  const Seen& seen_;
  const Records& records_;
  const Settled& settled_;
  const WallTime now_;
  const std::size_t most_;
  Adoption out_;
};

}  // namespace

Adoption adopt(const Seen& seen, const Records& records, const Settled& settled, WallTime now, std::size_t most) {
  return Adopter(seen, records, settled, now, most).run();
}

}  // namespace rq::manage
