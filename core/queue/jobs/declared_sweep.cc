#include "core/queue/jobs/declared_sweep.h"

#include <algorithm>

namespace rq::queue {
namespace {

bool needs_visit(const DeclaredTopic& declared) {
  return declared.entry() != nullptr || declared.lacks_lost_channel() || declared.owes_policy();
}

}  // namespace

void DeclaredSweep::restart() {
  entry_ = 0;
  after_.clear();
  told_limit_ = false;
  over_limit_ = lost_ = shared_.metrics.declared_over_limit = shared_.metrics.declared_lost = 0;
  const auto is_behind = [](const auto& each) { return needs_visit(each.second->declared); };
  const bool has_work = !shared_.declarations.entries().empty() || std::any_of(topics_.begin(), topics_.end(), is_behind);
  next_at_ = has_work ? Instant{} : Instant::never();
}

Instant DeclaredSweep::next_deadline(Now now) const {
  return shared_.serving() && waits_for_.empty() ? std::max(next_at_, now.mono) : Instant::never();
}

void DeclaredSweep::advance(Now now) {
  if (!shared_.serving()) return;
  if (!waits_for_.empty()) {
    const Topic* found = topics_.find(waits_for_);
    if (found != nullptr && !found->operations.idle()) return;
    waits_for_.clear();
    if (next_at_ != Instant::never()) next_at_ = now.mono + kStepNs;
  }
  if (now.mono < next_at_) return;
  next_at_ = now.mono + kStepNs;
  for (std::size_t looks = 0; looks < kLooksPerStep && waits_for_.empty(); ++looks) {
    if (complete_next() || create_next(now)) continue;
    shared_.metrics.declared_over_limit = std::exchange(over_limit_, 0);
    shared_.metrics.declared_lost = std::exchange(lost_, 0);
    entry_ = 0;
    after_.clear();
    next_at_ = now.mono + kPeriodNs;
    return;
  }
}

bool DeclaredSweep::complete_next() {
  const auto at = entry_ == 0 ? topics_.upper_bound(after_) : topics_.end();
  if (at == topics_.end()) return false;
  after_ = at->first;
  Topic& topic = *at->second;
  if (!topic.live() || !needs_visit(topic.declared)) return true;
  const bool was_idle = topic.operations.idle();
  topic.declared.want_channels();
  topic.declared.want_policy();
  if (topic.operations.idle()) return true;
  topic.mark();
  if (was_idle) waits_for_ = topic.name();
  return true;
}

bool DeclaredSweep::create_next(Now now) {
  const std::vector<declared::Entry>& entries = shared_.declarations.entries();
  if (entry_ == entries.size() || shared_.draining) return false;
  const declared::Entry& entry = entries[entry_++];
  if (!entry.exact() || !entry.at_home_on(shared_.options.node_id)) return true;
  if (topics_.find(entry.name) != nullptr || shared_.access.check(entry.name, now.wall) != Code::ok) return true;
  Code why = Code::ok;
  if (Topic* topic = topics_.target(entry.name, why)) {
    topic->operations.add({.declared = true});  // It ends once the Topic and its Channels are durable.
    waits_for_ = entry.name;
  } else if (!std::exchange(told_limit_, true)) {
    const char* reason = why == Code::manifest_lost ? kManifestLost : "the Broker has queue.max_topics Topics";
    shared_.host.log.log(io::Level::warn, "declared_topic_not_created", "topic=" + entry.name + " reason=\"" + reason + "\"");
  }
  if (why == Code::topic_limit) ++over_limit_;
  if (why == Code::manifest_lost) ++lost_;
  return true;
}

}  // namespace rq::queue
