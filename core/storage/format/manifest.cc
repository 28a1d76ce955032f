#include "core/storage/format/manifest.h"

#include "core/base/json_reader.h"
#include "core/base/json_writer.h"
#include "core/nsq/names.h"

namespace rq::storage {
namespace {

std::optional<std::string> defect_of(const Manifest& manifest) {
  if (manifest.unrouted_from && *manifest.unrouted_from == 0) return "unrouted_from_position is 0";
  if (manifest.unrouted_from && *manifest.unrouted_from > manifest.next_position)
    return "unrouted_from_position is above next_position";
  // A stored TTL may have any length: expiry saturates.
  const DeliveryPolicy::Defect defect = manifest.policy.defect();
  if (defect == DeliveryPolicy::Defect::missing_ttl) return policy_message("{discard} without message_ttl_seconds above 0");
  if (defect == DeliveryPolicy::Defect::needless_ttl) return policy_message("{reliable} with message_ttl_seconds");
  if (manifest.expired_through != 0 && manifest.expired_through >= manifest.next_position)
    return "expired_through_position is not below next_position";
  if (manifest.holes_through != 0 && manifest.holes_through >= manifest.next_position)
    return "holes_through_position is not below next_position";
  if (manifest.handed_over_through != 0 && manifest.handed_over_through >= manifest.next_position)
    return "handed_over_through_position is not below next_position";
  return std::nullopt;
}

}  // namespace

std::string encode_manifest(const Manifest& manifest) {
  std::string out;
  JsonWriter json(out);
  json.begin_object();
  json.key("format").value(kDataFormat);
  json.key("name").value(manifest.name);
  json.key("paused").value(manifest.paused);
  json.key("deleted").value(manifest.deleted);
  json.key("next_position").value(manifest.next_position);
  if (manifest.unrouted_from) json.key("unrouted_from_position").value(*manifest.unrouted_from);
  manifest.policy.put(json, DeliveryPolicy::NoTtl::omitted);
  json.key("expired_through_position").value(manifest.expired_through);
  json.key("ttl_discarded_messages").value(manifest.ttl_discarded_messages);
  if (manifest.holes_through != 0) json.key("holes_through_position").value(manifest.holes_through);
  if (!manifest.lost.empty()) {
    json.key("lost_ranges").begin_array();
    for (const Range& range : manifest.lost) json.value(range.first).value(range.last);
    json.end_array();
  }
  if (manifest.last_timestamp_ns != 0) json.key("last_timestamp_ns").value(manifest.last_timestamp_ns);
  if (manifest.handed_over_through != 0) json.key("handed_over_through_position").value(manifest.handed_over_through);
  if (manifest.ttl_declared) json.key("ttl_declared").value(true);
  if (manifest.policy_pending) json.key("policy_pending").value(true);
  if (manifest.routed_through != 0) json.key("routed_through_position").value(manifest.routed_through);
  json.end_object();
  return out;
}

Decoded<Manifest> decode_manifest(ConstBuf content) {
  using Need = JsonObject::Need;
  Manifest manifest;
  std::uint8_t format = 0;
  std::string mode(DeliveryPolicy::kReliable);
  std::optional<std::uint64_t> ttl;
  std::vector<Position> lost;
  JsonObject document;
  document.add("format", format);
  document.add("name", manifest.name);
  document.add("paused", manifest.paused);
  document.add("deleted", manifest.deleted, Need::optional);
  document.add("next_position", manifest.next_position);
  document.add("unrouted_from_position", manifest.unrouted_from, Need::optional);
  document.add(DeliveryPolicy::kModeKey, mode, Need::optional);
  document.add(DeliveryPolicy::kTtlKey, ttl, Need::optional);
  document.add("expired_through_position", manifest.expired_through, Need::optional);
  document.add("ttl_discarded_messages", manifest.ttl_discarded_messages, Need::optional);
  document.add("holes_through_position", manifest.holes_through, Need::optional);
  document.add("lost_ranges", lost, Need::optional);
  document.add("last_timestamp_ns", manifest.last_timestamp_ns, Need::optional);
  document.add("handed_over_through_position", manifest.handed_over_through, Need::optional);
  document.add("ttl_declared", manifest.ttl_declared, Need::optional);
  document.add("policy_pending", manifest.policy_pending, Need::optional);
  document.add("routed_through_position", manifest.routed_through, Need::optional);
  if (JsonDefect defect = read_json(content, document)) return std::unexpected(*defect);
  if (format != kDataFormat) return std::unexpected("format " + std::to_string(format) + ", this program reads 7");
  if (!nsq::valid_name(manifest.name)) return std::unexpected(std::string("invalid Topic name"));
  const std::optional<DeliveryPolicy> policy = DeliveryPolicy::parse(mode, ttl);
  if (!policy) return std::unexpected(std::string("unknown delivery_mode"));
  manifest.policy = *policy;
  for (std::size_t at = 0; at < lost.size(); at += 2) {
    if (at + 1 == lost.size() || lost[at] == 0 || lost[at] > lost[at + 1] || lost[at + 1] == UINT64_MAX)
      return std::unexpected(std::string("lost_ranges does not consist of first and last positions"));
    manifest.lost.push_back({lost[at], lost[at + 1]});
  }
  if (manifest.deleted) return manifest;
  if (std::optional<std::string> defect = defect_of(manifest)) return std::unexpected(*defect);
  return manifest;
}

}  // namespace rq::storage
