#include "core/wire/broker_status.h"

#include <fmt/format.h>

#include "core/base/utc.h"
#include "core/wire/tables.h"

namespace rq::wire {
namespace {

constexpr std::size_t kHoldingMax = 5;  // entries in Drain::holding and Drain::holders, however many a Broker names

template <class Row>
std::optional<Row> read(std::string_view json) {
  auto row = read_object<Row>(bytes_of(json));
  return row ? std::optional(std::move(*row)) : std::nullopt;
}

std::string channel_of(const Holding& item) { return item.topic + (item.channel.empty() ? "" : "/" + item.channel); }

// The first entries of a list, as `describe` words them.
std::string entries_of(const std::optional<std::vector<Holding>>& list, const auto& describe) {
  std::string out;
  for (std::size_t i = 0; list && i < list->size() && i < kHoldingMax; ++i) out += (i == 0 ? "" : ", ") + describe((*list)[i]);
  return out;
}

struct Backlog {
  std::string_view remark;
  bool unattended;
};

Backlog backlog_of(const Holding& item) {
  if (item.channels > 0u) return {" (consumed, and kept until the bootstrap window or a history ends)", false};
  if (item.channels && item.messages == 0) return {" (emptied or redriven; its files go within a few minutes)", false};
  if (item.channels) return {" (no Channel)", true};
  if (item.paused.value_or(false)) return {" (paused)", true};
  if (item.consumers == 0u) return {" (no consumer)", true};
  return {item.deferred.value_or(0) == item.messages ? " (deferred)" : "", false};
}

}  // namespace

std::optional<Capabilities> read_capabilities(std::string_view json) { return read<Capabilities>(json); }
std::optional<BrokerCapabilities> read_broker_capabilities(std::string_view json) { return read<BrokerCapabilities>(json); }

std::optional<Drain> read_drain(std::string_view json, std::string_view letters_suffix) {
  const std::optional<DrainState> state = read<DrainState>(json);
  if (!state) return std::nullopt;
  Drain out{state->draining, state->drained, state->quiesced, state->frozen, state->empty, {}};
  out.holding = entries_of(state->holding, [&](const Holding& item) {
    const Backlog backlog = backlog_of(item);
    out.unattended |= backlog.unattended;
    const bool letters = backlog.unattended && item.topic.ends_with(letters_suffix.empty() ? ".DLQ" : letters_suffix);
    out.dead_letters |= letters;
    return fmt::format("{}: {}{}", channel_of(item), item.messages, letters ? " (dead letters)" : backlog.remark);
  });
  out.last_due_at_ms = state->last_due_at_ms;
  if (state->last_due_at_ms)
    out.holding += "; the last deferred message is due by " + rfc3339_seconds(*state->last_due_at_ms / 1'000);
  out.holders = entries_of(state->in_flight_at, [](const Holding& item) {
    const std::string id = item.client_id.value_or("");
    return fmt::format("{} of {} at client {}{}{}", item.messages, channel_of(item), id, id.empty() ? "" : " ",
                       item.remote_address.value_or(""));
  });
  out.stalled_seconds = state->stalled_seconds;
  return out;
}

Readiness read_readiness(std::string_view json) {
  std::optional<std::string> given;
  bool fences_ready = true;
  std::uint64_t recovered = 0, recoverable = 0;
  JsonObject document;
  document.add("reason", given, JsonObject::Need::optional);
  document.add("management_fences_ready", fences_ready, JsonObject::Need::optional);
  document.add("recovered_topics", recovered, JsonObject::Need::optional);
  document.add("recoverable_topics", recoverable, JsonObject::Need::optional);
  if (read_json(bytes_of(json), document)) return {};
  const std::string reason = given.value_or("");
  if (reason == "management_fences_stale" || !fences_ready)
    return {"it is waiting for the Console to send the management fences: start the Console, or turn management off", true,
            false};
  if (reason == "disk_pressure")
    return {
        "disk pressure: its volume is above spec.diskHighWatermarkPercent, or has less than spec.minFreeBytes free, or "
        "has run out of inodes or quota",
        true};
  if (reason == "recovering") return {fmt::format("it has recovered {} of {} Topics", recovered, recoverable)};
  if (reason == "storage_stalled") return {"its disk does not answer"};
  if (reason == "draining") return {"it is drained"};
  if (reason == "storage_fault") return {"its storage failed; its log has the error"};
  return {reason.substr(0, 100)};
}

std::string drain_body(bool enabled, bool freeze_deliveries) {
  return fmt::format(R"({{"enabled":{},"freeze_deliveries":{}}})", enabled, freeze_deliveries);
}

std::optional<Health> read_health(ConstBuf json) {
  Health out;
  JsonObject document, readiness, disk, runtime, limits, access;
  readiness.add("process_ready", out.process_ready);
  readiness.add("storage_healthy", out.storage_healthy);
  readiness.add("publish_ready", out.publish_ready);
  readiness.add("consume_ready", out.consume_ready);
  readiness.add("draining", out.draining);
  readiness.add("delivery_frozen", out.frozen, JsonObject::Need::optional);
  readiness.add("management_fences_ready", out.fences_ready, JsonObject::Need::optional);
  disk.add("pressure", out.disk_pressure);
  disk.add("total_bytes", out.volume.total_bytes, JsonObject::Need::optional);
  disk.add("available_bytes", out.volume.available_bytes, JsonObject::Need::optional);
  disk.add("high_watermark_percent", out.volume.high_watermark_percent, JsonObject::Need::optional);
  disk.add("low_watermark_percent", out.volume.low_watermark_percent, JsonObject::Need::optional);
  disk.add("min_free_bytes", out.volume.min_free_bytes, JsonObject::Need::optional);
  disk.add("awaited_bytes", out.volume.awaited_bytes, JsonObject::Need::optional);
  disk.add("starved", out.volume.starved, JsonObject::Need::optional);
  disk.add("volume_id", out.volume.id, JsonObject::Need::optional);
  limits.add("bootstrap_retention_seconds", out.bootstrap_retention_seconds, JsonObject::Need::optional);
  runtime.add("finished_messages", out.finished_messages);
  runtime.add("protective_evicted_messages", out.evicted_messages, JsonObject::Need::optional);
  limits.add("dead_letter_suffix", out.dead_letter_suffix, JsonObject::Need::optional);
  document.add("collected_at_ms", out.collected_at_ms);
  document.add("readiness", readiness);
  document.add("disk", disk);
  document.add("runtime", runtime);
  document.add("limits", limits);
  add_members(access, out.access);
  document.add("access", access, JsonObject::Need::optional);
  document.add("bootstrap_extension_ended", out.bootstrap_extension_ended, JsonObject::Need::optional);
  document.add("discovery_unreachable", out.discovery_unreachable, JsonObject::Need::optional);
  document.add("journal_without_room", out.journal_without_room, JsonObject::Need::optional);
  document.add("needs_journal", out.needs_journal, JsonObject::Need::optional);
  document.add("needs_compaction", out.needs_compaction, JsonObject::Need::optional);
  document.add("topics_crc32c", out.topics_crc32c, JsonObject::Need::optional);
  document.add("topics_doubt", out.topics_doubt, JsonObject::Need::optional);
  document.add("topics_error", out.topics_error, JsonObject::Need::optional);
  document.add("declared_over_limit", out.declared_over_limit, JsonObject::Need::optional);
  document.add("declared_lost", out.declared_lost, JsonObject::Need::optional);
  document.add("evicted_at_ms", out.evicted_at_ms, JsonObject::Need::optional);
  document.add("tail", out.tail, JsonObject::Need::optional);
  document.add("start_id", out.start_id, JsonObject::Need::optional);
  add_members(document, out.vitals);
  if (read_json(json, document)) return std::nullopt;
  return out;
}

}  // namespace rq::wire
