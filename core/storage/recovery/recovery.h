// The rules that join a Topic's log with its Channels: high water, absent positions, floors, the gap behind the tail, the
// unrouted boundary. Pure: it works on what was read.
#pragma once

#include <optional>
#include <vector>

#include "core/storage/recovery/topic_plan.h"

namespace rq::storage {

// Record indexes go on from file to file above the holes, positions rise, and no segment but the last is without messages. The
// Fault's file is the segment's path below `segments_dir`.
std::optional<Fault> check_segments(const TopicImage& topic, const std::string& segments_dir);

// Ranges of 1..next_position-1 that no segment covers.
std::vector<Range> absent_ranges(const TopicImage& topic);
// Drops what a Channel remembers about absent and finished positions and advances its floor over gaps and acknowledgements.
void settle_channel(ChannelImage& channel, const std::vector<Range>& absent);

std::string evict_frame(Position through);

// The other rules, once `plan.image` holds log, manifest values and replayed Channels. `compacts` means feature level 3.
std::optional<Fault> settle_topic(TopicPlan& plan, bool compacts);
// After settle_topic(): keeps a manifest that lacks only the next position which the active segment shows. It lags like that in
// a running Broker too, which writes it before it removes a segment, and when it stops.
void let_manifest_lag(TopicPlan& plan);
// Of the log. The image's own field is that of the manifest, which may lag.
Position next_position_of(const TopicImage& topic);

}  // namespace rq::storage
