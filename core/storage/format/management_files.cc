#include "core/storage/format/management_files.h"

#include "core/base/json_reader.h"
#include "core/base/json_writer.h"

namespace rq::storage {
namespace {

constexpr std::uint64_t kFormat = 1;

struct StoredResult : ManagementResult {};
struct StoredOperation {
  std::string fingerprint, topic, state;
  std::optional<StoredResult> result;
};

void add_members(JsonObject& object, StoredResult& out) {
  object.add("revision", out.revision);
  object.add("changed", out.changed);
}

void add_members(JsonObject& object, StoredOperation& out) {
  object.add("fingerprint", out.fingerprint);
  object.add("topic", out.topic);
  object.add("state", out.state);
  object.add("result", out.result, JsonObject::Need::optional);
}

void put_times(JsonWriter& json, std::string_view name, const std::map<std::string, std::int64_t>& times) {
  json.key(name).begin_object();
  for (const auto& [key, until] : times) json.key(key).value(until);
  json.end_object();
}

std::string wrong_format(std::uint64_t found) { return "format " + std::to_string(found) + ", this program reads 1"; }

}  // namespace

bool valid_operation_id(std::string_view id) {
  if (id.size() < 16 || id.size() > 128) return false;
  for (const char c : id) {
    const bool letter = (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z');
    if (!letter && !(c >= '0' && c <= '9') && c != '-' && c != '_') return false;
  }
  return true;
}

std::string fence_key(std::string_view topic, std::string_view channel) {
  std::string key = std::to_string(topic.size());
  key += ':';
  key += topic;
  key += ':';
  key += channel;
  return key;
}

std::string encode_fences(const ManagementFences& fences) {
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("format").value(kFormat).key("revision").value(fences.revision);
  put_times(json, "topics", fences.topics);
  put_times(json, "channels", fences.channels);
  put_times(json, "local_channels", fences.local_channels);
  json.end_object();
  return out;
}

std::string encode_operations(const ManagementOperations& operations) {
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("format").value(kFormat).key("records").begin_object();
  for (const auto& [id, record] : operations.records) {
    json.key(id).begin_object().key("fingerprint").value(record.fingerprint).key("topic").value(record.topic);
    json.key("state").value(record.completed ? "completed" : "pending").key("result");
    if (record.result) {
      json.begin_object().key("revision").value(record.result->revision);
      json.key("changed").value(record.result->changed).end_object();
    } else {
      json.null();
    }
    json.end_object();
  }
  json.end_object().key("completed_order").begin_array();
  for (const std::string& id : operations.completed_order) json.value(id);
  json.end_array().end_object();
  return out;
}

Decoded<ManagementFences> decode_fences(ConstBuf content) {
  using Need = JsonObject::Need;
  ManagementFences fences;
  std::uint64_t format = 0;
  JsonObject document;
  document.add("format", format);
  document.add("revision", fences.revision, Need::optional);
  document.add("topics", fences.topics, Need::optional);
  document.add("channels", fences.channels, Need::optional);
  document.add("local_channels", fences.local_channels, Need::optional);
  if (JsonDefect defect = read_json(content, document)) return std::unexpected(*defect);
  if (format != kFormat) return std::unexpected(wrong_format(format));
  return fences;
}

Decoded<ManagementOperations> decode_operations(ConstBuf content) {
  using Need = JsonObject::Need;
  ManagementOperations operations;
  std::uint64_t format = 0;
  std::map<std::string, StoredOperation> records;
  JsonObject document;
  document.add("format", format);
  document.add("records", records, Need::optional);
  document.add("completed_order", operations.completed_order, Need::optional);
  if (JsonDefect defect = read_json(content, document)) return std::unexpected(*defect);
  for (auto& [id, record] : records) {
    const auto defect = [](const char* what) { return std::unexpected(std::string("records: operation ") + what); };
    if (!valid_operation_id(id)) return defect("id that is not 16 to 128 of A-Z a-z 0-9 - _");
    if (record.topic.empty()) return defect("with an empty topic");
    if (record.state != "pending" && record.state != "completed") return defect("in an unknown state");
    operations.records[id] = {std::move(record.fingerprint), std::move(record.topic), record.state == "completed", record.result};
  }
  if (format != kFormat) return std::unexpected(wrong_format(format));
  return operations;
}

}  // namespace rq::storage
