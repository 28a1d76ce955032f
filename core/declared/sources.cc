#include "core/declared/sources.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/text.h"

namespace rq::declared {
namespace {

constexpr std::string_view kPackedMark{"\0directory\0", 11};  // No TOML has a null byte.

struct FileEntry {
  const SourceFile* file;
  const Entry* entry;
};
using Layer = std::vector<FileEntry>;  // entries with the same name
using Clash = std::optional<std::string>;

std::string disagreement(const FileEntry& one, const FileEntry& other, std::string_view what) {
  return fmt::format("{} and {} disagree about {}", one.file->name, other.file->name, what);
}

// I2, I3
Clash clash_between(const FileEntry& one, const FileEntry& other) {
  const Entry &a = *one.entry, &b = *other.entry;
  const auto disposable = [&](std::string_view key) {
    return disagreement(one, other, key) + ", which discards jobs, so every file that names the Topic must set it";
  };
  if (a.ttl_seconds.value_or(0) != b.ttl_seconds.value_or(0)) return disposable("ttl_seconds");
  if (a.overflow != b.overflow) return disposable("overflow");
  for (const Setting<Entry>& setting : entry_settings())
    if (setting.get != nullptr && setting.get(a) && setting.get(b) && setting.get(a) != setting.get(b))
      return disagreement(one, other, setting.key);
  if (!a.schedule.empty() && !b.schedule.empty() && a.schedule != b.schedule) return disagreement(one, other, "schedule");
  for (const Channel& channel : a.channels)
    if (const Channel* twin = b.channel(channel.name); twin != nullptr && *twin != channel)
      return disagreement(one, other, fmt::format("the Channel \"{}\"", channel.name));
  return std::nullopt;
}

Clash clash_in(const Layer& layer) {
  for (std::size_t second = 1; second < layer.size(); ++second)
    for (std::size_t first = 0; first < second; ++first)
      if (Clash clash = clash_between(layer[first], layer[second])) return clash;
  return std::nullopt;
}

template <class Owner>
void fill_unset(Owner& into, const Owner& from, std::span<const Setting<Owner>> settings) {
  for (const Setting<Owner>& setting : settings) {
    if (setting.rate != nullptr && (into.*setting.rate).runs == 0) into.*setting.rate = from.*setting.rate;
    if (setting.get == nullptr || setting.get(into)) continue;
    if (const std::optional<std::uint64_t> value = setting.get(from)) setting.set(into, *value);
  }
}

// I1, I3
void inherit(Entry& into, const Entry& from) {
  RQ_CHECK(from.name == into.name || !from.ttl_seconds);
  fill_unset(into, from, entry_settings());
  if (into.schedule.empty()) {
    into.schedule = from.schedule;
    into.ticks = from.ticks;
  }
  for (const Channel& channel : from.channels) {
    const auto at = std::ranges::lower_bound(into.channels, channel.name, {}, &Channel::name);
    if (at != into.channels.end() && at->name == channel.name) {
      fill_unset(*at, channel, channel_settings());
    } else {
      into.channels.insert(at, channel);
    }
  }
}

bool prefix_covers(std::string_view prefix, std::string_view name, std::string_view dead_letter_suffix) {
  prefix.remove_suffix(1);
  return name.starts_with(prefix) && (name.ends_with('*') || !name.ends_with(dead_letter_suffix));
}

std::string file_names(const std::vector<const SourceFile*>& files) {
  constexpr std::size_t kNamedMax = 3;
  std::string names;
  for (const SourceFile* file : std::span(files).first(std::min(files.size(), kNamedMax)))
    names += (names.empty() ? "" : ", ") + file->name;
  return files.size() > kNamedMax ? names + ", ..." : names;
}

}  // namespace

Declarations on_dev_broker(const Declarations& declarations) {
  std::vector<Entry> entries = declarations.entries();
  for (Entry& entry : entries) {
    entry.home = 0;
    entry.on_dev_broker = true;
  }
  return Declarations(std::move(entries));
}

const Entry* covering_entry(const Declarations& file, std::string_view name, std::string_view dead_letter_suffix) {
  const Entry* longest = nullptr;
  for (const Entry& entry : file.entries()) {
    if (entry.name == name) return &entry;
    if (entry.exact() || !prefix_covers(entry.name, name, dead_letter_suffix)) continue;
    if (longest == nullptr || entry.name.size() > longest->name.size()) longest = &entry;
  }
  return longest;
}

std::expected<Merged, std::vector<Conflict>> merge_files(std::vector<const SourceFile*> files,
                                                         std::string_view dead_letter_suffix, const HomesByEntry& earlier_homes) {
  std::ranges::stable_sort(files, {}, &SourceFile::name);  // I4, also for the messages
  std::map<std::string_view, Layer> layers;
  for (const SourceFile* file : files)
    for (const Entry& entry : file->declarations.entries()) layers[entry.name].push_back({file, &entry});
  const bool has_prefixes = std::ranges::any_of(layers, [](const auto& layer) { return layer.first.ends_with('*'); });

  Merged merged;
  std::vector<Entry> entries;
  std::vector<Conflict> conflicts;
  for (const auto& [name, layer] : layers) {
    const auto refuse = [&](std::string_view why) {
      conflicts.push_back({std::string(name), fmt::format("\"{}\": {}", name, why)});
    };
    if (const Clash clash = clash_in(layer)) {
      refuse(*clash);
      continue;
    }
    Entry& entry = entries.emplace_back(*layer.front().entry);
    std::vector<const SourceFile*> heard;  // Each file has one entry that applies.
    const auto take = [&](const Layer& from) {
      for (const FileEntry& each : from) {
        if (std::ranges::contains(heard, each.file)) continue;
        if (!heard.empty()) inherit(entry, *each.entry);
        heard.push_back(each.file);
      }
    };
    take(layer);
    for (std::size_t length = has_prefixes ? name.size() + 1 : 0; length-- > 0;) {
      const auto wider = layers.find(std::string(name.substr(0, length)) + '*');
      if (wider != layers.end() && prefix_covers(wider->first, name, dead_letter_suffix)) take(wider->second);
    }
    entry.origins = {};
    for (const SourceFile* file : heard) entry.origins.names.push_back(file->name);
    if (entry.channels.size() > kEntryChannelsMax)
      refuse(fmt::format("a Topic has at most {} Channels, but {} declare more", kEntryChannelsMax, file_names(heard)));
    const std::optional<std::string> homeless = entry.has_home() ? std::nullopt : defect_without_home(entry);
    if (!homeless) continue;
    if (const auto earlier = earlier_homes.find(entry.name); earlier != earlier_homes.end()) {
      entry.home = merged.kept_homes[entry.name] = earlier->second;
    } else {
      refuse(fmt::format("home is missing in {}: {}", file_names(heard), *homeless));
    }
  }
  if (!conflicts.empty()) return std::unexpected(std::move(conflicts));
  merged.declarations = Declarations(std::move(entries));
  return merged;
}

std::string Directory::packed() const {
  std::string out(kPackedMark);
  const auto put = [&](std::string_view field) { out += fmt::format("{}:{}", field.size(), field); };
  put(dead_letter_suffix);
  for (const File& file : files) {
    put(file.name);
    put(file.text);
  }
  return out;
}

std::optional<Directory> Directory::unpack(std::string_view text) {
  if (!text.starts_with(kPackedMark)) return std::nullopt;
  text.remove_prefix(kPackedMark.size());
  std::vector<std::string> fields;
  while (!text.empty()) {
    const std::size_t colon = text.find(':');
    const auto bytes = colon == text.npos ? std::nullopt : parse_decimal(text.substr(0, colon));
    if (!bytes || *bytes >= text.size() - colon) return std::nullopt;
    fields.emplace_back(text.substr(colon + 1, *bytes));
    text.remove_prefix(colon + 1 + *bytes);
  }
  if (fields.size() % 2 == 0) return std::nullopt;
  Directory directory{.dead_letter_suffix = std::move(fields.front())};
  for (std::size_t i = 1; i < fields.size(); i += 2) directory.files.push_back({std::move(fields[i]), std::move(fields[i + 1])});
  return directory;
}

}  // namespace rq::declared
