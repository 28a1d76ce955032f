// The statistics of all Brokers merged by Topic: sums, and each owner's share. The result points into the parts.
//
//  I1 What a Broker reported before it stopped responding is in no sum. It is listed as `missing`. Only its settings
//     stand in for those of a Channel that no other Broker has.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "core/wire/job_times.h"
#include "core/wire/topic_stats.h"

namespace rq::wire {

// One Broker's statistics.
struct Part {
  std::string_view broker;
  const std::vector<TopicCounts>* topics;  // null: it never reported any
  std::int64_t seen_at_ms = 0;             // by the reader's clock
  bool answers = true;
  std::int64_t counted_at_ms = 0;  // when `topics` were read, by the same clock
};

struct Missing {
  std::vector<std::string_view> owners;
  std::int64_t seen_at_ms = 0, counted_at_ms = 0;  // the earliest
  std::uint64_t stored = 0, waiting = 0, in_flight = 0, deferred = 0;
};

struct MergedChannel {
  std::string_view name;
  std::vector<std::string_view> owners;
  std::vector<const ChannelCounts*> shares;  // one for each owner
  std::uint64_t depth = 0, waiting = 0, in_flight = 0, deferred = 0, ack_gap = 0, requeued = 0, timed_out = 0;
  bool paused = false, ephemeral = false;  // on at least one owner
  std::optional<std::uint64_t> oldest_ms{};
  std::optional<std::uint64_t> clients{};  // if an owner responds
  std::optional<ChannelRates> rates{};     // if every owner has them
  bool declared = false;                   // on at least one owner
  std::optional<std::uint64_t> max_deliveries{};
  std::string_view rate{}, rate_per_key{}, limited_by{};  // of the first owner that has one, like the next two
  std::uint64_t max_running = 0, max_running_per_key = 0;
  std::uint64_t waiting_for_key = 0, blocked_keys = 0;
  JobTimes job_times{};
  Missing missing;

  bool limits_keys() const { return max_running_per_key > 0 || !rate_per_key.empty(); }
  std::string limit_value() const;  // of the one in `limited_by`
};

struct MergedTopic {
  std::string_view name;
  std::vector<std::string_view> owners;
  std::vector<const TopicCounts*> shares;  // one for each owner
  bool paused = false;                     // on at least one owner
  DeliveryPolicy policy{};                 // of the first owner that has a TTL, if any has
  bool policies_differ = false;            // among the owners that no longer wait to inherit one
  std::uint64_t ttl_discarded = 0, published = 0, stored = 0, segments = 0, segment_bytes = 0;
  std::uint64_t unrouted = 0;                                         // on owners without a durable Channel
  std::uint64_t depth = 0, waiting = 0, in_flight = 0, deferred = 0;  // of its Channels; `unrouted` counts as waiting
  std::optional<std::uint64_t> oldest_ms{}, publish_rate{};
  // Of the owner `fullest`, because a limit applies on each Broker. The counters are sums, and the rewind time is the earliest.
  // The home and the schedule come from any owner that has them, and the next tick from the one that publishes it.
  std::optional<DeclaredFigures> declared{};
  std::string_view fullest{};
  const DeclaredFigures* last_declared = nullptr;  // by a missing owner; by the one that ticks, if several are
  std::string_view last_declared_by{};
  std::vector<MergedChannel> channels;
  Missing missing;
};

// Topics and Channels are sorted by name, and owners are in the order of `parts`.
std::vector<MergedTopic> merge_by_topic(std::span<const Part> parts);

}  // namespace rq::wire
