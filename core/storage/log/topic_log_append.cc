// Appending to a TopicLog: encoding a publish record with one copy of its bodies at most.
#include <algorithm>

#include "core/base/crc32c.h"
#include "core/base/prefetch.h"
#include "core/base/probe.h"
#include "core/storage/format/record.h"
#include "core/storage/format/sidecar.h"
#include "core/storage/log/topic_log.h"

namespace rq::storage {
namespace {

// Bodies from this size on are appended from where they were received; smaller ones are copied next to their record's header.
constexpr std::uint32_t kReferenceBytes = 16 * 1024;
constexpr std::size_t kEpochsMax = 64;
// A reused epoch may be late by this much, never early.
constexpr std::int64_t kEpochSlackNs = 100 * kMillisecond;

}  // namespace

std::uint64_t TopicLog::encoded_bytes(const std::vector<Slice>& bodies) {
  std::uint64_t sum = kRecordHeaderBytes + 4;
  for (const Slice& body : bodies) sum += kBatchItemBytes + body.size();
  return sum;
}

void TopicLog::prefetch() const {
  prefetch_object(this);
  if (log_ != Committer::kNoLog) shared_.committer.prefetch(log_);
  index_.records.prefetch_back();
  index_.messages.prefetch_back();
  tail_.prefetch();
}

bool TopicLog::needs_rotation(std::uint64_t encoded) const {
  if (active_.message_count == 0) return false;  // an empty file, or one without messages, is never rotated away
  if (active_.bytes + encoded > std::min(shared_.max_segment_bytes, kSegmentBytesMax)) return true;
  // The sidecar stays below 512 MiB: no reader takes a larger one.
  const std::uint64_t records = index_.records.size() + 2;
  const std::uint64_t messages = index_.messages.size() + kBatchMessagesMax;
  return sidecar_bytes(records, messages) > kSidecarBytesMax;
}

TopicLog::Appended TopicLog::append(const std::vector<Slice>& bodies, MessageId first_id, std::int64_t delay_ms, Now now,
                                    ConstBuf preface) {
  RQ_CHECK(!bodies.empty() && bodies.size() <= kBatchMessagesMax);
  const auto count = static_cast<std::uint32_t>(bodies.size());
  const std::int64_t timestamp = std::max(now.wall.ns, last_timestamp_ns_);
  RQ_SOMETIMES(now.wall.ns < last_timestamp_ns_, "log: the wall clock went back, the timestamp stays");
  last_timestamp_ns_ = timestamp;
  // A delay counts from the timestamp, so that one published without a delay can be told apart.
  const std::int64_t available_at = delay_ms == 0 ? now.wall.ms() : timestamp / kMillisecond + delay_ms;
  if (!preface.empty()) append_noop(preface, timestamp, available_at, now.mono);
  const std::uint64_t offset = active_.bytes;
  const std::uint64_t bytes = encoded_bytes(bodies);
  add_record(offset, first_id, timestamp, available_at);
  const Position first = next_position_;
  const Position last = first + count - 1;
  if (delay_ms > 0) {
    const std::int64_t clock_offset = timestamp - now.mono.ns;
    if (epochs_.empty() || clock_offset < epochs_.back().wall_minus_mono_ns ||
        clock_offset > epochs_.back().wall_minus_mono_ns + kEpochSlackNs) {
      if (epochs_.size() == kEpochsMax) {
        epochs_.erase(epochs_.begin());
        process_first_position_ = epochs_.front().from;
      }
      epochs_.push_back({first, clock_offset});
    }
    note_delayed(first, last);
  }
  shared_.frame.clear();
  shared_.metas.clear();
  const std::uint16_t flags = flags_of_unsynced(marks_.size());
  const EncodedBatch encoded = put_batch_frame(shared_.frame, {next_index_, timestamp, first_id, available_at, first, flags},
                                               bodies, offset, &shared_.metas);
  RQ_CHECK(encoded.encoded_bytes == bytes);
  for (const MessageMeta& meta : shared_.metas) index_.messages.push_back(Message::of(meta, offset));
  active_.crc = crc32c_combine(active_.crc, encoded.crc, bytes);
  if (bytes / count >= kReferenceBytes) {
    write_referenced(bodies);
  } else {
    write_contiguous(bodies, bytes);
  }

  if (active_.message_count == 0) {
    active_.first_position = first;
    active_.first_id = first_id;
    active_.first_timestamp_ns = timestamp;
    active_.min_available_at_ms = active_.max_available_at_ms = available_at;
  }
  active_.message_count += count;
  active_.last_position = last;
  active_.last_id = first_id + count - 1;
  active_.last_timestamp_ns = timestamp;
  active_.min_available_at_ms = std::min(active_.min_available_at_ms, available_at);
  active_.max_available_at_ms = std::max(active_.max_available_at_ms, available_at);
  next_position_ = last + 1;
  count_record(bytes, now.mono);
  return {first, last, active_.bytes};
}

// It has the times of its publish in the index, so that a search among the records need not tell them apart.
void TopicLog::append_noop(ConstBuf payload, std::int64_t timestamp_ns, std::int64_t available_at_ms, Instant now) {
  add_record(active_.bytes, 0, timestamp_ns, available_at_ms);
  shared_.frame.clear();
  put_record(
      shared_.frame,
      {.kind = RecordKind::noop, .index = next_index_, .timestamp_ns = timestamp_ns, .flags = flags_of_unsynced(marks_.size())},
      payload);
  active_.crc = crc32c(bytes_of(shared_.frame), active_.crc);
  std::byte* at = nullptr;
  Slice encoded = shared_.arena.take(static_cast<std::uint32_t>(shared_.frame.size()), at);
  std::ranges::copy(bytes_of(shared_.frame), at);
  shared_.committer.append(log_, std::move(encoded));
  count_record(shared_.frame.size(), now);
}

// Every record has a mark, because a later one says how many records before it were not durable.
void TopicLog::count_record(std::uint64_t bytes, Instant now) {
  if (active_.record_count++ == 0) active_.first_index = next_index_;
  ++next_index_;
  active_.bytes += bytes;
  marks_.push_back({active_.bytes, next_position_ - 1, now});
  RQ_CHECK(shared_.committer.appended(log_) == active_.bytes);
}

// Header, items and bodies in one piece of an arena; the tail's bodies are slices of it.
void TopicLog::write_contiguous(const std::vector<Slice>& bodies, std::uint64_t bytes) {
  const bool keep = cache_bodies(bodies.size(), bytes);
  Position position = next_position_;
  std::byte* at = nullptr;
  Slice encoded = (keep ? shared_.bodies.arena() : shared_.arena).take(static_cast<std::uint32_t>(bytes), at);
  const std::byte* const start = at;
  const char* frame = shared_.frame.data();
  std::size_t part = kRecordHeaderBytes + 4 + kBatchItemBytes;
  for (const Slice& body : bodies) {
    std::memcpy(at, frame, part);
    at += part;
    frame += part;
    std::memcpy(at, body.data(), body.size());
    if (keep) tail_.add(position++, encoded.sub(static_cast<std::uint32_t>(at - start), body.size()));
    at += body.size();
    part = kBatchItemBytes;
  }
  shared_.committer.append(log_, std::move(encoded));
}

// Large bodies go to the file, to the tail and to consumers from where they were received.
void TopicLog::write_referenced(const std::vector<Slice>& bodies) {
  RQ_SOMETIMES(true, "log: a large body is appended from its receive chunk");
  std::uint64_t pinned = 0;
  for (const Slice& body : bodies) pinned += body.pinned_bytes();
  const bool keep = cache_bodies(bodies.size(), pinned);
  Position position = next_position_;
  std::byte* at = nullptr;
  const Slice frame = shared_.arena.take(static_cast<std::uint32_t>(shared_.frame.size()), at);
  std::memcpy(at, shared_.frame.data(), shared_.frame.size());
  std::uint32_t from = 0, part = kRecordHeaderBytes + 4 + kBatchItemBytes;
  for (const Slice& body : bodies) {
    shared_.committer.append(log_, frame.sub(from, part));
    shared_.committer.append(log_, body);
    if (keep) tail_.add(position++, body);
    from += part;
    part = kBatchItemBytes;
  }
}

// False: they are not kept, and read from disk when wanted. So are those that are larger than the whole cache.
bool TopicLog::cache_bodies(std::size_t count, std::uint64_t bytes) {
  if (!keeps_bodies_ || bytes > shared_.bodies.budget()) return false;
  shared_.bodies.add(
      {serial_, next_position_ + count - 1, static_cast<std::uint32_t>(count), bytes + count * BodyCache::kOverheadPerMessage});
  return true;
}

}  // namespace rq::storage
