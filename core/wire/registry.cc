#include "core/wire/registry.h"

#include <algorithm>
#include <utility>

#include "core/base/hex.h"
#include "core/nsq/names.h"
#include "core/wire/tables.h"

namespace rq::wire {
namespace {

constexpr const char* kBadName = "topics: not the name of a Topic or Channel";

template <class List, class NameOf>
void put_in_order(List& list, NameOf name) {
  const auto less = [&](const auto& a, const auto& b) { return name(a) < name(b); };
  if (!std::is_sorted(list.begin(), list.end(), less)) std::stable_sort(list.begin(), list.end(), less);
  const auto equal = [&](const auto& a, const auto& b) { return name(a) == name(b); };
  list.erase(std::unique(list.begin(), list.end(), equal), list.end());
}

// False: a name is not valid.
bool sort_topics(std::vector<RegistryTopic>& topics) {
  for (RegistryTopic& topic : topics) {
    if (!nsq::valid_name(topic.name)) return false;
    for (std::vector<std::string>* names :
         {&topic.channels, &topic.paused_channels, &topic.pause_pending_channels, &topic.absent_channels}) {
      if (!std::ranges::all_of(*names, nsq::valid_name)) return false;
      put_in_order(*names, std::identity());
    }
    for (std::vector<std::string>* some : {&topic.paused_channels, &topic.pause_pending_channels})
      std::erase_if(*some, [&](const std::string& name) { return !std::ranges::binary_search(topic.channels, name); });
    std::erase_if(topic.absent_channels,
                  [&](const std::string& name) { return std::ranges::binary_search(topic.channels, name); });
  }
  put_in_order(topics, [](const RegistryTopic& topic) -> const auto& { return topic.name; });
  return true;
}

}  // namespace

std::expected<RegistryHead, std::string> read_registry_head(ConstBuf json) {
  if (json.size() > kRegistryHeadBytesMax) return std::unexpected<std::string>("longer than 64 KiB");
  return read_object<RegistryHead>(json, kStandard);
}

std::expected<Registry, std::string> read_registry(ConstBuf json) {
  if (json.size() > kRegistryBytesMax) return std::unexpected<std::string>("longer than 16 MiB");
  auto registry = read_object<Registry>(json);
  if (!registry) return registry;
  if (!sort_topics(registry->topics)) return std::unexpected<std::string>(kBadName);
  if (registry->tail && !parse_hex16(*registry->tail)) registry->tail.reset();
  return registry;
}

std::expected<Owners, std::string> read_owners(ConstBuf json) {
  constexpr std::uint64_t kAgeMsMax = 86'400'000;
  if (json.size() > kRegistryBytesMax) return std::unexpected<std::string>("longer than 16 MiB");
  auto owners = read_object<Owners>(json);
  if (owners && owners->age_ms > kAgeMsMax) return std::unexpected<std::string>("age_ms: number out of range");
  if (owners && owners->topics && !sort_topics(*owners->topics)) return std::unexpected<std::string>(kBadName);
  return owners;
}

}  // namespace rq::wire
