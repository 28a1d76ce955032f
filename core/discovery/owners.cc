#include "core/discovery/owners.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/json_writer.h"
#include "core/discovery/revision.h"
#include "core/nsq/names.h"
#include "core/wire/tables.h"

namespace rq::discovery {
namespace {

// Leaves the key out if no Channel is wanted.
template <class Channels>
void put_channels_where(JsonWriter& json, std::string_view key, const Channels& channels, bool (ChannelPauses::*wanted)() const) {
  bool begun = false;
  for (const auto& [name, presence] : channels) {
    if (!(presence.pauses.*wanted)() || nsq::ephemeral_name(name)) continue;
    if (!std::exchange(begun, true)) json.key(key).begin_array();
    json.value(name);
  }
  if (begun) json.end_array();
}

void put_absent_channels(JsonWriter& json, const std::set<std::string>& names) {
  json.key("absent_channels").begin_array();
  for (const std::string& name : names) json.value(name);
  json.end_array();
}

}  // namespace

void Owners::refresh(Catalog& catalog, const Coverage& coverage, Instant now) {
  expected_ = coverage.expected;
  complete_ = expected_ && catalog.endpoints() == coverage.endpoints &&
              (coverage.listed || catalog.count(Catalog::Who::all) >= *expected_);
  const std::size_t wanted = std::max(coverage.endpoints, expected_.value_or(0));
  unreachable_ = wanted - std::min(wanted, catalog.endpoints());
  brokers_ = catalog.count(Catalog::Who::all);
  dated_ = std::min(catalog.oldest_poll(), now);
  if (complete_) catalog.forget_absent();
  if (std::exchange(catalog_changes_, catalog.changes()) == catalog.changes()) return;
  std::string topics;
  differ_ = 0;
  JsonWriter json(topics);
  Catalog::ChannelsByTopic absent = catalog.absent_channels();
  json.begin_array();
  catalog.for_each_topic([&](const std::string& name, const auto& channels, const OwnerSettings& settings) {
    if (nsq::ephemeral_name(name)) return;
    const OwnerSettings::Summary agreed = settings.summary();
    const auto pauses_differ = [](const auto& row) { return row.second.pauses.differ() && !nsq::ephemeral_name(row.first); };
    const bool differ = agreed.differ || std::ranges::any_of(channels, pauses_differ);
    if (differ) ++differ_;
    if (topics.size() > kListBytesMax) return;
    json.begin_object().key("name").value(name).key("channels").begin_array();
    for (const auto& [channel, presence] : channels)
      if (!nsq::ephemeral_name(channel)) json.value(channel);
    json.end_array();
    if (agreed.policy) agreed.policy->put(json, DeliveryPolicy::NoTtl::omitted);
    if (agreed.paused) json.key("paused").value(*agreed.paused);
    if (agreed.pause_pending) json.key("pause_pending").value(true);
    put_channels_where(json, "paused_channels", channels, &ChannelPauses::paused);
    put_channels_where(json, "pause_pending_channels", channels, &ChannelPauses::pending);
    if (differ) json.key("owners_differ").value(true);
    if (const std::vector<wire::Share> shares = catalog.shares(name); !shares.empty())
      wire::put_value(json.key("shares"), shares);
    if (const auto gone = absent.extract(name)) put_absent_channels(json, gone.mapped());
    json.end_object();
  });
  for (const auto& [name, channels] : absent) {
    json.begin_object().key("name").value(name).key("channels").begin_array().end_array();
    json.key("pause_pending").value(true);  // Otherwise this would say that an owner delivers.
    put_absent_channels(json, channels);
    json.end_object();
  }
  json.end_array();
  too_long_ = topics.size() > kListBytesMax;
  if (too_long_) topics = "[]";
  // A Broker's registry also changes in ways that leave the list as it is.
  if (const std::uint64_t revision = revision_of(topics); std::exchange(revision_, revision) != revision)
    list_ = Slice::copy_of(bytes_of(topics += '}'));
}

Owners::Text Owners::json(std::string_view known_revision, Instant now) const {
  const std::int64_t age_ms = (now - dated_ + kMillisecond - 1) / kMillisecond;
  std::string text =
      fmt::format(R"({{"revision":{},"complete":{},"age_ms":{},"brokers":{})", revision_, complete_, age_ms, brokers_);
  if (known_revision == std::to_string(revision_)) return {text + '}', {}};
  return {text + R"(,"topics":)", list_};
}

}  // namespace rq::discovery
