#include "core/storage/format/paths.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/hex.h"
#include "core/base/text.h"

namespace rq::storage {
namespace {

constexpr std::string_view kPrefix = "segment-";
constexpr std::string_view kLogSuffix = ".rqlog";
constexpr std::string_view kIndexSuffix = ".rqidx";

std::string free_name(const std::string& name, const std::set<std::string>& taken) {
  std::string free = name;
  for (int number = 2; taken.contains(free); ++number) free = fmt::format("{}.{}", name, number);
  return free;
}

}  // namespace

DataPaths::DataPaths(std::string_view root) : root_(root) {
  while (root_.size() > 1 && root_.back() == '/') root_.pop_back();
}

std::string DataPaths::in_root(std::string_view relative) const {
  std::string out = root_;
  if (!out.ends_with('/')) out.push_back('/');
  return out.append(relative);
}

std::string DataPaths::relative(std::string_view path) const {
  if (path.size() > root_.size() && path.starts_with(root_)) {
    path.remove_prefix(root_.size());
    if (path.starts_with('/')) path.remove_prefix(1);
  }
  return std::string(path);
}

std::string DataPaths::topic(std::string_view topic) const { return topics() + "/" + to_hex(topic); }
std::string DataPaths::manifest(std::string_view name) const { return topic(name) + "/manifest"; }
std::string DataPaths::segments(std::string_view name) const { return topic(name) + "/segments"; }
std::string DataPaths::channels(std::string_view name) const { return topic(name) + "/channels"; }
std::string DataPaths::segment(std::string_view name, LogIndex base) const {
  return segments(name) + "/" + segment_file_name(base);
}
std::string DataPaths::sidecar(std::string_view name, LogIndex base) const {
  return segments(name) + "/" + sidecar_file_name(base);
}
std::string DataPaths::first_checkpoint(std::string_view topic, std::string_view channel) const {
  return channels(topic) + "/" + to_hex(channel) + std::string(kFirstCheckpointSuffix);
}
std::string DataPaths::checkpoint(std::string_view topic, std::string_view channel) const {
  return channels(topic) + "/" + to_hex(channel) + ".checkpoint";
}
std::string DataPaths::wal(std::string_view topic, std::string_view channel) const {
  return channels(topic) + "/" + to_hex(channel) + ".wal";
}

std::string temporary_of(std::string_view path) { return std::string(path) + ".tmp"; }

std::string last_part(std::string_view path) { return std::string(path.substr(path.rfind('/') + 1)); }

std::string parent_of(std::string_view path) {
  const std::size_t slash = path.rfind('/');
  if (slash == std::string_view::npos) return ".";
  return slash == 0 ? "/" : std::string(path.substr(0, slash));
}

std::string segment_file_name(LogIndex base) { return std::string(kPrefix).append(decimal20(base)).append(kLogSuffix); }
std::string sidecar_file_name(LogIndex base) { return std::string(kPrefix).append(decimal20(base)).append(kIndexSuffix); }

SegmentName parse_segment_name(std::string_view file_name, LogIndex& base) {
  if (!file_name.starts_with(kPrefix) || !file_name.ends_with(kLogSuffix)) return SegmentName::other;
  if (file_name.size() < kPrefix.size() + kLogSuffix.size()) return SegmentName::other;
  const auto number = parse_decimal20(file_name.substr(kPrefix.size(), file_name.size() - kPrefix.size() - kLogSuffix.size()));
  if (!number) return SegmentName::malformed;
  base = *number;
  return SegmentName::segment;
}

std::optional<LogIndex> parse_sidecar_name(std::string_view file_name) {
  if (file_name.size() != kPrefix.size() + 20 + kIndexSuffix.size()) return std::nullopt;
  if (!file_name.starts_with(kPrefix) || !file_name.ends_with(kIndexSuffix)) return std::nullopt;
  return parse_decimal20(file_name.substr(kPrefix.size(), 20));
}

bool is_log_path(std::string_view path) {
  const auto take = [&path](std::string_view word) {
    const bool there = path.starts_with(word);
    if (there) path.remove_prefix(word.size());
    return there;
  };
  const auto take_name = [&path] {
    const std::size_t digits = std::min(path.find_first_not_of("0123456789abcdef"), path.size());
    path.remove_prefix(digits);
    return digits > 0;
  };
  if (!take("topics/") || !take_name()) return false;
  if (take("/channels/")) return take_name() && path == ".wal";
  LogIndex base = 0;
  return take("/segments/") && parse_segment_name(path, base) == SegmentName::segment;
}

std::string salvage_name(const std::string& path, const std::set<std::string>& taken) {
  return free_name(path + ".salvage", taken);
}
std::string salvage_name(const std::string& path, std::uint64_t offset, const std::set<std::string>& taken) {
  return free_name(fmt::format("{}.salvage-{}", path, offset), taken);
}

}  // namespace rq::storage
