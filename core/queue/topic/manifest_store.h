// The one owner of a Topic's manifest: the copy in memory, and every write of the file.
//
//  I1 Every write carries the log's next position, so positions are never given twice after the segments are gone.
//  I2 No position in the manifest goes back.
//  I3 At most one edit waits for its fsync.
#pragma once

#include <optional>

#include "core/queue/node/shared.h"
#include "core/storage/format/manifest.h"
#include "core/storage/write/script.h"

namespace rq::queue {

struct ManifestEdit {
  std::optional<bool> paused{};
  std::optional<DeliveryPolicy> policy{};   // It ends the wait for an inherited one.
  bool ttl_declared = false;                // with `policy`
  std::optional<Position> unrouted_from{};  // sets the unrouted boundary
  bool routed = false;                      // removes it
  Position removed_through = 0;             // moves it behind this position, if there is one
  std::uint64_t expired_messages = 0;       // so many have expired, up to `removed_through`
  Position holes_through = 0;               // raises that bound
  Position handed_over_through = 0;         // likewise
  Position routed_through = 0;              // likewise
  bool deleted = false;
};

class ManifestStore {
 public:
  // Without `has_file` the Topic is in memory, and no write adds a step to its script.
  ManifestStore(const Topic& topic, const storage::DataPaths& paths, storage::Manifest manifest, bool has_file);
  const storage::Manifest* operator->() const { return &manifest_; }

  void write(storage::Script& script) { add_write(script, manifest_); }
  bool stale() const;  // The file has an older next position than the log, or an older boundary.
  // Moves the unrouted boundary behind `through`. The next write saves that.
  void pass_lazily(Position through);
  bool has_unsaved_boundary() const { return unsaved_boundary_; }
  // Applies an edit of the policy that every start would repeat. The next write saves it.
  void apply_policy_lazily(const ManifestEdit& edit);
  bool has_unsaved_policy() const { return unsaved_policy_; }
  bool file_lacks(const ManifestEdit& edit) const { return unsaved_policy_ || edited(edit) != manifest_; }

  // The edit takes effect before its fsync.
  void apply_and_write(storage::Script& script, const ManifestEdit& edit);
  // The edit takes effect after its fsync, when the caller confirms it.
  void write_then_apply(storage::Script& script, const ManifestEdit& edit);
  void confirm();                                  // does nothing without such an edit
  void apply_in_memory(const ManifestEdit& edit);  // for a Topic without a file

 private:
  void add_write(storage::Script& script, storage::Manifest manifest);
  storage::Manifest edited(const ManifestEdit& edit) const;

  const Topic& topic_;
  const storage::DataPaths& paths_;
  const bool has_file_;
  storage::Manifest manifest_;  // its next position is that of the last write
  std::optional<ManifestEdit> unconfirmed_;
  bool unsaved_boundary_ = false, unsaved_policy_ = false;
};

}  // namespace rq::queue
