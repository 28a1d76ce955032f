// Registry documents, lists of owners and of producers: whatever is read of them keeps its rules, and the catalog made from it
// stays whole.
#include <algorithm>
#include <cstdint>
#include <tuple>

#include "core/base/check.h"
#include "core/base/host_port.h"
#include "core/discovery/catalog.h"
#include "core/discovery/external_addresses.h"
#include "core/discovery/identities.h"
#include "core/discovery/owners.h"
#include "core/nsq/names.h"
#include "core/wire/producers.h"
#include "core/wire/registry.h"
#include "core/wire/tail.h"
#include "core/wire/whereabouts.h"

namespace {

using namespace rq;

template <class List, class NameOf>
void check_order(const List& list, NameOf name) {
  for (std::size_t i = 0; i < list.size(); ++i) {
    RQ_CHECK(nsq::valid_name(name(list[i])));
    RQ_CHECK(i == 0 || name(list[i - 1]) < name(list[i]));
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const ConstBuf text(reinterpret_cast<const std::byte*>(data), size);
  std::ignore = wire::read_registry_head(text);
  std::ignore = wire::read_producers_head(text);
  if (const auto message = wire::read_whereabouts(text_of(text)))
    RQ_CHECK(wire::read_whereabouts(wire::whereabouts_json(*message)).has_value());
  if (const auto tail = wire::parse_tail(text_of(text))) RQ_CHECK(size == (tail->start ? 33 : 16));
  if (const auto producers = wire::read_producers(text)) {
    const auto& list = producers->list;
    RQ_CHECK(std::is_sorted(list.begin(), list.end(), wire::precedes));
  }
  if (const auto owners = wire::read_owners(text); owners && owners->topics) {
    check_order(
        *owners->topics, [](const wire::RegistryTopic& topic) -> const auto& { return topic.name; });
    for (const wire::RegistryTopic& topic : *owners->topics) RQ_CHECK(!topic.policy || topic.policy->valid());
  }
  if (const auto addresses = discovery::ExternalAddresses::parse(text_of(text)))
    if (const auto outside = addresses->of({"a", 4150, 4151, 1}))
      RQ_CHECK(is_host_port(join_host_port(outside->address, outside->tcp_port)) && outside->http_port == 0);
  static_cast<void>(discovery::Identities("brokers.default.svc").objection(text));
  const auto registry = wire::read_registry(text);
  if (!registry) return 0;
  check_order(
      registry->topics, [](const wire::RegistryTopic& topic) -> const auto& { return topic.name; });
  for (const wire::RegistryTopic& topic : registry->topics) {
    check_order(
        topic.channels, [](const std::string& name) -> const auto& { return name; });
    RQ_CHECK(std::ranges::includes(topic.channels, topic.paused_channels));
    RQ_CHECK(std::ranges::includes(topic.channels, topic.pause_pending_channels));
  }
  discovery::Catalog catalog;
  if (!catalog.observe("a:1", *registry, {})) return 0;
  catalog.check_invariants();
  // Another one that has the Topics but the first.
  wire::Registry fewer = *registry;
  if (!fewer.topics.empty()) fewer.topics.erase(fewer.topics.begin());
  fewer.head.node_id ^= 1;
  catalog.observe("b:1", fewer, {});
  catalog.observe("a:1", fewer, {});
  catalog.check_invariants();
  // What discovery writes for the Brokers, they can read.
  discovery::Owners answer;
  answer.refresh(catalog, {2, 2, true}, {});
  RQ_CHECK(wire::read_owners(bytes_of(answer.json({}, {}).whole())).has_value());
  catalog.retain({});
  RQ_CHECK(catalog.topics() == 0);
  return 0;
}
