#include "core/storage/format/owners_file.h"

#include <algorithm>

#include "core/base/json_reader.h"
#include "core/base/json_writer.h"
#include "core/nsq/names.h"

namespace rq::storage {

static void add_members(JsonObject& object, ChannelElsewhere& channel) {
  object.add("start_position", channel.start, JsonObject::Need::optional);
  object.add("deleted", channel.deleted, JsonObject::Need::optional);
  object.add("paused", channel.paused, JsonObject::Need::optional);
}

static void add_members(JsonObject& object, PartEnd& end) {
  object.add("position", end.position);
  object.add("timestamp_ns", end.timestamp_ns);
}

static void add_members(JsonObject& object, TopicElsewhere& topic) {
  object.add("channels", topic.channels);
  object.add("paused", topic.paused, JsonObject::Need::optional);
  object.add("home_is_elsewhere", topic.moves.home_is_elsewhere, JsonObject::Need::optional);
  object.add("home_waits", topic.moves.home_waits, JsonObject::Need::optional);
  object.add("part_ends", topic.moves.part_ends, JsonObject::Need::optional);
}

static void put_moves(JsonWriter& json, const Moves& moves) {
  if (moves.home_is_elsewhere) json.key("home_is_elsewhere").value(true);
  if (moves.home_waits) json.key("home_waits").value(true);
  if (moves.part_ends.empty()) return;
  json.key("part_ends").begin_array();
  for (const PartEnd& end : moves.part_ends)
    json.begin_object().key("position").value(end.position).key("timestamp_ns").value(end.timestamp_ns).end_object();
  json.end_array();
}

std::string encode_owners(const TopicsElsewhere& topics) {
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("topics").begin_object();
  for (const auto& [topic_name, topic] : topics) {
    json.key(topic_name).begin_object().key("channels").begin_object();
    for (const auto& [name, channel] : topic.channels) {
      json.key(name).begin_object();
      if (channel.start) json.key("start_position").value(*channel.start);
      if (channel.deleted) json.key("deleted").value(true);
      if (channel.paused) json.key("paused").value(true);
      json.end_object();
    }
    json.end_object();
    if (topic.paused) json.key("paused").value(true);
    put_moves(json, topic.moves);
    json.end_object();
  }
  json.end_object().end_object();
  return out;
}

Decoded<TopicsElsewhere> decode_owners(ConstBuf content) {
  TopicsElsewhere topics;
  JsonObject document;
  document.add("topics", topics);
  if (JsonDefect defect = read_json(content, document)) return std::unexpected(*defect);
  const auto is_durable = [](const auto& entry) { return nsq::valid_name(entry.first) && !nsq::ephemeral_name(entry.first); };
  for (const auto& topic : topics)
    if (!is_durable(topic) || !std::ranges::all_of(topic.second.channels, is_durable))
      return std::unexpected(std::string("not the name of a durable Topic or Channel"));
  return topics;
}

}  // namespace rq::storage
