#include "core/queue/topic/provisional_keeper.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/nsq/names.h"
#include "core/queue/topic/topic.h"

namespace rq::queue {

void ProvisionalKeeper::keep(const std::string& name, Instant dated, Now now, std::optional<Position> saved_start) {
  if (topic_.lane(name) != nullptr || topic_.provisional.contains(name) || nsq::ephemeral_name(name)) return;
  if (topic_.other_channels() >= (shared_.options.trusts_discovery ? storage::kChannelsMax : storage::kChannelsMax / 2)) return;
  const Code access = shared_.access.check(topic_.name(), name, now.wall);
  if (access == Code::topic_tombstoned || access == Code::channel_tombstoned) return;
  Position start = topic_.retention.channel_start(false, now);
  if (saved_start && !topic_.manifest->unrouted_from) start = std::min(start, *saved_start);
  if (!topic_.provisional.add(name, start, dated)) return;
  ++shared_.owners_changes;
  topic_.mark();  // Its start has yet to be fitted to the size limit.
  shared_.host.log.log(io::Level::info, "provisional_channel", "topic=" + topic_.name() + " channel=" + name);
}

void ProvisionalKeeper::keep_remembered(Instant dated, Now now) {
  for (const ChannelsElsewhere::Entry& entry : shared_.channels_elsewhere.of(topic_.name()))
    if (!entry.deleted_at) keep(entry.channel, dated, now);
}

bool ProvisionalKeeper::give_way() {
  constexpr Position kParts = 8;
  if (shared_.options.trusts_discovery || topic_.provisional.empty() || topic_.manifest->unrouted_from) return false;
  Position needed_behind = topic_.log()->written();
  for (const auto& [name, lane] : topic_.lanes())
    if (!lane->ephemeral())
      needed_behind = std::min(needed_behind, std::max(lane->channel().furthest(), lane->channel().ack_floor()));
  const Position lowest = topic_.retention.view_floor(topic_.provisional.lowest_start());
  if (lowest >= needed_behind) return false;
  const Position through = lowest + (needed_behind - lowest + kParts - 1) / kParts;
  topic_.provisional.give_up_through(through);
  ++shared_.owners_changes;
  topic_.mark();
  shared_.host.log.log(io::Level::warn, "provisional_channel_shortened",
                       fmt::format("topic={} through_position={}", topic_.name(), through));
  return true;
}

}  // namespace rq::queue
