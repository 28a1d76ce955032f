// Tells a lost segment from one that compaction has removed. Both leave a gap in the record indexes and in the positions, but
// compaction removes only what every Channel has finished.
//
// Positions also go missing unfinished when a power loss takes the end of a log, and when salvage cuts a file. Compaction can
// later put a gap of indexes beside those. So each start and each salvage lists them in the manifest, as Manifest::lost.
#pragma once

#include <span>
#include <vector>

#include "core/storage/format/image.h"

namespace rq::storage {

struct UnfinishedGap {
  LogIndex before = 0, after = 0;  // the bases of the segments on both sides
  Range positions;                 // from the first one that is neither finished nor known to be lost
  const ChannelImage* channel = nullptr;
};

// `segments` are in order, and `channels` are as they were stored.
std::vector<UnfinishedGap> unfinished_gaps(const Manifest& manifest, std::span<const SegmentInfo> segments,
                                           std::span<const ChannelImage> channels);

// The new Manifest::lost, out of the ranges that no segment covers: those that a Channel has not finished, or could be rewound
// to.
std::vector<Range> lost_ranges(const TopicImage& topic, std::vector<Range> uncovered);

}  // namespace rq::storage
