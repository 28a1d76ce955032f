#include "core/wire/broker_status.h"

#include <fmt/format.h>

#include <boost/json/parse.hpp>

#include "core/base/json_reader.h"

namespace rq::wire {
namespace {

using Value = boost::json::value;

constexpr std::size_t kHoldingMax = 5;  // entries in Drain::holding and Drain::holders, however many a Broker names

Value parsed(std::string_view json) {
  boost::system::error_code error;
  return boost::json::parse({json.data(), json.size()}, error);  // null after an error
}

const Value& member(const Value& from, const char* name) {
  static const Value kAbsent;
  const Value* found = from.is_object() ? from.get_object().if_contains(name) : nullptr;
  return found == nullptr ? kAbsent : *found;
}

std::int64_t number_in(const Value& from, const char* name, std::int64_t otherwise) {
  const Value& value = member(from, name);
  return value.is_int64() ? value.get_int64() : otherwise;
}

std::optional<bool> flag_in(const Value& from, const char* name) {
  const Value& value = member(from, name);
  return value.is_bool() ? std::optional(value.get_bool()) : std::nullopt;
}

std::string text_in(const Value& from, const char* name) {
  const Value& value = member(from, name);
  return value.is_string() ? std::string(value.get_string().data(), value.get_string().size()) : std::string();
}

std::optional<Capabilities> capabilities_in(const Value& from) {
  if (!from.is_object()) return std::nullopt;
  return Capabilities{.version = text_in(from, "binary_version"),
                      .format = number_in(from, "data_format", 0),
                      .least_reader = number_in(from, "minimum_reader_feature_level", 0),
                      .most_reader = number_in(from, "maximum_reader_feature_level", 0),
                      .most_writer = number_in(from, "maximum_writer_feature_level", 0),
                      // Binaries that do not report these two limits had these values.
                      .message_bytes = number_in(from, "maximum_message_bytes", 32 << 20),
                      .batch_bytes = number_in(from, "maximum_batch_bytes", 64 << 20),
                      .live_feed = flag_in(from, "websocket_ttl_live_v1").value_or(false),
                      .kodo_gateway = flag_in(from, "kodo_gateway_v1").value_or(false)};
}

std::string channel_in(const Value& item) {
  const std::string channel = text_in(item, "channel");
  return text_in(item, "topic") + (channel.empty() ? "" : "/" + channel);
}

// The first entries of a list in a drain's state, as `describe` words them.
std::string entries_in(const Value& document, const char* name, const auto& describe) {
  std::string out;
  const boost::json::array* list = member(document, name).if_array();
  for (std::size_t i = 0; list != nullptr && i < list->size() && i < kHoldingMax; ++i)
    out += (i == 0 ? "" : ", ") + describe((*list)[i]);
  return out;
}

struct Backlog {
  std::string_view remark;
  bool unattended;
};

Backlog backlog_in(const Value& item) {
  const std::int64_t channels = number_in(item, "channels", -1), consumers = number_in(item, "consumers", -1);
  if (channels > 0) return {" (consumed, and kept until the bootstrap window ends)", false};
  if (channels == 0) return {" (no Channel)", true};
  if (consumers < 0) return {"", true};  // An older Broker does not say who consumes.
  if (flag_in(item, "paused").value_or(false)) return {" (paused)", true};
  if (consumers == 0) return {" (no consumer)", true};
  return {number_in(item, "deferred", 0) == number_in(item, "messages", 0) ? " (deferred)" : "", false};
}

}  // namespace

std::optional<Capabilities> read_capabilities(std::string_view json) { return capabilities_in(parsed(json)); }

std::optional<BrokerCapabilities> read_broker_capabilities(std::string_view json) {
  const Value document = parsed(json);
  const Value& storage = member(document, "storage");
  const auto binary = capabilities_in(member(document, "binary"));
  if (!binary || storage.is_null()) return std::nullopt;
  BrokerCapabilities out{*binary, number_in(storage, "data_format", 0), number_in(storage, "active_writer_feature_level", 1),
                         number_in(storage, "minimum_reader_feature_level", 1)};
  const Value& process = member(document, "process");
  if (const std::int64_t crc = number_in(process, "config_crc32c", -1); crc >= 0) out.config_crc32c = crc;
  out.previous_token_in_use = flag_in(process, "previous_registry_token_in_use").value_or(false);
  return out;
}

std::optional<Drain> read_drain(std::string_view json) {
  const Value document = parsed(json);
  const auto draining = flag_in(document, "draining"), drained = flag_in(document, "drained");
  if (!draining || !drained) return std::nullopt;
  Drain out{*draining, *drained, flag_in(document, "quiesced"), flag_in(document, "delivery_frozen"), flag_in(document, "empty"),
            {}};
  out.holding = entries_in(document, "holding", [&](const Value& item) {
    const Backlog backlog = backlog_in(item);
    out.unattended |= backlog.unattended;
    return fmt::format("{}: {}{}", channel_in(item), number_in(item, "messages", 0), backlog.remark);
  });
  out.holders = entries_in(document, "in_flight_at", [](const Value& item) {
    const std::string id = text_in(item, "client_id");
    return fmt::format("{} of {} at client {}{}{}", number_in(item, "messages", 0), channel_in(item), id, id.empty() ? "" : " ",
                       text_in(item, "remote_address"));
  });
  out.in_flight = number_in(document, "in_flight", 0);
  return out;
}

Readiness read_readiness(std::string_view json) {
  const Value document = parsed(json);
  const std::string reason = text_in(document, "reason");
  if (reason == "management_fences_stale" || !flag_in(document, "management_fences_ready").value_or(true))
    return {"it is waiting for the Console to send the management fences: start the Console, or turn management off", true,
            false};
  if (reason == "disk_pressure")
    return {"disk pressure: its volume is above spec.diskHighWatermarkPercent, or has less than spec.minFreeBytes free", true};
  if (reason == "recovering")
    return {fmt::format("it has recovered {} of {} Topics", number_in(document, "recovered_topics", 0),
                        number_in(document, "recoverable_topics", 0))};
  if (reason == "draining") return {"it is drained"};
  if (reason == "storage_fault") return {"its storage failed; its log has the error"};
  return {reason.substr(0, 100)};
}

std::string drain_body(bool enabled, bool freeze_deliveries) {
  return fmt::format(R"({{"enabled":{},"freeze_deliveries":{}}})", enabled, freeze_deliveries);
}

std::optional<Health> read_health(ConstBuf json) {
  constexpr auto kOptional = JsonObject::Need::optional;
  Health out;
  JsonUnsigned collected_at(out.collected_at_ms), finished(out.finished_messages);
  JsonBool process(out.process_ready), storage(out.storage_healthy), pressure(out.disk_pressure), publish(out.publish_ready),
      consume(out.consume_ready), draining(out.draining), frozen(out.frozen), fences(out.fences_ready),
      extension(out.bootstrap_extension_ended);
  JsonText suffix(out.dead_letter_suffix), tail(out.tail), start_id(out.start_id);
  JsonObject document, readiness, disk, runtime, limits;
  readiness.add("process_ready", process);
  readiness.add("storage_healthy", storage);
  readiness.add("publish_ready", publish);
  readiness.add("consume_ready", consume);
  readiness.add("draining", draining);
  readiness.add("delivery_frozen", frozen, kOptional);
  readiness.add("management_fences_ready", fences, kOptional);
  disk.add("pressure", pressure);
  runtime.add("finished_messages", finished);
  limits.add("dead_letter_suffix", suffix, kOptional);
  document.add("collected_at_ms", collected_at);
  document.add("readiness", readiness);
  document.add("disk", disk);
  document.add("runtime", runtime);
  document.add("limits", limits);
  document.add("bootstrap_extension_ended", extension, kOptional);
  document.add("tail", tail, kOptional);
  document.add("start_id", start_id, kOptional);
  if (read_json(json, document)) return std::nullopt;
  return out;
}

}  // namespace rq::wire
