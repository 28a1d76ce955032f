#include "core/queue/node/shared.h"

#include <algorithm>

namespace rq::queue {

Shared::Shared(io::Host& host_ref, const EngineOptions& options_ref, std::size_t write_handles_max)
    : host(host_ref),
      options(options_ref),
      paths(options_ref.data_path),
      reserve(host_ref, paths.reserve(), std::min(kReserveBytes, options_ref.max_reserve_bytes),
              options_ref.max_reserve_bytes - std::min(kReserveBytes, options_ref.max_reserve_bytes)),
      retries(&reserve),
      committer(host_ref, write_handles_max, &reserve),
      reads(host_ref),
      bodies(options_ref.entry_cache_bytes),
      logs{.host = host_ref,
           .committer = committer,
           .reads = reads,
           .pages = pages,
           .bodies = bodies,
           .arena = arena,
           .paths = paths,
           .max_segment_bytes = options_ref.max_segment_bytes,
           .next_serial = 1,
           .metadata_reads = 0,
           .logs = {},
           .fault = {},
           .frame = {},
           .metas = {}},
      metadata(options_ref.message_index_cache_bytes),
      ephemeral{options_ref.node_ephemeral_bytes, 0},
      holds(options_ref.node_delivery_inflight_bytes) {
  gap_budget.bytes_max = options.node_gap_bytes;
  channel_settings.gap_budget = &gap_budget;
  key_budget.bytes_max = options.node_gap_bytes / 2;
  channel_settings.key_budget = &key_budget;
  channel_settings.max_ack_gap = options.max_ack_gap;
  channel_settings.feature_level = options.feature_level;
}

Outcome Shared::check_open() const {
  if (fault) return {Code::storage, fault->message()};
  if (state != EngineState::open) return {Code::exiting, "exiting"};
  return {};
}

// Large batches are made only out of the first half of the node's budget. From there on each stalled connection costs little.
std::uint64_t Shared::room_of(const Consumer& consumer) const {
  const std::uint64_t limit = std::min(options.connection_delivery_inflight_bytes, holds.limit() / 2);
  const auto left_of = [unwritten = consumer.held_bytes / 2](std::uint64_t bytes) { return bytes - std::min(bytes, unwritten); };
  return std::min(left_of(limit), std::max(left_of(ByteHolds::kSmallBodyBytes), holds.plenty() / 2));
}

void Shared::give_back_bytes(Consumer& consumer, std::uint64_t bytes) {
  bytes = std::min(bytes, consumer.held_bytes);
  consumer.held_bytes -= bytes;
  holds.give_back(bytes);
}

Shared::LongestLease Shared::longest_lease(const declared::Entry* entry) const {
  if (entry == nullptr || entry->max_lease_seconds == 0) return {options.max_message_timeout_ms, "queue.max_message_timeout_ms"};
  constexpr std::uint64_t kSecondsMax = 1ull << 31;  // Sums of such times in nanoseconds cannot overflow.
  return {static_cast<std::int64_t>(std::min(entry->max_lease_seconds, kSecondsMax)) * 1'000, "the Topic's max_lease_seconds"};
}

void Shared::give_back_slot(Consumer& consumer, std::uint32_t count) {
  RQ_CHECK(consumer.outstanding >= count && slots_in_use >= count);
  consumer.outstanding -= count;
  slots_in_use -= count;
}

Consumer& ConsumerTable::add() {
  std::uint32_t index;
  if (!free_.empty()) {
    index = free_.back();
    free_.pop_back();
  } else {
    index = static_cast<std::uint32_t>(slots_.size());
    slots_.push_back(std::make_unique<Slot>());
  }
  Slot& slot = *slots_[index];
  ++slot.generation;
  ++live_;
  slot.consumer = Consumer{};
  slot.consumer.id = static_cast<ConsumerId>(std::uint64_t{slot.generation} << 32 | (index + 1));
  return slot.consumer;
}

void ConsumerTable::remove(ConsumerId id) {
  RQ_CHECK(find(id) != nullptr);
  const auto index = static_cast<std::uint32_t>((static_cast<std::uint64_t>(id) & 0xffffffff) - 1);
  slots_[index]->consumer = Consumer{};
  free_.push_back(index);
  --live_;
}

}  // namespace rq::queue
