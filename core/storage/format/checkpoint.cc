#include "core/storage/format/checkpoint.h"

#include <algorithm>

#include "core/base/base64.h"
#include "core/base/json_reader.h"
#include "core/base/json_writer.h"
#include "core/nsq/names.h"
#include "core/storage/format/frame.h"
#include "core/storage/format/packed_positions.h"

namespace rq::storage {
namespace {

constexpr std::string_view kCheckpointMagic = "RCC7";

Decoded<ConstBuf> frame_body(ConstBuf file) {
  if (file.size() < kFrameHeaderBytes) return std::unexpected(std::string("shorter than its 12-byte frame header"));
  const FrameHeader header = read_frame_header(file);
  if (header.magic != kCheckpointMagic) return std::unexpected(std::string("wrong magic"));
  if (header.body_bytes > kCheckpointBodyBytesMax) return std::unexpected(std::string("body above 64 MiB"));
  if (header.body_bytes != file.size() - kFrameHeaderBytes) return std::unexpected(std::string("length differs from the file's"));
  const ConstBuf body = file.subspan(kFrameHeaderBytes);
  if (crc32c(body) != header.body_crc) return std::unexpected(std::string("checksum mismatch"));
  return body;
}

void put_acknowledged(JsonWriter& json, const PositionSet& acknowledged, std::uint64_t listed_max) {
  json.key("acknowledged").begin_array();
  if (acknowledged.size() <= listed_max) {
    acknowledged.for_each_range([&](const Range& range) {
      for (std::uint64_t offset = 0; offset <= range.last - range.first; ++offset) json.value(range.first + offset);
    });
  } else {
    json.value(acknowledged.highest()).end_array();
    json.key("acknowledged_ranges").begin_array();
    acknowledged.for_each_range([&](const Range& range) { json.value(range.first).value(range.last); });
  }
  json.end_array();
}

void put_discards(JsonWriter& json, const Discards& discards) {
  if (discards.doubtful_through != 0) json.key("doubtful_through_position").value(discards.doubtful_through);
  if (discards.positions.empty()) return;
  json.key("discarded_ranges").begin_array();
  discards.positions.for_each_range([&](const Range& range) { json.value(range.first).value(range.last); });
  json.end_array();
}

// `targets` and `attempts` are pairs of position and value, ascending. The body is written in place behind its frame header.
template <class Targets, class Attempts>
void put_checkpoint(std::string& file, const ChannelImage& channel, const Targets& targets, const Attempts& attempts,
                    std::uint64_t listed_max, std::string_view packed, bool ephemeral) {
  file.append(kCheckpointMagic).resize(kFrameHeaderBytes);
  JsonWriter json(file);
  json.begin_object();
  json.key("format").value(kDataFormat);
  json.key("name").value(channel.name);
  json.key("barrier_position").value(channel.barrier);
  json.key("ack_floor_position").value(channel.ack_floor);
  put_acknowledged(json, channel.acknowledged, listed_max);
  if (!packed.empty()) json.key("acknowledged_packed").value(to_base64(packed));
  put_discards(json, channel.discards);
  json.key("requeued_until").begin_object();
  for (const auto& [position, until_ms] : targets) json.number_key(position).value(until_ms);
  json.end_object();
  json.key("attempts").begin_object();
  for (const auto& [position, count] : attempts) json.number_key(position).value(std::uint64_t{count});
  json.end_object();
  json.key("message_count_origin_position").value(channel.message_count_origin);
  json.key("requeue_count").value(channel.requeue_count);
  json.key("timeout_count").value(channel.timeout_count);
  json.key("paused").value(channel.paused);
  json.key("ephemeral").value(ephemeral);
  json.end_object();
  const ConstBuf body = bytes_of(file).subspan(kFrameHeaderBytes);
  std::byte* const header = reinterpret_cast<std::byte*>(file.data());
  store32(header + 4, static_cast<std::uint32_t>(body.size()));
  store32(header + 8, crc32c(body));
}

template <class Vector>
void sort_unless_sorted(Vector& values) {
  if (!std::is_sorted(values.begin(), values.end())) std::sort(values.begin(), values.end());
}

// The fields may be in any order and may overlap.
Decoded<PositionSet> join_acknowledged(const std::vector<Position>& listed, const std::vector<Position>& bounds,
                                       PositionSet acknowledged = {}) {
  if (bounds.size() % 2 != 0) return std::unexpected(std::string("acknowledged_ranges has an odd number of positions"));
  for (std::size_t at = 0; at < bounds.size(); at += 2) {
    if (bounds[at] == 0 || bounds[at] > bounds[at + 1])
      return std::unexpected(std::string("acknowledged_ranges has a range that begins at 0 or ends before it begins"));
    acknowledged.insert(Range{bounds[at], bounds[at + 1]});
  }
  for (const Position position : listed) acknowledged.insert(position);
  return acknowledged;
}

}  // namespace

std::uint64_t ChannelSnapshot::file_bytes_max() const {
  const PositionSet& acknowledged = image.acknowledged;
  const std::uint64_t finished = acknowledged.size() <= listed_max ? acknowledged.size() * kCheckpointPositionBytes
                                                                   : acknowledged.range_count() * kCheckpointRangeBytes;
  const std::uint64_t discarded = image.discards.positions.range_count() * kCheckpointRangeBytes;
  return kCheckpointFixedBytes + finished + 2 * packed.size() + discarded +
         std::max(requeued_until_ms.size(), attempts.size()) * kCheckpointMessageBytes;
}

std::string encode_checkpoint(const ChannelImage& channel, bool ephemeral) {
  std::string file;
  put_checkpoint(file, channel, channel.requeued_until_ms, channel.attempts, kListedPositionsMax, {}, ephemeral);
  return file;
}

void encode_checkpoint(ChannelSnapshot& snapshot, std::string& file) {
  sort_unless_sorted(snapshot.requeued_until_ms);
  sort_unless_sorted(snapshot.attempts);
  put_checkpoint(file, snapshot.image, snapshot.requeued_until_ms, snapshot.attempts, snapshot.listed_max, snapshot.packed,
                 false);
}

Decoded<Checkpoint> decode_checkpoint(ConstBuf file) {
  using Need = JsonObject::Need;
  const Decoded<ConstBuf> body = frame_body(file);
  if (!body) return std::unexpected(body.error());
  Checkpoint out;
  ChannelImage& channel = out.channel;
  std::uint8_t format = 0;
  std::optional<std::uint64_t> origin;
  std::vector<Position> listed, bounds, discarded;
  std::string packed;
  JsonObject document;
  document.add("format", format);
  document.add("name", channel.name);
  document.add("barrier_position", channel.barrier);
  document.add("ack_floor_position", channel.ack_floor);
  document.add("acknowledged", listed);
  document.add("acknowledged_ranges", bounds, Need::optional);
  document.add("acknowledged_packed", packed, Need::optional);
  document.add("discarded_ranges", discarded, Need::optional);
  document.add("doubtful_through_position", channel.discards.doubtful_through, Need::optional);
  document.add("requeued_until", channel.requeued_until_ms);
  document.add("attempts", channel.attempts, Need::optional);
  document.add("message_count_origin_position", origin, Need::optional);
  document.add("requeue_count", channel.requeue_count, Need::optional);
  document.add("timeout_count", channel.timeout_count, Need::optional);
  document.add("paused", channel.paused);
  document.add("ephemeral", out.ephemeral);
  if (JsonDefect defect = read_json(*body, document)) return std::unexpected(*defect);
  if (format != kDataFormat) return std::unexpected("format " + std::to_string(format) + ", this program reads 7");
  if (!nsq::valid_name(channel.name)) return std::unexpected(std::string("invalid Channel name"));
  if (channel.ack_floor < channel.barrier) return std::unexpected(std::string("ack_floor_position is below barrier_position"));
  channel.message_count_origin = origin.value_or(channel.barrier);
  if (channel.message_count_origin > channel.barrier)
    return std::unexpected(std::string("message_count_origin_position is above barrier_position"));
  std::optional<PositionSet> unpacked = from_base64(packed).and_then(unpack_positions);
  if (!unpacked) return std::unexpected(std::string("acknowledged_packed does not decode"));
  channel.was_packed = !packed.empty();
  Decoded<PositionSet> acknowledged = join_acknowledged(listed, bounds, std::move(*unpacked));
  if (!acknowledged) return std::unexpected(acknowledged.error());
  channel.acknowledged = std::move(*acknowledged);
  const Decoded<PositionSet> discards = join_acknowledged({}, discarded);
  if (!discards) return std::unexpected(std::string("discarded_ranges does not consist of first and last positions"));
  discards->for_each_range([&](const Range& range) { channel.discards.add(range); });
  return out;
}

}  // namespace rq::storage
