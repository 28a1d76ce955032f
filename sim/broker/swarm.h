// One seed's plan: the Broker's configuration, the workload and the faults, as named integers. draw() switches each fault class
// and each workload feature on or off and gives it a rate of its own; a plan is written as text ("key=value ..."), so a
// regression keeps a minimised plan and not only a seed.
//
//  I1 Every drawn configuration passes the product's own validate().
//  I2 Each key draws from a stream of its own name: overriding one does not move the others.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "core/base/random.h"
#include "core/config/config.h"
#include "io/sim/world.h"

namespace rq::sim {

inline constexpr std::string_view kEphemeralTopic = "brief#ephemeral";

struct Swarm {
  std::int64_t busy = 0, life = 0;  // 1 as an override: draw() makes such a plan of large_plans.h
  // Broker
  std::int64_t feature_level = 1;  // 1 or 2, unless or until `journal` makes it 3
  std::int64_t journal = 0;        // 1: feature level 3, or 4 if `keyed`
  std::int64_t raise_ms = 0;       // when the configuration gets that level; 0: from the start
  std::int64_t journal_bytes = 65'536;
  std::int64_t body_bytes = 4'000;  // limits.max_body_bytes, also queue.max_message_bytes
  std::int64_t segment_bytes = 8'192;
  std::int64_t ack_gap = 65'536;
  std::int64_t gap_bytes = 1 << 28;
  std::int64_t entry_cache_bytes = 1 << 20;
  std::int64_t index_cache_bytes = 1 << 20;
  std::int64_t slots = 262'144;     // limits.node_delivery_inflight_messages
  std::int64_t read_queue = 4'096;  // storage.payload_read_queue
  std::int64_t latency_ms = 0;      // the window of metrics.latency_quantiles; 0: none
  std::int64_t bootstrap_s = 90;
  std::int64_t ack_mode = 0;                       // queue.publish_ack_mode: 0 durable, 1 write_ack, 2 nsq_relaxed
  std::int64_t max_attempts = 0, retention_s = 0;  // dead letters; 0: none for that cause
  std::int64_t small_batches = 0;                  // 1: dead letters move two at a time
  std::int64_t evicts = 0;                         // 1: protective eviction
  std::int64_t relaxed_ms = 10, relaxed_messages = 2'500;
  std::int64_t collect_s = 30;   // collection and scrub start that long after opening
  std::int64_t scrub_s = 3'600;  // storage.scrub_interval_seconds
  std::int64_t scrub_rate = 1 << 26;
  std::int64_t timeout_ms = 60'000;  // message timeout that consumers ask for
  std::int64_t heartbeat_ms = 30'000;
  // The topics file
  std::int64_t declared = 0;  // 1: every Topic and its Channels are declared; 2: by a prefix
  std::int64_t unread = 0;    // 1: a further declared Channel has no consumer until the faults have ended
  std::int64_t limit_bytes = 0, drop_oldest = 0, keep_s = 0;
  std::int64_t first_attempts = 0;         // the first Channel's `max_deliveries` + 1, if there are dead letters; 0: not declared
  std::int64_t rate = 0, max_running = 0;  // of the first Channel; deliveries per second
  std::int64_t keyed = 0;  // 1: `journal` means level 4, one producer gives its jobs keys, and some bodies imitate an envelope
  std::int64_t key_slots = 0;  // the first Channel's `max_running_per_key`
  std::int64_t key_rate = 0;   // and its `rate_per_key`, per second
  std::int64_t ordered = 0;    // 1: draw() makes a plan in which keys have limits, and meet much of what can happen to a job
  std::int64_t schedule = 0;   // 1: the first Topic has a tick each minute, if the plan allows it
  std::int64_t unique_s = 0, unique_bytes = 1 << 28;  // `unique_seconds`, and limits.node_unique_bytes
  std::int64_t edit_ms = 0;                           // mean pause between edits of a limit; 0: never
  // Workload
  std::int64_t safety_ms = 10'000;
  std::int64_t topics = 1, channels = 1, producers = 1, consumers = 1;  // channels per Topic, consumers per Channel
  std::int64_t pullers = 0;                    // workers that pull over HTTP, beside the consumers of each durable Channel
  std::int64_t pull_max = 0;                   // their largest `max`; 0: they use only the forms for single jobs
  std::int64_t give_backs = 0, long_jobs = 0;  // per 1024 of their jobs; a long one can outlast a stop
  std::int64_t late_channel_ms = 0;            // a further Channel per Topic appears then
  std::int64_t ephemeral = 0;                  // one #ephemeral Channel beside them, and an ephemeral Topic with two
  std::int64_t unsynced_finishes = 0;
  std::int64_t finish_delay_ms = 1;
  std::int64_t ephemeral_queue = 10'000;  // queue.ephemeral_queue_messages
  std::int64_t requests = 100;            // per producer
  std::int64_t publish_gap_ms = 20;       // mean pause between requests
  std::int64_t pipeline = 1;              // publishes outstanding on one connection
  std::int64_t body_bytes_max = 200;
  std::int64_t mixed_sizes = 0;     // 1: most bodies are small, and a few have any size up to that
  std::int64_t burst = 700;         // per 1024 pipelined publishes: the next one follows at once
  std::int64_t batch = 8;           // messages of an MPUB at most
  std::int64_t mpub = 0, dpub = 0;  // per 1024 publishes
  std::int64_t dpub_ms = 1'000;
  std::int64_t rdy = 1;
  std::int64_t think_ms = 5;                                                    // mean time until a message is answered
  std::int64_t req = 0, touch = 0, ignore = 0, hang_up = 0, ready_changes = 0;  // per 1024 messages
  std::int64_t late = 0;  // per 1024 messages: a FIN after the lease, while whoever has it by then takes his time
  std::int64_t req_ms = 500;
  std::int64_t rejects = 0;        // per 1024 requeues, if there are dead letters: a REJ instead
  std::int64_t library = 0;        // 1: consumers give up after five attempts; 2: only some connections do, under the same name
  std::int64_t poison = 0;         // per 1024 messages: a library's handler fails every time
  std::int64_t admin_gap_ms = 0;   // mean pause between administrative calls; 0: none
  std::int64_t removals = 0;       // per 1024 of them: empty or delete
  std::int64_t rewinds = 0;        // per 1024 of them
  std::int64_t moves = 0;          // per 1024 of them, if there are dead letters: a message is moved there
  std::int64_t cancel_gap_ms = 0;  // mean pause between the requests of a client that delays and cancels messages; 0: none
  std::int64_t unique_gap_ms = 0;  // between the requests of clients that name their jobs, if Topics are declared; 0: none
  std::int64_t policy_gap_ms = 0;  // mean pause between changes of a Topic's policy; 0: none
  std::int64_t ttl_s = 2;          // longest TTL drawn then
  std::int64_t layers = 0;         // per 1024 introductions: TLS, a compression, or both
  std::int64_t rude = 0;           // clients that misbehave
  std::int64_t manage_gap_ms = 0;  // mean pause between steps of the control plane; 0: no management
  std::int64_t token_ms = 0;       // mean pause between changes of its token; 0: none
  std::int64_t feeds = 0;          // readers of a live feed on each Topic
  std::int64_t lookups = 0;        // nsqlookupd servers that the Broker is registered with: 0, 1 or 2
  // Faults
  std::int64_t kill_ms = 0, power_loss_ms = 0, stop_ms = 0, partition_ms = 0, clock_step_ms = 0;         // mean pauses; 0: never
  std::int64_t sync_fail = 0, no_space = 0, write_error = 0, read_error = 0, no_handles = 0, stall = 0;  // per 1024 calls
  std::int64_t down_ms = 1'500;  // the longest pause before a restart
  std::int64_t pressure_ms = 0;  // mean pause between spells in which the volume looks full, or a neighbour fills it
  std::int64_t crowded = 0;      // 1: from the end of the other faults on the volume has no free byte
  std::int64_t rot_ms = 0;       // mean pause between flipped bits in sealed data
  std::int64_t damages = 0;      // trials on a copy of the data directory, in each of which one file is damaged
  std::int64_t crash_step = 0;   // per 1024 disk steps (rename, unlink, truncation, sync): the Broker dies right after it
  std::int64_t ambush = 0;       // per 1024 batches and pauses of a Topic: the Broker dies or stops at that moment
  std::int64_t aimed = 0;        // faults at most that fire when a probe is hit
  std::int64_t chain_ms = 0;     // mean pause between chains of faults
  std::int64_t rehearsals = 0;   // a copy of the synced data is recovered; 1: after each acknowledgement, 2: also after each sync
  std::int64_t forced = 0;       // the number of a path of rare_paths.h; 0: none
  std::int64_t bulk_ms = 0;      // A job of compression waits so long for a worker.
  std::int64_t retune_ms = 0;    // mean pause between restarts with other sizes and limits
  std::int64_t disk_us = 300;    // slowest normal call
  std::int64_t reset = 0, half_open = 0, refuse = 0;  // per 1024 calls
  std::int64_t net_us = 200;
  std::int64_t buggify = 0;        // per 1024: rare paths that the core offers
  std::int64_t lookup_gap_ms = 0;  // mean pause until a lookup server dies, comes back or is cut off
  std::int64_t lookup_lies = 0;    // per 1024 answers of one: late, wrong, cut short, missing
  std::int64_t lookup_broken = 0;  // 1: the first of them never answers well, not even when everything else has healed

  // Most plans with a journal then get a workload that leaves few live messages in many segments. `overrides` must be valid.
  static Swarm draw(const Random& random, std::string_view overrides = {});
  bool has_keys() const { return journal != 0 && keyed != 0; }
  bool has_unique_ids() const { return declared != 0 && unique_gap_ms > 0; }
  // A relaxed mode may lose a tick that was delivered, and store it again.
  bool has_schedule() const { return schedule != 0 && declared == 1 && clock_step_ms == 0 && ack_mode == 0; }
  std::uint64_t journal_level() const { return keyed != 0 ? 4 : 3; }
  broker::Config config() const;
  bool has_letters() const { return max_attempts > 0 || retention_s > 0; }
  // Longest way of a frame between the Broker's decision and a client, disk reads included.
  std::int64_t transit_ns() const;
  // What takes many disk calls one after the other, a rotation for each of 80 publishes or an opening of 200 segments, takes
  // longer on a slow disk.
  std::int64_t slow(std::int64_t limit_ns) const;
  std::string text() const;  // only what differs from the defaults
  // "key=value" pairs separated by spaces; false names an unknown key or a bad number in `error`.
  bool apply(std::string_view pairs, std::string& error);

  struct Key {
    const char* name;
    std::int64_t Swarm::* value;
  };
  static std::span<const Key> keys();
};

}  // namespace rq::sim
