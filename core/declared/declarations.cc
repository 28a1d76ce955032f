#include "core/declared/declarations.h"

#include <algorithm>
#include <utility>

#include "core/nsq/names.h"

namespace rq::declared {
namespace {

template <class Named>
const Named* find_sorted_by_name(const std::vector<Named>& list, std::string_view name) {
  const auto at = std::ranges::partition_point(list, [name](const Named& each) { return each.name < name; });
  return at != list.end() && at->name == name ? &*at : nullptr;
}

}  // namespace

const Channel* Entry::channel(std::string_view channel_name) const { return find_sorted_by_name(channels, channel_name); }

Declarations::Declarations(std::vector<Entry> entries) : entries_(std::move(entries)) {
  std::ranges::sort(entries_, {}, &Entry::name);
  for (Entry& entry : entries_) {
    std::ranges::sort(entry.channels, {}, &Channel::name);
    has_prefixes_ = has_prefixes_ || !entry.exact();
  }
}

const Entry* Declarations::named(std::string_view name) const { return find_sorted_by_name(entries_, name); }

const Entry* Declarations::find(std::string_view topic, std::string_view dead_letter_suffix) const {
  if (nsq::ephemeral_name(topic)) return nullptr;
  if (const Entry* exact = named(topic)) return exact;
  if (!has_prefixes_ || topic.ends_with(dead_letter_suffix)) return nullptr;
  for (std::string pattern = std::string(topic) + '*';; pattern.erase(pattern.size() - 2, 1)) {
    if (const Entry* entry = named(pattern)) return entry;
    if (pattern.size() == 1) return nullptr;
  }
}

void Declarations::set_origins(std::string_view entry, std::vector<std::string> names) {
  const auto at = std::ranges::partition_point(entries_, [entry](const Entry& each) { return each.name < entry; });
  if (at != entries_.end() && at->name == entry) at->origins.names = std::move(names);
}

void Declarations::set_missing_origins(std::string_view name) {
  for (Entry& entry : entries_)
    if (entry.origins.names.empty()) entry.origins.names.emplace_back(name);
}

Homes Declarations::homes() const {
  Homes out;
  for (const Entry& entry : entries_)
    if (entry.home != 0) out.try_emplace(entry.home, entry.name);
  return out;
}

}  // namespace rq::declared
