#include "core/wire/broker_status.h"

#include <fmt/format.h>

#include <boost/json/parse.hpp>

#include "core/base/json_reader.h"

namespace rq::wire {
namespace {

using Value = boost::json::value;

constexpr std::size_t kHoldingMax = 5;  // Topics and Channels in Drain::holding, however many a Broker names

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

}  // namespace

std::optional<Capabilities> read_capabilities(std::string_view json) { return capabilities_in(parsed(json)); }

std::optional<BrokerCapabilities> read_broker_capabilities(std::string_view json) {
  const Value document = parsed(json);
  const Value& storage = member(document, "storage");
  const auto binary = capabilities_in(member(document, "binary"));
  if (!binary || storage.is_null()) return std::nullopt;
  return BrokerCapabilities{*binary, number_in(storage, "data_format", 0), number_in(storage, "active_writer_feature_level", 1),
                            number_in(storage, "minimum_reader_feature_level", 1)};
}

std::optional<Drain> read_drain(std::string_view json) {
  const Value document = parsed(json);
  const auto draining = flag_in(document, "draining"), drained = flag_in(document, "drained");
  if (!draining || !drained) return std::nullopt;
  Drain out{*draining, *drained, flag_in(document, "quiesced"), flag_in(document, "delivery_frozen"), flag_in(document, "empty"),
            {}};
  const boost::json::array* holding = member(document, "holding").if_array();
  for (std::size_t i = 0; holding != nullptr && i < holding->size() && i < kHoldingMax; ++i) {
    const Value& item = (*holding)[i];
    const std::string channel = text_in(item, "channel");
    out.holding += fmt::format("{}{}{}{}: {}", i == 0 ? "" : ", ", text_in(item, "topic"), channel.empty() ? "" : "/", channel,
                               number_in(item, "messages", 0));
  }
  return out;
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
  JsonText suffix(out.dead_letter_suffix);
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
  if (read_json(json, document)) return std::nullopt;
  return out;
}

}  // namespace rq::wire
