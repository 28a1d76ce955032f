// The positions of a Topic's log that a redrive has written for one Channel. Every other Channel treats them as finished, also if
// it is provisional, created later or rewound. In a dead-letter Topic they are the *chosen* letters, which were redriven or
// purged by their ids ahead of older ones, and belong to no Channel.
//
//  I1 A copy is saved before it is appended. A start trusts a saved run only if the log has the saved id at its position, and
//     finishes the last one in the other Channels, which a crash may have prevented.
//  I2 Forgetting a run, with a lost file or beyond storage::kRedrivenRunsMax, costs duplicates and loses nothing.
//  I3 A chosen letter is not forgotten while it is in the backlog. Beyond storage::kChosenRunsMax, the choice is refused.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/queue/node/shared.h"
#include "core/storage/format/retention_files.h"

namespace rq::queue {

class RedrivenCopies {
 public:
  RedrivenCopies(Shared& shared, Topic& topic) : shared_(shared), topic_(topic) {}

  void load(const std::string& file);
  void announce(storage::RedrivenRun run);  // It is about to be appended, and only the file knows of it until save().
  void add(storage::Range positions);
  void save(storage::RedrivenRun run);                     // Its positions were added before.
  bool has_room_for(std::span<const MessageMeta> chosen);  // They ascend.
  void save_chosen(std::span<const MessageMeta> chosen);
  void forget_through(Position through);
  void pump(Now now);
  void on_written(const storage::Script& script);
  void retry();                            // Writes the file again if that has failed.
  bool failed() const { return failed_; }  // The last write has.
  bool settled() const { return unchecked_.empty() && !unsaved_ && !writing_; }

  const storage::PositionSet& positions() const { return positions_; }
  const std::vector<storage::RedrivenRun>& runs() const { return runs_; }
  storage::PositionSet of_others(std::string_view channel) const;
  std::uint64_t tail_bytes() const;  // of the stored copies at the end of the log
  // Finishes them in the image of a new Channel.
  void finish_in(storage::ChannelImage& image) const;

 private:
  bool check_loaded(Now now);
  void insert(storage::RedrivenRun run);
  void forget_runs(auto is_forgotten);
  void warn(std::string_view reason);

  Shared& shared_;
  Topic& topic_;
  storage::PositionSet positions_;
  std::vector<storage::RedrivenRun> runs_;       // ascending
  std::vector<storage::RedrivenRun> unchecked_;  // descending
  std::optional<storage::RedrivenRun> announced_;
  bool unsaved_ = false, writing_ = false, failed_ = false;
};

}  // namespace rq::queue
