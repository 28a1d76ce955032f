// One Topic: its log, its Channels, and the parts that work on them. Each part owns its state, and TopicWork decides which of
// them may start.
//
//  I1 The manifest has an unrouted boundary exactly while there is no durable Channel; in memory, while there is none at all.
//  I2 A new Topic with an ephemeral name has no files, and one that was found on disk has. Both go with their last Channel.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "core/queue/channel/deferred_tally.h"
#include "core/queue/channel/due_sample.h"
#include "core/queue/topic/cancelled_messages.h"
#include "core/queue/topic/channel_lane.h"
#include "core/queue/topic/collection.h"
#include "core/queue/topic/compaction_notes.h"
#include "core/queue/topic/declared_topic.h"
#include "core/queue/topic/delay_limit.h"
#include "core/queue/topic/dispatcher.h"
#include "core/queue/topic/ephemeral_readers.h"
#include "core/queue/topic/eviction.h"
#include "core/queue/topic/expiry.h"
#include "core/queue/topic/history.h"
#include "core/queue/topic/inheritance.h"
#include "core/queue/topic/listeners.h"
#include "core/queue/topic/manifest_store.h"
#include "core/queue/topic/memory_messages.h"
#include "core/queue/topic/operations.h"
#include "core/queue/topic/permits.h"
#include "core/queue/topic/provisional_channels.h"
#include "core/queue/topic/provisional_keeper.h"
#include "core/queue/topic/publisher.h"
#include "core/queue/topic/redriven_copies.h"
#include "core/queue/topic/replacements.h"
#include "core/queue/topic/retention.h"
#include "core/queue/topic/size_limit.h"
#include "core/queue/topic/topic_work.h"
#include "core/queue/topic/unique_ids.h"
#include "core/queue/topic/unique_log.h"
#include "core/storage/format/image.h"

namespace rq::queue {

class Topic {
 public:
  enum class Phase : std::uint8_t {
    creating,
    live,
    deleting,  // nothing new is accepted; its files go once nothing uses them
    gone,      // the TopicTable removes the object
  };
  using Lanes = std::map<std::string, std::unique_ptr<ChannelLane>, std::less<>>;

  Topic(Shared& shared, const Listeners& listeners, storage::TopicImage image);  // recovered
  Topic(Shared& shared, const Listeners& listeners, std::string name);           // new: creation starts at once
  Topic(const Topic&) = delete;
  Topic& operator=(const Topic&) = delete;

  const std::string& name() const { return name_; }
  TopicId id() const { return id_; }
  const Listeners& listeners() const { return listeners_; }
  Phase phase() const { return phase_; }
  bool live() const { return phase_ == Phase::live; }
  bool retiring() const { return phase_ == Phase::deleting || phase_ == Phase::gone; }
  bool paused() const { return manifest->paused; }
  const DeliveryPolicy& policy() const { return manifest->policy; }
  storage::MessageLog* log() const { return log_.get(); }  // null while it is created
  storage::TopicLog* disk() const { return disk_; }        // null for a Topic in memory as well

  // --- Channels
  const Lanes& lanes() const { return lanes_; }
  ChannelLane* lane(std::string_view channel);
  ChannelLane& add_lane(const storage::ChannelImage& image, bool in_memory);
  ChannelLane& replace_lane(const storage::ChannelImage& image);  // The old one has no consumers and nothing on its way.
  void remove_lane(std::string_view channel);
  std::size_t durable_lanes() const { return lanes_.size() - (memory.in_use() ? 0 : ephemeral_lanes_); }
  // Channels with ephemeral names have a limit of their own.
  static constexpr std::size_t kEphemeralChannelsMax = 65'536;
  std::size_t ephemeral_channels() const { return ephemeral_lanes_; }
  std::size_t other_channels() const { return lanes_.size() - ephemeral_lanes_ + provisional.entries().size(); }
  // The Channel, or the Topic if `channel` is empty, is new here and delivers nothing because other owners have paused it.
  bool held(std::string_view channel) const {
    return inheritance.awaits_pause(channel) && shared_.pauses_elsewhere.has(name_, channel);
  }
  bool delivers(const ChannelLane& lane) const;  // neither a pause nor a move stops it

  // --- positions
  Position finished_through() const;  // by every Channel, durably or not; 0 without one
  Position passed_through() const;    // the same, ignoring messages that were overtaken by finished ones
  Position routed_through() const;    // what lies behind is the Topic's own
  std::uint64_t unrouted_depth() const;
  void note_pause() { paused_at_ = log_->written(); }
  void note_deferred(storage::Range positions, Now now);  // they have just been appended, and share their due time
  void forget_due(Now now);                               // in its own tally of deferred messages, and in those of its Channels
  void recount_delays();  // Only the log says which delayed messages a new or rewound Channel has finished.

  // --- the turn
  void mark() { shared_.dirty.add(dirty_); }  // has something to do
  void prefetch() const;                      // without its Channels
  void advance(Now now);
  bool removes_prefix() const { return expiry.running() || eviction.running(); }  // nothing is delivered meanwhile

  // --- life
  void on_created();
  void begin_deletion();
  void end_deletion();
  void fail_all(const Outcome& outcome);  // after a storage fault, every waiter is answered
  bool quiet() const;                     // nothing queued, running or waiting
  bool idle_on_disk() const;
  void add_final_flush(storage::Script& script);

  void digest(Hasher& hasher) const;
  void check_invariants() const;

 private:
  void start_creation();
  void use_disk(storage::TopicImage& image);
  static void on_page(void* self);

  Shared& shared_;
  const Listeners& listeners_;
  const TopicId id_{shared_.next_serial++};
  const std::string name_;
  Phase phase_ = Phase::live;
  WorkList<Topic>::Link dirty_{*this};
  std::unique_ptr<storage::MessageLog> log_;
  storage::TopicLog* disk_ = nullptr;  // the log, when it has files
  Lanes lanes_;
  std::size_t ephemeral_lanes_ = 0;
  Position paused_at_ = 0;     // the written position when the Topic was paused
  Position pages_passed_ = 0;  // passed_through() when pages were last dropped

 public:  // The parts come last, so that the log and the Channels outlive them.
  MetadataBudget::Tail metadata{shared_.metadata, id_, shared_.dirty, dirty_};
  Retention retention{shared_, *this};
  DeferredTally deferred;
  DueSample due_sample;
  CompactionNotes compaction;
  RedrivenCopies redriven{shared_, *this};
  CancelledMessages cancelled{shared_, *this};
  UniqueIds unique{shared_, *this};
  UniqueLog unique_log{shared_, *this};
  Replacements replacements{shared_, *this};
  History history{shared_, *this};
  ProvisionalChannels provisional;
  ProvisionalKeeper provisional_keeper{shared_, *this};
  Inheritance inheritance;
  ManifestStore manifest;
  DeclaredTopic declared;
  Permits permits{shared_, *this};
  SizeLimit limit{shared_, *this};
  DelayLimit delays{shared_, *this};
  TopicWork work{shared_, *this};
  MemoryMessages memory{shared_, *this};
  EphemeralReaders readers{shared_, *this};
  Publisher publisher{shared_, *this};
  Operations operations{shared_, *this};
  Expiry expiry{shared_, *this};
  Eviction eviction{shared_, *this};
  Collection collection{shared_, *this};
  Dispatcher dispatcher{shared_, *this};
};

}  // namespace rq::queue
