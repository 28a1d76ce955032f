#include "core/storage/format/retention_files.h"

#include <fmt/format.h>

#include "core/base/crc32c.h"
#include "core/base/json_reader.h"
#include "core/base/json_writer.h"

namespace rq::storage {
namespace {

std::uint32_t checksum_of_runs(const std::vector<RedrivenRun>& runs) {
  std::string text;
  for (const RedrivenRun& run : runs)
    text += fmt::format("{} {} {} {}\n", run.channel, run.positions.first, run.positions.last, run.last_id);
  return crc32c(bytes_of(text));
}

}  // namespace

static void add_members(JsonObject& object, AppliedHistory& history) {
  object.add("seconds", history.seconds);
  object.add("declared_seconds", history.declared_seconds);
  object.add("until_ms", history.until_ms);
}

static void add_members(JsonObject& object, RedrivenRun& run) {
  object.add("channel", run.channel);
  object.add("first_position", run.positions.first);
  object.add("last_position", run.positions.last);
  object.add("last_id", run.last_id);
}

std::string encode_histories(const AppliedHistories& histories) {
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("topics").begin_object();
  for (const auto& [topic, history] : histories) {
    json.key(topic).begin_object().key("seconds").value(history.seconds).key("declared_seconds").value(history.declared_seconds);
    json.key("until_ms").value(history.until_ms).end_object();
  }
  json.end_object().end_object();
  return out;
}

Decoded<AppliedHistories> decode_histories(ConstBuf content) {
  AppliedHistories histories;
  JsonObject document;
  document.add("topics", histories);
  if (JsonDefect defect = read_json(content, document)) return std::unexpected(*defect);
  return histories;
}

std::string encode_redriven(const std::vector<RedrivenRun>& runs) {
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("crc32c").value(checksum_of_runs(runs)).key("runs").begin_array();
  for (const RedrivenRun& run : runs) {
    json.begin_object().key("channel").value(run.channel).key("first_position").value(run.positions.first);
    json.key("last_position").value(run.positions.last).key("last_id").value(run.last_id).end_object();
  }
  json.end_array().end_object();
  return out;
}

Decoded<std::vector<RedrivenRun>> decode_redriven(ConstBuf content) {
  std::vector<RedrivenRun> runs;
  std::uint32_t checksum = 0;
  JsonObject document;
  document.add("crc32c", checksum);
  document.add("runs", runs);
  if (JsonDefect defect = read_json(content, document)) return std::unexpected(*defect);
  if (checksum != checksum_of_runs(runs)) return std::unexpected(std::string("checksum mismatch"));
  Position before = 0;
  for (const RedrivenRun& run : runs) {
    if (run.positions.first <= before || run.positions.first > run.positions.last)
      return std::unexpected(std::string("the runs do not ascend"));
    before = run.positions.last;
  }
  return runs;
}

}  // namespace rq::storage
