#include "core/declared/agreement.h"

#include <fmt/format.h>

#include <algorithm>
#include <expected>
#include <utility>

#include "core/base/check.h"

namespace rq::declared {
namespace {

using Versions = std::map<std::string_view, const Source*>;
using Verdict = std::expected<Merged, std::vector<Conflict>>;  // A conflict without an entry is about the size of the whole.

std::uint64_t topics_named(const Declarations& declarations) {
  return static_cast<std::uint64_t>(std::ranges::count_if(declarations.entries(), &Entry::exact));
}

std::uint64_t topics_named(const Source& source) {
  std::uint64_t count = 0;
  for (const SourceFile& file : source.files) count += topics_named(file.declarations);
  return count;
}

std::uint64_t bytes_needed(const Versions& versions, const Merged& merged) {
  std::uint64_t bytes = file_text(merged.declarations).size();
  for (const auto& [name, source] : versions) bytes += source->bytes;
  return bytes;
}

bool is_same_version(const Source& a, const Source& b) {
  return std::ranges::equal(a.files, b.files, [](const SourceFile& one, const SourceFile& other) {
    return one.name == other.name && one.declarations == other.declarations;
  });
}

class Negotiation {
 public:
  Negotiation(const Sources& offered, const Room& room) : offered_(offered), room_(room) {}

  // I2
  void begin(const Sources& in_force, const HomesByEntry& kept_homes) {
    for (const auto& [name, source] : in_force) versions_[name] = &source;
    Verdict before = merge(versions_, kept_homes);
    if (!before) {  // Somebody has edited the record, or the dead-letter suffix has changed.
      versions_.clear();
      return;
    }
    merged_ = std::move(*before);
    if (std::erase_if(versions_, [this](const auto& each) { return !offered_.contains(std::string(each.first)); }) == 0) return;
    HomesByEntry homes;
    for (const Entry& entry : merged_.declarations.entries())
      if (entry.home != 0) homes[entry.name] = entry.home;
    Verdict rest = merge(versions_, homes);
    RQ_CHECK(rest.has_value());  // Fewer files have no new clash, and no entry gains a limit.
    merged_ = std::move(*rest);
  }

  Agreement conclude() {
    Versions waiting;
    for (const auto& [name, source] : offered_)
      if (!versions_.contains(name) || !is_same_version(*versions_.at(name), source)) waiting[name] = &source;
    for (Versions together = waiting; !together.empty();) {  // I3
      const std::vector<Conflict> conflicts = accept(together);
      if (conflicts.empty()) {
        std::erase_if(waiting, [&](const auto& each) { return together.contains(each.first); });
        break;
      }
      const auto is_suspect = [&](const auto& change) {
        return std::ranges::any_of(conflicts, [&](const Conflict& each) { return may_cause(change.first, each); });
      };
      if (std::erase_if(together, is_suspect) == 0) break;
    }
    Agreement out;
    for (bool progress = true; progress;) {
      out.refusals.clear();
      progress = std::erase_if(waiting, [&](const auto& change) {
                   const std::vector<Conflict> conflicts = accept({change});
                   if (!conflicts.empty()) out.refusals[std::string(change.first)] = conflicts.front().text;
                   return conflicts.empty();
                 }) > 0;
    }
    for (const auto& [name, source] : versions_) out.sources[std::string(name)] = *source;
    out.merged = std::move(merged_);
    return out;
  }

 private:
  Verdict merge(const Versions& versions, const HomesByEntry& homes) const {
    std::vector<const SourceFile*> files;
    for (const auto& [name, source] : versions)
      for (const SourceFile& file : source->files) files.push_back(&file);
    return merge_files(std::move(files), room_.dead_letter_suffix, homes);
  }

  // All of the changes, or none of them and the reasons.
  std::vector<Conflict> accept(const Versions& changes) {
    Versions next = versions_;
    for (const auto& [name, source] : changes) next[name] = source;
    Verdict verdict = merge(next, merged_.kept_homes);
    if (!verdict) return std::move(verdict.error());
    std::vector<Conflict> conflicts = excess_of(next, *verdict);
    if (!conflicts.empty()) return conflicts;
    versions_ = std::move(next);
    merged_ = std::move(*verdict);
    return {};
  }

  // I4
  std::vector<Conflict> excess_of(const Versions& next, const Merged& merged) const {
    std::vector<Conflict> out;
    for (const Entry& entry : merged.declarations.entries()) {
      if (entry.home <= room_.home_max) continue;
      const Entry* before = covering_entry(merged_.declarations, entry.name, room_.dead_letter_suffix);
      if (before != nullptr && before->home == entry.home) continue;
      const std::string why = room_.home_max == 0
                                  ? "this queue has no homes"
                                  : fmt::format("Broker {} can't exist with at most {} Brokers", entry.home, room_.home_max);
      out.push_back({entry.name, fmt::format("\"{}\": home: {}", entry.name, why)});
    }
    if (!out.empty()) return out;
    if (const std::uint64_t topics = topics_named(merged.declarations);
        topics > room_.topics_max && topics > topics_named(merged_.declarations))
      return {{"", fmt::format("all sources together would name {} Topics, but the limit is {}", topics, room_.topics_max)}};
    if (const std::uint64_t bytes = bytes_needed(next, merged);
        bytes > room_.bytes_max && bytes > bytes_needed(versions_, merged_))
      return {{"", fmt::format("all sources together would take {} bytes, but there is room for {}: use prefixes", bytes,
                               room_.bytes_max)}};
    return {};
  }

  bool may_cause(std::string_view name, const Conflict& conflict) const {
    const Source none;
    const Source &before = versions_.contains(name) ? *versions_.at(name) : none, &after = offered_.at(std::string(name));
    if (conflict.entry.empty()) return after.bytes > before.bytes || topics_named(after) > topics_named(before);
    const auto entries_of = [&](const Source& source) {
      std::vector<Entry> out;
      for (const SourceFile& file : source.files)
        if (const Entry* entry = covering_entry(file.declarations, conflict.entry, room_.dead_letter_suffix))
          out.push_back(*entry);
      return out;
    };
    return entries_of(before) != entries_of(after);
  }

  const Sources& offered_;
  const Room& room_;
  Versions versions_;  // in force
  Merged merged_;      // of those
};

}  // namespace

Agreement agree(const Sources& in_force, const HomesByEntry& kept_homes, const Sources& offered, const Room& room) {
  Negotiation negotiation(offered, room);
  negotiation.begin(in_force, kept_homes);
  return negotiation.conclude();
}

}  // namespace rq::declared
