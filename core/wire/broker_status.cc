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
  if (item.channels > 0u) return {" (consumed, and kept until the bootstrap window ends)", false};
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
  auto health = read_object<Health>(json);
  return health ? std::optional(std::move(*health)) : std::nullopt;
}

}  // namespace rq::wire
