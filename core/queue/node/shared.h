// What the Topics of one Broker share: the disk machines, the consumers, the events, the budgets. Owned by the Engine.
#pragma once

#include <algorithm>
#include <array>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/prefetch.h"
#include "core/declared/declarations.h"
#include "core/queue/api/engine.h"
#include "core/queue/channel/channel.h"
#include "core/queue/channel/library_discards.h"
#include "core/queue/node/access.h"
#include "core/queue/node/bootstrap_window.h"
#include "core/queue/node/byte_holds.h"
#include "core/queue/node/catch_up_starts.h"
#include "core/queue/node/channels_elsewhere.h"
#include "core/queue/node/copy_budget.h"
#include "core/queue/node/lane_turns.h"
#include "core/queue/node/metadata_budget.h"
#include "core/queue/node/other_shares.h"
#include "core/queue/node/pauses_elsewhere.h"
#include "core/queue/node/turn_allowance.h"
#include "core/storage/format/paths.h"
#include "core/storage/log/memory_log.h"
#include "core/storage/log/read_pool.h"
#include "core/storage/log/topic_log.h"
#include "core/storage/write/committer.h"
#include "core/storage/write/meta_store.h"
#include "core/storage/write/space_reserve.h"

namespace rq::queue {

class Topic;
class ChannelLane;
class DelayLimit;
class MemoryMessages;

inline std::uint64_t microseconds_between(Instant from, Instant to) {
  return from < to ? static_cast<std::uint64_t>(to - from) / 1'000 : 0;
}

// A subscribed connection, as the queue sees it.
struct Consumer {
  ConsumerId id = ConsumerId::none;
  ChannelLane* lane = nullptr;
  SubscribeOptions options;
  std::uint32_t rdy = 0;
  std::uint64_t outstanding = 0;    // reservations whose FIN or REQ is not durable yet and that did not time out
  std::uint64_t finishing = 0;      // of them: FIN or REQ is on its way to the disk
  std::uint64_t unsynced_max = 0;   // So many of those have returned their RDY credit already.
  std::uint64_t held_bytes = 0;     // of the node's byte budget: handed over, not written yet
  std::uint32_t sample_turn = 0;    // cycles 0..99
  Instant answered_at{};            // its last FIN or REQ, or when it got a message while it held none
  Instant silence_resumes_until{};  // A timeout is no answer, so a delivery soon after it keeps `answered_at`.
  Instant committed_at{};           // when its last FIN or REQ set out for the disk
  Instant rdy_since{};              // its SUB, or the last change of its RDY
  std::optional<WallTime> finished_at;
  LibraryDiscards library;
  bool writable = true;
  bool fetching = false;  // a batch is being read for it
  bool full = false;      // its next message did not fit beside held_bytes
  std::uint64_t unanswered_seconds(Instant now) const {
    return outstanding > finishing ? microseconds_between(answered_at, now) / 1'000'000 : 0;
  }
  std::int64_t lease_ns() const { return options.message_timeout_ms * kMillisecond; }
  std::uint64_t free_rdy() const { return std::max(rdy + std::min(finishing, unsynced_max), outstanding) - outstanding; }
  bool waits_for_fsync() const { return outstanding == finishing && rdy > 0 && free_rdy() == 0; }
  bool is_lease() const { return options.role == Role::lease; }
  bool has_its_batch() const { return is_lease() && outstanding > 0; }
  bool ready() const { return free_rdy() > 0 && writable && !fetching && !(full && held_bytes > 0) && !has_its_batch(); }
};

class ConsumerTable {
 public:
  Consumer& add();
  Consumer* find(ConsumerId id) {
    const std::uint64_t index = index_of(id);
    return index < slots_.size() && slots_[index]->consumer.id == id ? &slots_[index]->consumer : nullptr;
  }
  const Consumer* find(ConsumerId id) const { return const_cast<ConsumerTable*>(this)->find(id); }
  void prefetch(ConsumerId live) const { prefetch_object(slots_[index_of(live)].get()); }
  void remove(ConsumerId id);
  std::size_t size() const { return live_; }

 private:
  static std::uint64_t index_of(ConsumerId id) { return (static_cast<std::uint64_t>(id) & 0xffffffff) - 1; }
  struct Slot {
    Consumer consumer;
    std::uint32_t generation = 0;
  };
  std::vector<std::unique_ptr<Slot>> slots_;
  std::vector<std::uint32_t> free_;
  std::size_t live_ = 0;
};

struct Shared {
  Shared(io::Host& host_ref, const EngineOptions& options_ref, std::size_t write_handles_max);

  io::Host& host;
  const EngineOptions& options;
  const std::uint64_t start_id = host.random.split("start id").next();
  EngineState state = EngineState::closed;
  storage::DataPaths paths;
  storage::SpaceReserve reserve;
  storage::ScriptRetries retries;  // It must outlive the Committer, whose journal has a script.
  storage::Committer committer;
  storage::ReadPool reads;
  storage::PageCache pages;
  storage::BodyCache bodies;
  storage::Arena arena;
  storage::LogShared logs;
  MetadataBudget metadata;
  storage::MemoryBudget ephemeral;
  std::unique_ptr<storage::MetaStore> meta;
  GapBudget gap_budget;
  KeyBudget key_budget;
  std::vector<const DelayLimit*> large_forecasts;  // of the Topics whose delays take more than a free share of that budget
  bool forecast_made = false;  // It needs the delays from before the start, so the statistics read them unasked.
  ChannelSettings channel_settings;
  ConsumerTable consumers;
  Access access;
  Events events;
  BootstrapWindow window{options.bootstrap_retention_seconds, options.follows_owners};
  PausesElsewhere pauses_elsewhere;
  ChannelsElsewhere channels_elsewhere;
  OtherShares shares{options.node_id};
  Instant review_permits_at = Instant::never();
  // The first rises whenever the owners file may need a write, and the second follows it when that write has ended.
  std::uint64_t owners_changes = 0, owners_saved = 0;
  std::set<TopicId> waiting_for_owners_file;
  CopyBudget copies{reserve};
  declared::Declarations declarations;
  bool draining = false, frozen = false;
  bool histories_changed = false;  // since they were last saved
  EngineMetrics metrics;
  Token tokens = 0;                // last delivery token given out
  std::uint64_t slots_in_use = 0;  // messages that consumers hold
  ByteHolds holds;                 // bodies on their way to consumers
  std::uint64_t kept_bytes = 0;    // of them, at connections that left their Channel
  LaneTurns slot_turns;            // who found no slot
  LaneTurns read_turns;            // who found the read queue full
  LaneTurns allowance_turns;       // who found the allowance used up
  TurnAllowance allowance;
  CatchUpStarts catch_ups;
  std::optional<storage::Fault> fault;
  bool keep_for_channels = false;  // There are nsqlookupd servers, which may know more Channels.
  std::uint64_t next_serial = 1;   // of Topics and lanes
  std::uint64_t topics_created = 0;
  std::array<Reservation, Channel::kBatchMax> reserved;  // room for the batch that is being taken

  WorkList<Topic> dirty;            // They have something to do in this turn.
  WorkList<Topic> waiting_for_ids;  // Their publishes go on when an id block is durable.
  WorkList<Topic> held_back;        // They hold publishes back.
  WorkList<Topic> metered;          // Their backlog was counted in this turn.
  TopicRanking syncs;               // in the relaxed modes, by the steady time at which a background sync may be due
  TopicRanking expiries;            // by the wall time of their next expiry
  TopicRanking publish_workers;     // by a time not after their last publish, so that an idle one can retire
  std::map<std::pair<std::uint64_t, TopicId>, MemoryMessages*> ephemeral_topics;  // by their bytes; each removes itself
  // Lanes by their next deadline: (nanoseconds, serial).
  std::set<std::pair<std::int64_t, std::uint64_t>> deadlines;
  boost::unordered_flat_map<std::uint64_t, ChannelLane*> lanes;  // by serial
  std::uint64_t active_bytes = 0;                                // of all active segments
  std::uint32_t early_rotations = 0;                             // that are due or running

  bool serving() const { return state == EngineState::open && !fault; }
  bool has_keys() const { return logs.has_keys; }  // Stored bodies may have envelopes.
  bool inherits_pauses() const { return window.extends() && options.trusts_discovery; }
  bool takes_part_in_moves() const { return inherits_pauses() && shares.are_listed(); }
  Outcome check_open() const;  // why no call is accepted now
  const declared::Entry* entry_of(std::string_view topic) const { return declarations.find(topic, options.dead_letters.suffix); }
  // How long an HTTP worker may hold a job of a Topic with this entry, which may be null.
  struct LongestLease {
    std::int64_t ms;
    std::string_view setting;  // that says so
  };
  LongestLease longest_lease(const declared::Entry* entry) const;
  void set_fault(const storage::Fault& why) {
    if (!fault) fault = why;
  }
  bool slot_left() const { return slots_in_use < options.node_delivery_inflight_messages; }
  bool read_left() const { return reads.active() < options.payload_read_queue; }
  bool durable_mode() const { return options.ack_mode == AckMode::durable; }
  // Bytes of bodies that its next batch may have. A consumer that holds none gets one message of any size.
  std::uint64_t room_of(const Consumer& consumer) const;
  static ByteHolds::Size size_of(std::uint64_t body_bytes) {  // called for every delivery
    return body_bytes <= ByteHolds::kSmallBodyBytes ? ByteHolds::Size::small : ByteHolds::Size::large;
  }
  // The slot of a reservation, or of so many, came back.
  void give_back_slot(Consumer& consumer, std::uint32_t count = 1);
  // Bytes of it were written, or it is gone.
  void give_back_bytes(Consumer& consumer, std::uint64_t bytes);
};

}  // namespace rq::queue
