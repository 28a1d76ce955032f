// The Engine's calls for declared Topics, their history and rewinds.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/nsq/names.h"
#include "core/queue/engine_impl.h"
#include "core/queue/jobs/space_release.h"

namespace rq::queue {
namespace {

// Every poll of a Broker's health carries these, so the names are limited.
std::vector<wire::Home> reported_homes(const declared::Declarations& declarations, std::uint64_t own_node_id) {
  constexpr std::size_t kNamesPerHomeMax = 64, kNamesMax = 256;
  std::vector<wire::Home> homes;
  for (const auto& [node_id, topic] : declarations.homes()) homes.push_back({node_id, topic, node_id == own_node_id});
  for (const declared::Entry& entry : declarations.entries()) {
    if (entry.home == 0) continue;
    wire::Home& home = *std::ranges::lower_bound(homes, entry.home, {}, &wire::Home::node_id);
    if (++home.entry_count <= std::min(kNamesPerHomeMax, kNamesMax / homes.size())) home.entries.push_back(entry.name);
  }
  return homes;
}

}  // namespace

void Engine::declare(declared::Declarations declarations) {
  if (impl_->shared.state != EngineState::closed)
    impl_->shared.shares.note_homes(impl_->shared.declarations, declarations, impl_->host.clock.now());
  impl_->shared.declarations = std::move(declarations);
  impl_->shared.metrics.homes = reported_homes(impl_->shared.declarations, impl_->options.node_id);
  for (const auto& [name, topic] : impl_->topics) topic->declared.adopt();
  impl_->sweep.restart();
}

const declared::Declarations& Engine::declarations() const { return impl_->shared.declarations; }

WallTime Engine::last_timestamp(std::string_view topic) const {
  const Topic* found = impl_->topics.find(topic);
  return {found != nullptr && found->disk() != nullptr ? found->disk()->last_timestamp_ns() : 0};
}

const std::optional<storage::SavedSchedules>& Engine::saved_schedules() const { return impl_->schedules.saved(); }
void Engine::save_schedules(storage::SavedSchedules schedules) { impl_->schedules.save(std::move(schedules)); }

bool Engine::is_arriving(std::string_view topic, Now now) const {
  const Shared& shared = impl_->shared;
  const declared::Entry* entry = shared.entry_of(topic);
  return entry != nullptr && shared.takes_part_in_moves() && shared.shares.is_arriving(topic, *entry, now.mono);
}

std::optional<std::int64_t> Engine::ticks_left_after(std::string_view topic, std::string_view schedule) const {
  std::optional<std::int64_t> after;
  for (const wire::Share& other : impl_->shared.shares.of(topic))
    if (other.schedule == schedule && other.home == impl_->options.node_id)
      after = std::max(after.value_or(0), static_cast<std::int64_t>(std::min<std::uint64_t>(other.ticks_after, UINT32_MAX)));
  return after;
}

std::uint64_t Engine::home_of(std::string_view topic) const {
  const declared::Entry* entry = impl_->shared.entry_of(topic);
  return entry == nullptr ? 0 : entry->on_dev_broker ? impl_->options.node_id : entry->home;
}

bool Engine::is_a_home() const {
  return std::ranges::count(impl_->shared.declarations.entries(), impl_->options.node_id, &declared::Entry::home) > 0;
}

bool Engine::has_home_elsewhere(std::string_view topic) const {
  const declared::Entry* entry = impl_->shared.entry_of(topic);
  return entry != nullptr && !entry->at_home_on(impl_->options.node_id);
}

std::int64_t Engine::defer_ms_max(std::string_view topic) const {
  const declared::Entry* entry = impl_->shared.entry_of(topic);
  if (entry == nullptr || entry->max_defer_seconds == 0) return impl_->options.max_defer_ms;
  return static_cast<std::int64_t>(std::min<std::uint64_t>(entry->max_defer_seconds, INT64_MAX / 1'000)) * 1'000;
}

std::int64_t Engine::lease_ms_max(std::string_view topic) const {
  return impl_->shared.longest_lease(impl_->shared.entry_of(topic)).ms;
}

// A misspelt Channel would get every job of the Topic, and run them without the limit.
Outcome Engine::Impl::check_new_channel(std::string_view topic, std::string_view channel, Now now) const {
  const declared::Entry* entry = shared.entry_of(topic);
  if (entry == nullptr || std::ranges::none_of(entry->channels, &declared::Channel::has_limit)) return {};
  if (nsq::ephemeral_name(channel) || entry->channel(channel) != nullptr) return {};
  if (Topic* found = topics.live(topic)) {
    const ChannelLane* lane = found->lane(channel);
    if ((lane != nullptr && lane->exists()) || found->provisional.contains(channel) || found->declared.is_lost(channel))
      return {};
  }
  if (shared.channels_elsewhere.find(topic, channel) != nullptr) return {};
  if (shared.keep_for_channels) return {};  // nsqlookupd may know of an owner that has it, and is asked only about new Topics.
  constexpr std::size_t kNamedMax = 10;
  std::string names;
  for (const declared::Channel& each : std::span(entry->channels).first(std::min(entry->channels.size(), kNamedMax)))
    names += (names.empty() ? "" : ", ") + each.name;
  // Without a complete answer, the Channel may exist on a Broker that this one has not heard from, so the worker should retry.
  return {
      shared.window.awaits_answer(now) ? Code::busy : Code::declared,
      fmt::format("Topic {} has a Channel with a limit, so a worker can't create the Channel {}; use a declared one ({}{}), or "
                  "add it to the topics file",
                  topic, channel, names, entry->channels.size() > kNamedMax ? ", ..." : "")};
}

void Engine::set_draining(bool draining) {
  if (std::exchange(impl_->shared.draining, draining) && !draining) impl_->sweep.restart();
}

bool Engine::is_empty(Now now) const {
  return impl_->shared.serving() && std::ranges::all_of(impl_->topics, [now](const auto& entry) {
           const Topic& topic = *entry.second;
           return !topic.live() ||
                  topic.log()->stored_after(topic.manifest->expired_through) == topic.history.replay_only_count(now);
         });
}

void Engine::release_space(std::uint64_t bytes, Now now, bool under_pressure) {
  // Discovery gets the maintenance delay to name the Channels that were created while this Broker was down.
  if (!impl_->collection.begun() && impl_->shared.window.awaits_answer(now)) return;
  if (!impl_->shared.serving() || impl_->shared.frozen) return;
  if (queue::release_space(impl_->shared, impl_->topics, impl_->compaction, bytes, now) < bytes && under_pressure)
    shorten_unverified_channels(impl_->topics);
}

void Engine::rewind(std::string_view topic, std::string_view channel, const RewindRequest& request, WaiterId waiter, Now now) {
  Operation operation{.action = Admin::rewind_channel, .channel = std::string(channel), .reply = waiter};
  if (nsq::ephemeral_name(topic)) return impl_->refuse(operation, Code::bad_topic_name, "an ephemeral Topic keeps no history");
  if (nsq::ephemeral_name(channel))
    return impl_->refuse(operation, Code::bad_channel_name, "an ephemeral Channel cannot be rewound");
  operation.rewind = std::make_unique<Rewind>(Rewind{.request = request});
  impl_->request(topic, std::move(operation), now);
}

}  // namespace rq::queue
