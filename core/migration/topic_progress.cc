#include "core/migration/topic_progress.h"

#include <algorithm>
#include <tuple>

#include "core/base/json_reader.h"
#include "core/base/json_writer.h"

namespace rq::migration {
namespace {
auto sort_key(const auto& place) { return std::tuple(place.timestamp_ns, place.id, place.body_bytes); }
}  // namespace

void add_members(JsonObject& object, TopicProgress::Mark& out) {
  object.add("timestamp_ns", out.timestamp_ns);
  object.add("id", out.id);
  object.add("body_bytes", out.body_bytes);
  object.add("limit_bytes", out.limit_bytes);
}

bool TopicProgress::covers(const Entry& entry) const {
  return std::ranges::any_of(
      marks, [&](const Mark& mark) { return sort_key(entry) <= sort_key(mark) && entry.body_bytes <= mark.limit_bytes; });
}

void TopicProgress::advance(const Entry& last, std::uint64_t limit_bytes) {
  std::erase_if(marks, [&](const Mark& mark) { return sort_key(mark) <= sort_key(last) && mark.limit_bytes <= limit_bytes; });
  marks.push_back({last.timestamp_ns, last.id, last.body_bytes, limit_bytes});
}

void TopicProgress::resume(const std::string& current_fingerprint, WallTime now) {
  if (fingerprint != current_fingerprint)
    for (Mark& mark : marks) mark.timestamp_ns = std::min(mark.timestamp_ns, begun_ns);
  fingerprint = current_fingerprint;
  begun_ns = now.ns;
}

std::string encode_progress(const TopicProgress& progress) {
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("fingerprint").value(progress.fingerprint).key("begun_ns").value(progress.begun_ns);
  json.key("names").begin_array();
  for (const std::string& name : progress.names) json.value(name);
  json.end_array().key("marks").begin_array();
  for (const TopicProgress::Mark& mark : progress.marks) {
    json.begin_object().key("timestamp_ns").value(mark.timestamp_ns).key("id").value(mark.id);
    json.key("body_bytes").value(mark.body_bytes).key("limit_bytes").value(mark.limit_bytes).end_object();
  }
  json.end_array().end_object();
  return out + "\n";
}

storage::Decoded<TopicProgress> decode_progress(ConstBuf content) {
  TopicProgress progress;
  JsonObject document;
  document.add("fingerprint", progress.fingerprint);
  document.add("begun_ns", progress.begun_ns);
  document.add("names", progress.names);
  document.add("marks", progress.marks);
  if (JsonDefect defect = read_json(content, document)) return std::unexpected(*defect);
  return progress;
}

}  // namespace rq::migration
