// What a Broker reports about itself: its capabilities, the state of its drain, and its health.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/wire/access_state.h"
#include "core/wire/topic_stats.h"

namespace rq::wire {

// What a binary supports.
struct Capabilities {
  std::string version;
  std::int64_t format = 0, least_reader = 0, most_reader = 0, most_writer = 0;
  std::int64_t message_bytes = 32 << 20, batch_bytes = 64 << 20;  // the limits of binaries that do not report them
  bool live_feed = false, kodo_gateway = false, users_file = false, time_zones = false;
};
std::optional<Capabilities> read_capabilities(std::string_view json);  // the output of `rustqueued --capabilities-output`

// What a Broker's stored data requires.
struct StoredLevels {
  std::int64_t format = 0, level = 1, least_reader = 1;
  std::uint64_t generation = 0;
};

struct ProcessState {
  bool previous_token_in_use = false;           // Discovery has not got the current registry token yet.
  std::optional<std::int64_t> config_crc32c{};  // of the file that the process started with
  std::optional<std::int64_t> topics_crc32c{};  // of the topics file in force, if one is configured; a missing one is empty
  std::string topics_error{};                   // why the current content of that file is ignored
  std::optional<std::int64_t> users_crc32c{};   // of the users file in force
  bool admits_nobody = false;                   // for another cause than the clients' credentials
  std::string certificate_lacks{};              // as in AccessState
};

// The response to GET /v1/capabilities. The registry has it too, without `process`.
struct BrokerCapabilities {
  Capabilities binary;
  StoredLevels storage;
  std::optional<ProcessState> process{};
};
std::optional<BrokerCapabilities> read_broker_capabilities(std::string_view json);

// Messages that hold up a drain: those of a Channel, of one of its clients, or of a Topic whose Channels have none outstanding.
struct Holding {
  std::string topic, channel{};
  std::uint64_t messages = 0;
  std::optional<std::uint64_t> channels{};               // of such a Topic
  std::optional<std::uint64_t> deferred{}, consumers{};  // of a Channel
  std::optional<bool> paused{};
  std::optional<std::string> client_id{}, remote_address{};
};

// The response to GET /v1/drain.
struct DrainState {
  bool draining = false, drained = false;
  std::optional<bool> quiesced{}, frozen{}, empty{};
  std::uint64_t stored_messages = 0, depth = 0, in_flight = 0, publish_inflight_bytes = 0, delivery_inflight_bytes = 0;
  std::optional<std::vector<Holding>> holding{}, in_flight_at{};  // the largest, while it drains and while it is frozen
  std::optional<std::int64_t> last_due_at_ms{};                   // of all deferred messages, while it drains
  std::optional<std::uint64_t> stalled_seconds{};                 // as in Vitals
  std::uint64_t replay_only_messages = 0;                         // of stored_messages, those that only a replay window holds
};

// A drain's state in words.
struct Drain {
  bool draining = false, drained = false;
  std::optional<bool> quiesced, frozen, empty;  // The Broker that a migration for Kodo replaces may lack them.
  std::string holding;                          // for people: Topics and Channels that still have messages
  std::string holders{};                        // for people: clients that have messages in flight
  bool unattended = false;                      // Some of the messages stay until a person acts, because nobody consumes them.
  std::optional<std::uint64_t> stalled_seconds{};
  bool dead_letters = false;  // Some of those are dead letters.
  std::optional<std::int64_t> last_due_at_ms{};
};
// `letters_suffix` is the Broker's queue.dead_letter_suffix; empty: the default.
std::optional<Drain> read_drain(std::string_view json, std::string_view letters_suffix = {});
std::string drain_body(bool enabled, bool freeze_deliveries);  // of POST /v1/drain

// The response to GET /v1/health, whatever its status.
struct Readiness {
  std::string reason{};  // why the Broker is not ready, for people who run it on Kubernetes; empty: it is ready
  bool lasts = false;    // The cause stays until the configuration or something outside the Broker changes.
  bool delivers = true;  // It can be emptied meanwhile.
};
Readiness read_readiness(std::string_view json);

// A Broker's volume, and the limits at which it refuses publishes.
struct Volume {
  std::uint64_t total_bytes = 0, available_bytes = 0;
  std::uint64_t high_watermark_percent = 100, low_watermark_percent = 100, min_free_bytes = 0;
  std::string id{};                 // Brokers on one file system report the same one. It is empty if it is unknown.
  std::uint64_t awaited_bytes = 0;  // Writes wait for so much space, because the reserve is used up.
  bool starved = false;             // A write has waited for seconds, although the free bytes are within the limits.
  std::uint64_t used_percent = 0;
  bool evicts = false;  // storage.protective_eviction_enabled
};

// The faults of a Broker that make no call fail.
struct Vitals {
  std::optional<std::uint64_t> stalled_seconds{};  // for how long it has been stalled: its disk hangs, or did a moment ago
  std::uint64_t disk_wait_seconds = 0;             // for how long its disk has made no progress
  std::uint64_t recent_sync_us = 0;                // the median of its latest small syncs; 0 if there were too few
  bool returned_empty = false;                     // Discovery knew it with data that this start did not find.
  // The Topics whose newest timestamp is in the future, and the one that is furthest ahead.
  std::uint64_t topics_ahead = 0, ahead_seconds = 0;
  std::string ahead_topic{};
  std::uint64_t loop_cpu_us = 0, loop_busy_percent = 0;  // of its event loop: since the start, and in the last ten seconds
  std::uint64_t advised_io_threads = 0;                  // The loop is saturated, and so many network threads would help.
  std::uint64_t sync_age_seconds = 0;                    // how far the later half of the samples behind recent_sync_us goes back
};

// The part of GET /v1/observe/head that tells whether the Broker serves.
struct Health {
  std::uint64_t collected_at_ms = 0;  // by the Broker's clock
  std::uint64_t finished_messages = 0;
  bool process_ready = true, storage_healthy = true, disk_pressure = false, disk_ready = true, publish_ready = true,
       consume_ready = true;
  bool draining = false, frozen = false, fences_ready = true;
  bool bootstrap_extension_ended = false, discovery_unreachable = false;
  bool needs_journal = false, needs_compaction = false;  // Feature level 3 would cure slow commits, or space held by delays.
  bool journal_without_room = false;                     // It was to start at feature level 3, and its volume had no room.
  std::optional<std::uint64_t> topics_crc32c{};          // as in ProcessState
  std::string topics_error{};
  std::string topics_doubt{};                                // That file is missing, or has a key without effect.
  std::uint64_t declared_over_limit = 0, declared_lost = 0;  // Topics not created: at queue.max_topics, or for a lost manifest
  std::vector<Home> homes{};                                 // sorted by node ID
  std::uint64_t unique_percent = 0;                          // of limits.node_unique_bytes, rounded to the nearest
  std::uint64_t evicted_messages = 0;
  std::optional<std::uint64_t> evicted_at_ms{};
  Volume volume{};
  std::optional<std::uint64_t> bootstrap_retention_seconds{};
  std::string dead_letter_suffix = ".DLQ";
  std::string tail{};      // its newest message id, up to which an empty removes
  std::string start_id{};  // counters and revisions compare only within one start
  Vitals vitals{};
  AccessState access{};
};
std::optional<Health> read_health(ConstBuf json);

}  // namespace rq::wire
