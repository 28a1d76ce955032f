// What recovery found: plain data, handed from the opener (core/storage/opener/opener.h) to the queue engine.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/storage/format/cancelled_set.h"
#include "core/storage/format/discards.h"
#include "core/storage/format/journal_format.h"
#include "core/storage/format/management_files.h"
#include "core/storage/format/manifest.h"
#include "core/storage/format/position_set.h"
#include "core/storage/format/types.h"
#include "core/storage/format/unique_table.h"

namespace rq::storage {

// One segment file. A segment without messages has positions, ids and timestamps 0.
struct SegmentInfo {
  LogIndex base = 0;         // the number in the file name
  LogIndex first_index = 0;  // 0 when it holds no record
  std::uint64_t record_count = 0;
  std::uint64_t bytes = 0;  // file length (after repair)
  std::uint32_t crc = 0;    // CRC-32C of the whole file
  Position first_position = 0;
  Position last_position = 0;
  MessageId first_id = 0;
  MessageId last_id = 0;
  std::int64_t first_timestamp_ns = 0;
  std::int64_t last_timestamp_ns = 0;
  std::int64_t min_available_at_ms = 0;
  std::int64_t max_available_at_ms = 0;
  std::uint64_t message_count = 0;
  // Only if compaction has left holes in it: the position of the first of every kMetadataExcerptEntries messages.
  std::vector<Position> excerpt_starts = {};

  bool has_holes() const { return message_count > 0 && last_position - first_position != message_count - 1; }
  // For whoever summarises a file: each message in order, and then the end.
  void add_message(const MessageMeta& message);
  void end_messages();
  bool operator==(const SegmentInfo&) const = default;
};

// Index of the active segment, kept in memory until it is sealed.
struct RecordIndex {
  LogIndex index = 0;
  std::uint64_t offset = 0;  // of the record header
  std::uint64_t encoded_bytes = 0;
};

struct ActiveSegment {
  SegmentInfo info;
  std::vector<RecordIndex> records;
  std::vector<MessageMeta> messages;  // contiguous positions
};

// A durable Channel after checkpoint, WAL replay, the lost-position fence and gap application.
struct ChannelImage {
  std::string name;
  Position barrier = 0;
  Position ack_floor = 0;
  PositionSet acknowledged;                            // all > ack_floor, none absent
  std::map<Position, std::int64_t> requeued_until_ms;  // explicit REQ targets
  std::map<Position, std::uint16_t> attempts;
  Position message_count_origin = 0;
  std::uint64_t requeue_count = 0;
  std::uint64_t timeout_count = 0;
  bool paused = false;
  std::uint32_t wal_commands = 0;  // commands in the WAL file now
  std::uint64_t wal_bytes = 0;
  Discards discards{};
  bool was_packed = false;  // its checkpoint
};

struct UniqueImage {
  UniqueTable table{};
  MessageId through = 0;                     // as in unique_records.h
  std::vector<UniqueEntry> replaced{};       // stored jobs whose cancellation was interrupted
  std::optional<std::uint64_t> log_bytes{};  // if there is such a file
};

struct TopicImage : Manifest {
  std::vector<SegmentInfo> sealed;  // ascending
  ActiveSegment active;
  LogIndex next_index = 1;
  std::vector<Range> absent;            // ascending, disjoint; positions 1..next_position-1 that no message covers, except holes
  std::vector<ChannelImage> channels;   // by name
  std::optional<std::string> redriven;  // the content of that file; empty if it cannot be read
  std::vector<std::string> without_checkpoint;    // names of Channels that do not exist, although they have a WAL
  PositionSet holes;                              // only beside such names, whose Channels must start with them finished
  Cancellations cancellations;                    // of stored messages
  std::optional<std::uint64_t> cancel_log_bytes;  // if there is such a file
  UniqueImage unique;
};

struct BrokerImage {
  std::uint64_t node_id = 0;
  std::uint64_t next_sequence = 1;      // first sequence not covered by any durable reservation
  std::uint64_t found_sequence = 1;     // the same, before this opening has raised it
  std::uint64_t tracked_sequence = 0;   // as in BrokerMeta
  std::uint64_t registry_revision = 0;  // already raised and stored by this opening
  std::uint32_t active_writer_level = 1;
  std::uint32_t minimum_reader_level = 1;
  std::uint64_t generation = 1;
  std::optional<JournalHeader> journal;  // at feature level 3
  ManagementFences fences;
  ManagementOperations operations;
  std::vector<TopicImage> topics;             // by name
  std::vector<std::string> without_manifest;  // names of Topics that do not exist, although they have data
  std::vector<std::string> outbox;            // names of dead-letter intents, in byte order
};

}  // namespace rq::storage
