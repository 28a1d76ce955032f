#include "core/migration/nsqd_files.h"

#include <algorithm>
#include <array>

#include "core/base/hex.h"
#include "core/base/json_reader.h"
#include "core/base/text.h"
#include "core/base/text_file.h"

namespace rq::migration {
namespace {

struct ChannelDocument {
  std::optional<std::string> name;
  std::optional<bool> paused;
};
struct TopicDocument : ChannelDocument {
  std::optional<std::vector<ChannelDocument>> channels;
};

void add_members(JsonObject& object, ChannelDocument& out) {
  object.add("name", out.name, JsonObject::Need::optional);
  object.add("paused", out.paused, JsonObject::Need::optional);
}
void add_members(JsonObject& object, TopicDocument& out) {
  add_members(object, static_cast<ChannelDocument&>(out));
  object.add("channels", out.channels, JsonObject::Need::optional);
}

bool cut_ending(std::string_view& text, std::string_view ending) {
  const bool there = text.ends_with(ending);
  if (there) text.remove_suffix(ending.size());
  return there;
}

// Six digits, or more without a leading zero.
std::optional<std::uint64_t> parse_file_number(std::string_view digits) {
  constexpr std::size_t kPadded = 6;
  if (digits.size() < kPadded) return std::nullopt;
  if (digits.size() == kPadded) digits.remove_prefix(std::min(digits.find_first_not_of('0'), kPadded - 1));
  return parse_decimal(digits);
}

}  // namespace

std::expected<std::vector<NsqdTopic>, std::string> decode_names(ConstBuf content) {
  const auto text = utf8_text(text_of(content));
  if (!text) return std::unexpected(std::string("it ") + text.error());
  std::optional<std::vector<TopicDocument>> listed;
  JsonObject document;
  document.add("topics", listed, JsonObject::Need::optional);
  if (JsonDefect defect = read_json(bytes_of(*text), document)) return std::unexpected(*defect);
  std::vector<NsqdTopic> topics;
  if (!listed) return topics;
  for (const TopicDocument& topic : *listed) {
    topics.push_back({topic.name.value_or(""), topic.paused.value_or(false), {}});
    if (!topic.channels) continue;
    for (const ChannelDocument& channel : *topic.channels)
      topics.back().channels.push_back({channel.name.value_or(""), channel.paused.value_or(false)});
  }
  return topics;
}

// From the end, because a Topic's name may contain any of these parts.
bool is_old_names_file(std::string_view name) {
  constexpr std::string_view kBefore = "nsqd.", kBehind = ".dat";
  if (!name.starts_with(kBefore)) return false;
  name.remove_prefix(kBefore.size());
  return name.ends_with(kBehind) && parse_decimal(name.substr(0, name.size() - kBehind.size()));
}

std::optional<QueueFileName> parse_queue_file_name(std::string_view name) {
  QueueFileName out;
  if (cut_ending(name, ".bad")) out.kind = QueueFileName::Kind::bad;
  if (!cut_ending(name, ".dat")) return std::nullopt;
  const std::size_t dot = name.rfind('.');
  if (dot == std::string_view::npos) return std::nullopt;
  const std::string_view last = name.substr(dot + 1);
  name = name.substr(0, dot);
  if (!cut_ending(name, ".diskqueue")) return std::nullopt;
  if (const auto number = parse_file_number(last)) {
    out.number = *number;
  } else if (last == "meta" && out.kind != QueueFileName::Kind::bad) {
    out.kind = QueueFileName::Kind::metadata;
  } else {
    return std::nullopt;
  }
  const std::size_t separator = name.find_first_of(":;");  // nsqd writes a semicolon on Windows.
  out.topic = name.substr(0, separator);
  if (separator != std::string_view::npos) out.channel = name.substr(separator + 1);
  return out;
}

std::expected<QueueMetadata, std::size_t> decode_queue_metadata(std::string_view content) {
  constexpr std::string_view kFieldEnds = "\n,\n,\n";
  std::array<std::uint64_t, kFieldEnds.size()> fields{};
  std::size_t at = 0, write_line = 0;
  for (std::size_t i = 0; i < fields.size(); ++i) {
    if (i == 3) write_line = at;
    const std::size_t end = content.find(kFieldEnds[i], at);
    if (end == std::string_view::npos) return std::unexpected(at);
    std::string_view digits = trimmed(content.substr(at, end - at), "\r ");
    if (i == 0 && digits.starts_with('-')) digits.remove_prefix(1);
    const auto number = parse_decimal(digits);
    if (!number) return std::unexpected(at);
    fields[i] = *number;
    at = end + 1;
  }
  if (fields[3] < fields[1]) return std::unexpected(write_line);
  return QueueMetadata{fields[1], fields[2], fields[3], fields[4]};
}

const char* decode_nsqd_record(ConstBuf head, std::uint64_t left, NsqdRecord& out) {
  constexpr std::uint32_t kFixedBytes = kNsqdHeaderBytes - 4;
  if (left < kNsqdHeaderBytes) return "the file ends inside a record";
  const std::uint32_t length = load32(head.data());
  if (length < kFixedBytes || length > INT32_MAX) return "the record has an impossible length";
  if (length == kFixedBytes) return "the record has no body";
  const auto id = parse_hex16(text_of(head.subspan(14, 16)));
  if (!id) return "the record's id is not hexadecimal";
  if (length > left - 4) return "the file ends inside a record";
  out = {static_cast<std::int64_t>(load64(head.data() + 4)), *id, length - kFixedBytes, load16(head.data() + 12)};
  return nullptr;
}

}  // namespace rq::migration
