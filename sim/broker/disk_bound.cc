#include "sim/broker/disk_bound.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "core/storage/format/checkpoint.h"
#include "core/storage/format/manifest.h"
#include "core/storage/format/paths.h"
#include "core/storage/format/record.h"
#include "core/storage/recovery/replay.h"

namespace rq::sim {
namespace {

using namespace storage;

std::vector<std::string> files_in(const DataFiles& files, const std::string& dir, std::string_view suffix) {
  std::vector<std::string> paths;
  for (auto at = files.lower_bound(dir); at != files.end() && at->first.starts_with(dir); ++at)
    if (at->first.ends_with(suffix)) paths.push_back(at->first);
  return paths;
}

ChannelImage channel_of(const DataFiles& files, const std::string& checkpoint) {
  ChannelImage image = decode_checkpoint(bytes_of(files.at(checkpoint))).value_or(Checkpoint{}).channel;
  const auto wal = files.find(checkpoint.substr(0, checkpoint.size() - kCheckpointSuffix.size()) + ".wal");
  WalCommand command;
  std::uint32_t consumed = 0;
  for (ConstBuf rest = wal == files.end() ? ConstBuf{} : bytes_of(wal->second);
       read_wal_frame(rest, command, consumed) == WalRead::command; rest = rest.subspan(consumed))
    apply(image, command);
  return image;
}

std::vector<BatchItem> messages_of(const std::string& segment) {
  std::vector<BatchItem> messages;
  RecordHeader header;
  ConstBuf payload;
  for (ConstBuf rest = bytes_of(segment); scan_record(rest, header, payload) == RecordScan::record;
       rest = rest.subspan(header.encoded_bytes()))
    visit_batch(header, payload, [&](const BatchItem& item) { messages.push_back(item); });
  return messages;
}

// A relaxed FIN can outlive its message in a power loss. Such a position is neither stored nor a hole, and shows no progress.
Position furthest(const ChannelImage& channel, const std::vector<Position>& stored, Position holes_through) {
  Position reached = std::max(channel.ack_floor, std::min(channel.acknowledged.highest(), holes_through));
  for (const Position position : stored)
    if (channel.acknowledged.contains(position)) reached = std::max(reached, position);
  return reached;
}

std::string check_topic(const DataFiles& files, const std::string& dir) {
  std::vector<ChannelImage> channels;
  for (const std::string& path : files_in(files, dir + "/channels/", kCheckpointSuffix))
    channels.push_back(channel_of(files, path));
  const std::vector<std::string> segments = files_in(files, dir + "/segments/", ".rqlog");
  std::vector<Position> stored;
  for (const std::string& path : segments)
    for (const BatchItem& message : messages_of(files.at(path))) stored.push_back(message.position);
  const Position holes_through = decode_manifest(bytes_of(files.at(dir + "/manifest"))).value_or(Manifest{}).holes_through;
  for (std::size_t i = 0; i + 2 < segments.size() && !channels.empty(); ++i) {
    const Position next = messages_of(files.at(segments[i + 1])).at(0).position;
    if (std::ranges::any_of(channels, [&](const ChannelImage& each) { return furthest(each, stored, holes_through) < next; }))
      break;
    std::uint64_t live = 0, finished = 0;
    for (const BatchItem& message : messages_of(files.at(segments[i]))) {
      const auto needs = [&](const ChannelImage& each) {
        return message.position > each.ack_floor && !each.acknowledged.contains(message.position);
      };
      std::ranges::any_of(channels, needs) ? live += batch_frame_bytes(1) + message.body_bytes : ++finished;
    }
    if (finished > 0 && 2 * live <= files.at(segments[i]).size())
      return fmt::format("{} has {} bytes, of which {} are live", segments[i], files.at(segments[i]).size(), live);
  }
  return "";
}

}  // namespace

std::string segment_above_its_bound(const DataFiles& files) {
  for (const std::string& manifest : files_in(files, "topics/", "/manifest"))
    if (std::string finding = check_topic(files, parent_of(manifest)); !finding.empty()) return finding;
  return "";
}

}  // namespace rq::sim
