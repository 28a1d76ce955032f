#include "core/storage/format/schedules_file.h"

#include "core/base/json_reader.h"
#include "core/base/json_writer.h"

namespace rq::storage {

static void add_members(JsonObject& object, SavedSchedule& saved) {
  object.add("schedule", saved.schedule);
  object.add("since_seconds", saved.since_seconds);
}

std::string encode_schedules(const SavedSchedules& schedules) {
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("topics").begin_object();
  for (const auto& [topic, saved] : schedules)
    json.key(topic)
        .begin_object()
        .key("schedule")
        .value(saved.schedule)
        .key("since_seconds")
        .value(saved.since_seconds)
        .end_object();
  json.end_object().end_object();
  return out;
}

Decoded<SavedSchedules> decode_schedules(ConstBuf content) {
  SavedSchedules schedules;
  JsonObject document;
  document.add("topics", schedules);
  if (JsonDefect defect = read_json(content, document)) return std::unexpected(*defect);
  return schedules;
}

}  // namespace rq::storage
