// The operations that concern a whole Topic.
#include <algorithm>

#include "core/base/probe.h"
#include "core/queue/topic/operations.h"
#include "core/queue/topic/topic.h"

namespace rq::queue {

Operations::Progress Operations::begin_delete_topic(const Operation& operation, Now now) {
  if (operation.if_unused && !topic_.lanes().empty()) return Progress::done;
  if (topic_.live()) {
    if (operation.if_unused && topic_.memory.in_use()) {
      topic_.publisher.pump(now);  // they go with the Topic, as those before them
      if (topic_.publisher.queued() > 0) return Progress::waits;
    }
    log_discard("delete", operation, topic_.log()->stored_messages());
    topic_.begin_deletion();
  }
  const storage::TopicLog* disk = topic_.disk();
  if (topic_.publisher.owes_answers()) shared_.committer.want_barrier(disk->active_log());
  if (!topic_.idle_on_disk() || (disk != nullptr && disk->leased() != nullptr)) return Progress::waits;
  RQ_SOMETIMES(true, "topic: deleted");
  if (disk == nullptr) return finish_delete_topic(operation);
  const std::string folder = shared_.paths.topic(topic_.name());
  const std::string segments = shared_.paths.segments(topic_.name()), channels = shared_.paths.channels(topic_.name());
  storage::Script& script = topic_.work.new_script(Work::operation);
  script.retire(shared_.committer, disk->active_log());
  for (const auto& [name, lane] : topic_.lanes()) lane->add_retirement(script);
  topic_.cancelled.add_retirement(script);
  topic_.unique_log.add_retirement(script);
  topic_.manifest.apply_and_write(script, {.deleted = true});
  script.remove_files(segments);
  script.remove_files(channels);
  script.remove_dir(segments);
  script.remove_dir(channels);
  script.sync_dir(folder);
  script.remove_files(folder);  // the manifest, and what --salvage has set aside beside it
  script.remove_dir(folder);
  script.sync_dir(shared_.paths.topics());
  return start(script);
}

Operations::Progress Operations::finish_delete_topic(const Operation& operation) {
  // Otherwise the memory of its other owners would give the next Topic of this name the deleted Channels.
  if (shared_.window.extends() && topic_.disk() != nullptr) {
    const auto forget = [this](const std::string& channel) {
      shared_.channels_elsewhere.note_deleted(topic_.name(), channel, shared_.host.clock.now());
    };
    for (const auto& [name, entry] : topic_.provisional.entries()) forget(name);
    for (const auto& [name, lane] : topic_.lanes())
      if (!lane->ephemeral()) forget(name);
    ++shared_.owners_changes;
  }
  topic_.end_deletion();
  shared_.meta->bump_revision();
  return answer(operation);
}

Operations::Progress Operations::begin_empty_topic(Operation& operation) {
  const bool spared = !topic_.provisional.empty() && !operation.takes_letters;
  if (!topic_.manifest->unrouted_from || spared) return answer(operation);  // with a durable Channel nothing changes
  const std::optional<Position> through = emptied_through(operation);
  if (!through) return Progress::waits;
  const Position boundary = std::max(*topic_.manifest->unrouted_from, *through + 1);
  topic_.provisional.start_at(boundary);
  const std::uint64_t before = topic_.unrouted_depth();
  topic_.memory.end_opening();
  topic_.memory.drop_unheld(*through);
  storage::Script& script = topic_.work.new_script(Work::operation);
  topic_.manifest.apply_and_write(script, {.unrouted_from = boundary});
  if (!operation.takes_letters) log_discard("empty", operation, before - topic_.unrouted_depth());
  return start(script);
}

Operations::Progress Operations::begin_pause_topic(const Operation& operation) {
  const bool paused = operation.action == Admin::pause_topic;
  if (!decide_pause(operation) || topic_.paused() == paused) return answer(operation);
  topic_.note_pause();
  storage::Script& script = topic_.work.new_script(Work::operation);
  topic_.manifest.apply_and_write(script, {.paused = paused});
  return start(script);
}

Operations::Progress Operations::finish_pause_topic(const Operation& operation) {
  if (!topic_.paused()) topic_.dispatcher.mark_all();
  bump_revision(operation);
  return answer(operation);
}

// A new policy is in force only once it is durable.
Operations::Progress Operations::begin_configure(Operation& operation, Now now) {
  const DeliveryPolicy policy = operation.policy;
  const ManifestEdit edit = topic_.declared.edit_for(policy);
  operation.keeps_policy = policy == topic_.policy();
  if (operation.keeps_policy) {
    if (!topic_.manifest.file_lacks(edit)) return answer_configure(operation, now);
    storage::Script& script = topic_.work.new_script(Work::operation);
    topic_.manifest.apply_and_write(script, edit);
    return start(script);
  }
  if (!topic_.listeners().letters->begin_policy_change(topic_)) return Progress::waits;  // a dead letter is moving
  storage::Script& script = topic_.work.new_script(Work::operation);
  topic_.manifest.write_then_apply(script, edit);
  if (policy.ttl_discard) topic_.listeners().letters->drop_intents_of(topic_, script);
  return start(script);
}

Operations::Progress Operations::finish_configure(Operation& operation, Now now) {
  if (operation.keeps_policy) return answer_configure(operation, now);
  topic_.listeners().letters->end_policy_change();
  topic_.manifest.confirm();
  for (const auto& [name, lane] : topic_.lanes())
    for (ConsumerId consumer : lane->all_consumers())
      shared_.events.policy_changes.push_back({consumer, shared_.events.deliveries.size()});
  bump_revision(operation);
  operation.changed = true;
  topic_.expiry.on_new_policy();
  for (const auto& [name, lane] : topic_.lanes()) lane->limit_deliveries();
  topic_.dispatcher.mark_all();
  return answer_configure(operation, now);
}

// The answer waits until everything that has expired under the policy is gone.
Operations::Progress Operations::answer_configure(const Operation& operation, Now now) {
  if (topic_.expiry.due(now)) {
    topic_.expiry.want();
    return Progress::waits;
  }
  operation.reply.confirm(shared_.events.admin, operation.changed);
  return Progress::done;
}

}  // namespace rq::queue
