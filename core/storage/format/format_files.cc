#include "core/storage/format/format_files.h"

#include <algorithm>

#include "core/base/json_reader.h"
#include "core/base/json_writer.h"
#include "core/base/text.h"
#include "core/storage/format/level_limit.h"

namespace rq::storage {
namespace {

constexpr std::string_view kCleanLine = "clean\n";

std::string wrong_version(const char* key, std::uint64_t found) {
  return std::string(key) + " " + std::to_string(found) + ", this program reads 7";
}

}  // namespace

std::string encode_format() { return "{\n  \"version\": 7\n}"; }

std::optional<std::string> check_format(ConstBuf content) {
  std::uint64_t version = 0;
  JsonObject document;
  document.add("version", version);
  if (JsonDefect defect = read_json(content, document)) return defect;
  if (version != kDataFormat) return wrong_version("version", version);
  return std::nullopt;
}

std::string encode_compatibility(const Compatibility& compatibility) {
  std::string out = "{\n  \"data_format\": 7,\n  \"active_writer_feature_level\": ";
  out += std::to_string(compatibility.active_writer_level) + ",\n  \"minimum_reader_feature_level\": ";
  out += std::to_string(compatibility.minimum_reader_level) + ",\n  \"generation\": ";
  return out + std::to_string(compatibility.generation) + "\n}";
}

Decoded<Compatibility> decode_compatibility(ConstBuf content) {
  std::uint32_t format = 0, active = 0, minimum = 0;
  std::uint64_t generation = 0;
  JsonObject document;
  document.add("data_format", format);
  document.add("active_writer_feature_level", active);
  document.add("minimum_reader_feature_level", minimum);
  document.add("generation", generation);
  if (JsonDefect defect = read_json(content, document)) return std::unexpected(*defect);
  if (format != kDataFormat) return std::unexpected(wrong_version("data_format", format));
  return Compatibility{active, minimum, generation};
}

std::optional<std::string> check_reader_level(const Compatibility& stored) {
  if (stored.minimum_reader_level <= feature_level_max()) return std::nullopt;
  return "rollback fence: readers need feature level " + std::to_string(stored.minimum_reader_level) +
         ", this program supports up to " + std::to_string(feature_level_max());
}

Decoded<Compatibility> raise_level(const Compatibility& stored, std::uint32_t configured) {
  if (configured < kFeatureLevelMin || configured > feature_level_max())
    return std::unexpected("configured feature level " + std::to_string(configured) + " is not supported (1 to " +
                           std::to_string(feature_level_max()) + ")");
  if (configured < stored.active_writer_level)
    return std::unexpected("active writer feature level " + std::to_string(stored.active_writer_level) +
                           " cannot be lowered to the configured " + std::to_string(configured));
  Compatibility out = stored;
  if (configured == stored.active_writer_level) return out;
  out.active_writer_level = configured;
  out.minimum_reader_level = std::max(stored.minimum_reader_level, configured);
  if (out.generation != UINT64_MAX) ++out.generation;
  return out;
}

std::string encode_broker_meta(const BrokerMeta& meta) {
  std::string out;
  JsonWriter json(out);
  json.begin_object();
  json.key("format").value(kDataFormat);
  json.key("node_id").value(meta.node_id);
  json.key("next_sequence").value(meta.next_sequence);
  json.key("registry_revision").value(meta.registry_revision);
  if (meta.journal_epoch != 0) json.key("journal_epoch").value(meta.journal_epoch);
  if (meta.tracked_sequence != 0) json.key("tracked_sequence").value(meta.tracked_sequence);
  json.end_object();
  return out;
}

Decoded<BrokerMeta> decode_broker_meta(ConstBuf content) {
  BrokerMeta meta;
  std::uint8_t format = 0;
  JsonObject document;
  document.add("format", format);
  document.add("node_id", meta.node_id);
  document.add("next_sequence", meta.next_sequence);
  document.add("registry_revision", meta.registry_revision, JsonObject::Need::optional);
  document.add("journal_epoch", meta.journal_epoch, JsonObject::Need::optional);
  document.add("tracked_sequence", meta.tracked_sequence, JsonObject::Need::optional);
  if (JsonDefect defect = read_json(content, document)) return std::unexpected(*defect);
  if (format != kDataFormat) return std::unexpected(wrong_version("format", format));
  if (meta.next_sequence > kSequenceEnd) return std::unexpected(std::string("next_sequence is above 2^48"));
  meta.next_sequence = std::max<std::uint64_t>(meta.next_sequence, 1);  // no id has the sequence 0
  return meta;
}

std::string lock_content(std::int64_t pid, bool clean) {
  std::string out = std::to_string(pid) + "\n";
  return clean ? out.append(kCleanLine) : out;
}

bool is_clean_lock(std::string_view content) {
  const std::size_t line = content.find('\n');
  return line != std::string_view::npos && parse_decimal(content.substr(0, line)) && content.substr(line + 1) == kCleanLine;
}

}  // namespace rq::storage
