// Signs of lost files and lost data that do not keep a directory from opening. A crash of another v7 writer, or a power failure
// in a relaxed acknowledgement mode, can leave the same state, so the Broker starts. It logs each sign, and `--verify` prints it.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/io/ports.h"
#include "core/storage/format/image.h"

namespace rq::storage {

// Whether the listing of a Topic's `segments` or `channels` directory has a segment with content or a checkpoint. The Broker
// writes the manifest before these and removes it after them.
bool holds_topic_data(std::span<const io::DirEntry> entries);

// The file names, without suffix, of the WALs in a `channels` directory that have no checkpoint.
struct LoneWals {
  std::vector<std::string> lost;
  std::vector<std::string> being_created;  // Each is empty, and the draft of its first checkpoint lies beside it.
};
LoneWals wals_without_checkpoint(std::span<const io::DirEntry> entries);

// One line for each Channel that still needs positions which the log lacks, or one for the Topic if it has no Channel. `topic`
// has its absent ranges, and its Channels are as they were stored.
std::vector<std::string> missing_messages(const TopicImage& topic);
PositionSet missing_positions(const TopicImage& topic);  // all of those

// A segment is named after its first record. While the active one has no record, only its name shows that some are lost before
// it. Behind a compacted segment the name says nothing, and the manifest's next position shows such a loss.
std::optional<std::string> missing_last_records(const TopicImage& topic);

}  // namespace rq::storage
