#include "core/queue/topic/manifest_store.h"

#include <algorithm>
#include <utility>

#include "core/queue/topic/topic.h"

namespace rq::queue {

ManifestStore::ManifestStore(const Topic& topic, const storage::DataPaths& paths, storage::Manifest manifest, bool has_file)
    : topic_(topic), paths_(paths), has_file_(has_file), manifest_(std::move(manifest)) {}

bool ManifestStore::stale() const { return topic_.log()->next_position() != manifest_.next_position || unsaved_boundary_; }

void ManifestStore::pass_lazily(Position through) {
  if (through < manifest_.unrouted_from.value()) return;
  manifest_.unrouted_from = through + 1;
  unsaved_boundary_ = true;
}

void ManifestStore::apply_policy_lazily(const ManifestEdit& edit) {
  manifest_ = edited(edit);
  unsaved_policy_ = true;
}

void ManifestStore::apply_and_write(storage::Script& script, const ManifestEdit& edit) {
  manifest_ = edited(edit);
  write(script);
}

void ManifestStore::write_then_apply(storage::Script& script, const ManifestEdit& edit) {
  add_write(script, edited(edit));
  unconfirmed_ = edit;
}

void ManifestStore::confirm() {
  if (unconfirmed_) manifest_ = edited(*std::exchange(unconfirmed_, std::nullopt));
}

void ManifestStore::apply_in_memory(const ManifestEdit& edit) {
  RQ_CHECK(!has_file_);
  manifest_ = edited(edit);
}

void ManifestStore::add_write(storage::Script& script, storage::Manifest manifest) {
  RQ_CHECK(!unconfirmed_);  // I3
  if (topic_.log() != nullptr) manifest.next_position = topic_.log()->next_position();
  RQ_CHECK(manifest.next_position >= manifest_.next_position);  // I2
  RQ_CHECK(manifest.expired_through < manifest.next_position && manifest.unrouted_from.value_or(0) <= manifest.next_position);
  manifest_.next_position = manifest.next_position;
  // Only sealed segments are removed, so the newest message can go only while the active segment is empty.
  if (topic_.disk() != nullptr && topic_.disk()->active_messages() == 0)
    manifest.last_timestamp_ns = topic_.disk()->last_timestamp_ns();
  manifest_.last_timestamp_ns = manifest.last_timestamp_ns;
  unsaved_boundary_ = unsaved_policy_ = false;
  if (has_file_) script.replace_file(paths_.manifest(manifest.name), storage::encode_manifest(manifest));
}

storage::Manifest ManifestStore::edited(const ManifestEdit& edit) const {
  storage::Manifest next = manifest_;
  next.paused = edit.paused.value_or(next.paused);
  next.deleted = edit.deleted;
  if (edit.policy) {
    next.policy = *edit.policy;
    next.ttl_declared = edit.ttl_declared;
    next.policy_pending = false;
  }
  if (edit.unrouted_from || edit.routed) next.unrouted_from = edit.unrouted_from;
  if (next.unrouted_from) next.unrouted_from = std::max(*next.unrouted_from, edit.removed_through + 1);
  if (edit.expired_messages > 0) next.expired_through = edit.removed_through;
  next.holes_through = std::max(next.holes_through, edit.holes_through);
  next.handed_over_through = std::max(next.handed_over_through, edit.handed_over_through);
  next.routed_through = std::max(next.routed_through, edit.routed_through);
  next.ttl_discarded_messages += edit.expired_messages;
  RQ_CHECK(next.expired_through >= manifest_.expired_through);  // I2
  RQ_CHECK(!next.unrouted_from || *next.unrouted_from >= manifest_.unrouted_from.value_or(1));
  return next;
}

}  // namespace rq::queue
