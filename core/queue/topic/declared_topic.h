// What the topics file declares for one Topic: its entry, and the Channels and the TTL that the Topic still lacks.
//
//  I1 No publish is appended and no operation begins while a declared Channel is missing and may be created.
//  I2 Nothing is created against a fence. A Channel would hold up a drain, so during one it is created only for a waiting
//     publish.
//  I3 Channels that are created together start together. If a crash comes between their checkpoints, those that exist have
//     finished nothing (I1), and the others start where they stand.
//  I4 A Channel that has lost its checkpoint is created like a declared one, whether it is declared or not. It gets every
//     stored message, also those between holes, and also during a drain.
//  I5 A TTL that the file has set ends with its line. If the file has lifted or lengthened it while the Broker was down, the
//     start expires nothing under the old one.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/declared/declarations.h"
#include "core/queue/node/shared.h"
#include "core/queue/topic/manifest_store.h"

namespace rq::queue {

struct Operation;

class DeclaredTopic {
 public:
  DeclaredTopic(Shared& shared, Topic& topic, bool recovered) : shared_(shared), topic_(topic), recovered_(recovered) {}

  void adopt();  // Call it whenever Shared::declarations has changed.
  const declared::Entry* entry() const { return entry_; }
  const declared::Channel* channel(std::string_view name) const { return entry_ != nullptr ? entry_->channel(name) : nullptr; }
  std::optional<DeliveryPolicy> policy() const;
  ManifestEdit edit_for(const DeliveryPolicy& policy) const;
  void lift_stored_ttl();    // I5. Call it before anything depends on the policy.
  bool owes_policy() const;  // The manifest has yet to follow the file.
  bool forbids(const Operation& operation) const;

  // --- what is missing
  void note_removal() { incomplete_ = entry_ != nullptr || lacks_lost_channel(); }
  void want_channels() { due_ = incomplete_; }
  void want_policy();
  bool due() const { return due_; }
  // The Channels to create now, which ends due(). With any, created() or put_back() follows.
  std::vector<std::string> take_missing(Now now);
  void created() { creating_ = recovered_ = false; }
  void put_back();
  bool holds_publishes() const;
  std::optional<Position> interrupted_start() const;  // I3

  // --- I4
  std::vector<std::string> without_checkpoint;  // The start found only their WALs, and they have not been created since.
  storage::PositionSet holes;                   // Compaction makes no others while a Channel is lost.
  void finish_holes_in(storage::ChannelImage& image) const;
  bool is_lost(std::string_view name) const;
  bool lacks_lost_channel() const { return !without_checkpoint.empty(); }

  void add_stats(TopicStats& stats) const;

 private:
  std::optional<DeliveryPolicy> wanted_policy() const;
  std::vector<std::string> wanted_channels() const;

  Shared& shared_;
  Topic& topic_;
  const declared::Entry* entry_ = nullptr;
  bool recovered_;           // It was found on disk, and its Channels have not been completed since.
  bool incomplete_ = false;  // A Channel may be missing.
  bool due_ = false, creating_ = false;
};

// Deleting a declared name would only make the Broker create it again.
bool declares_name(const declared::Entry* entry, std::string_view channel);
bool contradicts_ttl(const declared::Entry* entry, const DeliveryPolicy& policy);
inline constexpr const char* kDeclaredDetail = "it is declared in the topics file; change that first";

}  // namespace rq::queue
