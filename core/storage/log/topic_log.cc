#include "core/storage/log/topic_log.h"

#include <algorithm>
#include <limits>

#include "core/base/crc32c.h"
#include "core/base/probe.h"
#include "core/storage/format/sidecar.h"
#include "core/storage/recovery/recovery.h"

namespace rq::storage {

struct TopicLog::PageRead {
  TopicLog* log = nullptr;
  LogIndex base = 0;
  std::uint32_t page = 0, entries = 0;
  Position first = 0, first_of_segment = 0;
  SidecarHeader header;  // as far as it is needed to find and decode entries
  bool holes = false;
  std::string buffer;
  ReadPool::Read read;
};

TopicLog::TopicLog(LogShared& shared, std::uint64_t owner, TopicImage& image, void* self, void (*changed)(void*))
    : shared_(shared),
      owner_(owner),
      serial_(shared.next_serial++),
      name_(image.name),
      self_(self),
      changed_(changed),
      sealed_(std::move(image.sealed)),
      absent_(std::move(image.absent)),
      next_position_(next_position_of(image)),
      next_index_(image.next_index) {
  shared_.logs[serial_] = this;
  sum_sealed_bytes();
  active_ = image.active.info;
  std::size_t message = 0;
  for (const RecordIndex& record : image.active.records) {
    if (message == image.active.messages.size()) {
      // A record without messages (gap or noop) counts only in the sidecar's locations, and has the times of a neighbour.
      const std::int64_t timestamp = index_.records.empty() ? 0 : index_.records.back().timestamp_ns;
      add_record(record.offset, 0, timestamp, index_.records.empty() ? 0 : index_.available_at_ms(index_.records.size() - 1));
      continue;
    }
    const MessageMeta& first = image.active.messages[message];
    add_record(record.offset, first.log_index == record.index ? first.id : 0, first.timestamp_ns, first.available_at_ms);
    for (; message < image.active.messages.size() && image.active.messages[message].log_index == record.index; ++message) {
      const MessageMeta& meta = image.active.messages[message];
      index_.messages.push_back(Message::of(meta, record.offset));
      if (meta.available_at_ms > meta.timestamp_ns / kMillisecond) note_delayed(meta.position, meta.position);
    }
  }
  last_timestamp_ns_ = std::max(active_.last_timestamp_ns, image.last_timestamp_ns);
  for (const SegmentInfo& segment : sealed_) last_timestamp_ns_ = std::max(last_timestamp_ns_, segment.last_timestamp_ns);
  durable_ = in_file_ = next_position_ - 1;  // what was opened is durable, a gap at its end included
  process_first_position_ = next_position_;
  log_ = shared_.committer.add(shared_.paths.segment(name_, active_.base), active_.bytes, Committer::Role::segment, owner_, 0);
}

TopicLog::~TopicLog() {
  if (log_ != Committer::kNoLog) shared_.committer.close(log_);
  // A Topic of the same name may come with files of the same names.
  for (const SegmentInfo& segment : sealed_) {
    shared_.reads.forget(shared_.paths.segment(name_, segment.base));
    shared_.reads.forget(shared_.paths.sidecar(name_, segment.base));
  }
  shared_.reads.forget(shared_.paths.segment(name_, active_.base));
  shared_.pages.drop_log(serial_);
  shared_.excerpts.drop_log(serial_);
  shared_.logs.erase(serial_);
}

void TopicLog::start_active(LogIndex base, std::uint64_t bytes) {
  active_ = {};
  active_.base = base;
  active_.bytes = bytes;
  index_.records.clear();
  index_.far_available.clear();
  index_.messages.clear();
  delayed_ = {};
  index_.record_hint = 0;
  log_ = shared_.committer.add(shared_.paths.segment(name_, base), bytes, Committer::Role::segment, owner_, 0);
  if (reports_writes_) shared_.committer.report_writes(log_);
}

// Of the next messages.
void TopicLog::add_record(std::uint64_t offset, MessageId first_id, std::int64_t timestamp_ns, std::int64_t available_at_ms) {
  std::int64_t delta = 0;
  const bool far = __builtin_sub_overflow(available_at_ms, timestamp_ns / kMillisecond, &delta) || delta <= kFar ||
                   delta > std::numeric_limits<std::int32_t>::max();
  if (far) index_.far_available.emplace_hint(index_.far_available.end(), index_.records.size(), available_at_ms);
  index_.records.push_back({offset, first_id, timestamp_ns, static_cast<std::uint32_t>(index_.messages.size()),
                            far ? kFar : static_cast<std::int32_t>(delta)});
}

std::int64_t TopicLog::Index::available_at_ms(std::size_t record) const {
  const Record& r = records[record];
  return r.available_ms == kFar ? far_available.at(record) : r.timestamp_ns / kMillisecond + r.available_ms;
}

void TopicLog::note_delayed(Position first, Position last) {
  if (!delayed_.empty() && delayed_.back().last + 1 == first) {
    delayed_.back().last = last;
  } else {
    delayed_.push_back({first, last});
  }
}

void TopicLog::set_reports_writes() {
  reports_writes_ = true;
  shared_.committer.report_writes(log_);
}

bool TopicLog::on_advance() {
  const std::uint64_t durable = shared_.committer.durable(log_);
  const Position before = deliverable();
  while (!marks_.empty() && marks_.front().end_offset <= durable) {
    durable_ = marks_.front().last;
    marks_.pop_front();
  }
  in_file_ = std::max(in_file_, durable_);
  if (visible_when_written_) {
    const auto behind = std::partition_point(
        marks_.begin(), marks_.end(),
        [written = shared_.committer.written(log_)](const Mark& mark) { return mark.end_offset <= written; });
    if (behind != marks_.begin()) in_file_ = std::prev(behind)->last;
  }
  return deliverable() != before;
}

TopicLog::Uncovered TopicLog::uncovered() const {
  if (marks_.empty()) return {};
  const std::uint64_t covered = shared_.committer.barrier_started(log_);
  auto first = marks_.begin();
  if (first->end_offset <= covered)
    first = std::partition_point(first, marks_.end(), [covered](const Mark& mark) { return mark.end_offset <= covered; });
  if (first == marks_.end()) return {};
  const Position before = first == marks_.begin() ? durable_ : std::prev(first)->last;
  return {written() - before, shared_.committer.appended(log_) - covered, first->since};
}

std::uint64_t TopicLog::unsynced_bytes() const { return shared_.committer.appended(log_) - shared_.committer.durable(log_); }

// The index of the next record, but always after the name of the file before: names carry the order (a file may be named too
// high).
LogIndex TopicLog::next_base() const { return std::max(next_index_, active_.base + 1); }

Position TopicLog::earliest_position() const {
  for (const SegmentInfo& segment : sealed_)
    if (segment.message_count > 0) return segment.first_position;
  return active_.message_count > 0 ? active_.first_position : next_position_;
}

std::uint64_t TopicLog::stored_messages() const {
  std::uint64_t sum = active_.message_count;
  for (const SegmentInfo& segment : sealed_) sum += segment.message_count;
  return sum;
}

std::uint64_t TopicLog::segment_bytes() const { return bytes_before_.back() - bytes_before_.front() + active_.bytes; }

Position TopicLog::first_not_older(WallTime cutoff) const {
  // Timestamps rise, and every sealed segment holds a message.
  const auto segment = std::partition_point(sealed_.begin(), sealed_.end(),
                                            [cutoff](const SegmentInfo& each) { return each.last_timestamp_ns < cutoff.ns; });
  if (segment != sealed_.end()) return segment->first_position;
  std::size_t low = 0, high = index_.records.size();
  while (low < high) {
    const std::size_t middle = low + (high - low) / 2;
    if (index_.records[middle].timestamp_ns < cutoff.ns) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low == index_.records.size() || active_.message_count == 0 ? next_position_
                                                                    : active_.first_position + index_.records[low].first_message;
}

std::optional<Range> TopicLog::range_of(MessageId id) const {
  const auto holds = [id](const SegmentInfo& segment) {
    return segment.message_count > 0 && segment.first_id <= id && id <= segment.last_id;
  };
  for (const SegmentInfo& segment : sealed_)
    if (holds(segment)) return Range{segment.first_position, segment.last_position};
  if (holds(active_)) return Range{active_.first_position, active_.last_position};
  return std::nullopt;
}

void TopicLog::Index::meta(const SegmentInfo& segment, std::size_t ordinal, MessageMeta& out) const {
  const auto holds = [&](std::size_t i) {
    return records[i].first_message <= ordinal && (i + 1 == records.size() || records[i + 1].first_message > ordinal);
  };
  std::size_t at = record_hint;
  if (at >= records.size() || !holds(at)) {
    if (at + 1 < records.size() && holds(at + 1)) {
      ++at;
    } else {
      // Last record whose first message is not after the ordinal.
      std::size_t low = 0, high = records.size();
      while (high - low > 1) {
        const std::size_t middle = low + (high - low) / 2;
        (records[middle].first_message <= ordinal ? low : high) = middle;
      }
      at = low;
    }
  }
  record_hint = at;
  meta_in_record(segment, at, ordinal, out);
}

void TopicLog::Index::meta_in_record(const SegmentInfo& segment, std::size_t at, std::size_t ordinal, MessageMeta& out) const {
  const Record& record = records[at];
  const Message& message = messages[ordinal];
  out.position = segment.first_position + ordinal;
  out.id = record.first_id + (ordinal - record.first_message);
  out.timestamp_ns = record.timestamp_ns;
  out.available_at_ms = available_at_ms(at);
  out.log_index = segment.first_index + at;
  out.body_offset = record.offset + message.offset;
  out.key_hash = std::bit_cast<KeyHash>(message.key_hash);
  out.body_bytes = message.bytes;
  out.body_crc = message.crc;
}

const SegmentInfo* TopicLog::sealed_of(Position position) const {
  auto after = std::upper_bound(sealed_.begin(), sealed_.end(), position,
                                [](Position p, const SegmentInfo& segment) { return p < segment.first_position; });
  if (after == sealed_.begin()) return nullptr;
  const SegmentInfo& segment = *std::prev(after);
  return position <= segment.last_position ? &segment : nullptr;
}

Lookup TopicLog::find(Position position, MessageMeta& out) {
  if (active_.message_count > 0 && position >= active_.first_position) {
    if (position > active_.last_position) return Lookup::absent;
    active_meta(position - active_.first_position, out);
    return Lookup::found;
  }
  const SegmentInfo* segment = sealed_of(position);
  return segment == nullptr ? Lookup::absent : find_sealed(*segment, position, out);
}

Lookup TopicLog::find_sealed(const SegmentInfo& segment, Position position, MessageMeta& out) {
  if (being_replaced(segment.base)) return Lookup::loading;
  if (late_index_ && &segment == &sealed_.back()) {
    late_index_->meta(segment, position - segment.first_position, out);
    return Lookup::found;
  }
  if (segment.has_holes()) {
    MessageMeta found;
    std::uint64_t rank = 0;
    if (!find_at_or_before(segment, position, found, rank)) return Lookup::loading;
    if (found.position != position) return Lookup::absent;
    out = found;
    return Lookup::found;
  }
  const std::uint64_t ordinal = position - segment.first_position;
  const auto page = static_cast<std::uint32_t>(ordinal / kMetadataPageEntries);
  if (const PageCache::Page* cached = shared_.pages.find({serial_, segment.base, page})) {
    out = (*cached)[ordinal % kMetadataPageEntries];
    return Lookup::found;
  }
  request_page(segment, page);
  return Lookup::loading;
}

Lookup TopicLog::find_alone(Position position, MessageMeta& out) {
  const SegmentInfo* segment = sealed_of(position);
  if (segment == nullptr || !settled(segment->base) ||
      shared_.pages.find({serial_, segment->base, page_of(*segment, position)}) != nullptr)
    return find(position, out);
  const std::uint32_t excerpt = page_of(*segment, position, kMetadataExcerptEntries);
  const PageCache::Page* cached = shared_.excerpts.find({serial_, segment->base, excerpt});
  if (cached == nullptr) {
    request_page(*segment, excerpt, kMetadataExcerptEntries);
    return Lookup::loading;
  }
  const auto found = std::ranges::lower_bound(*cached, position, {}, &MessageMeta::position);
  if (found == cached->end() || found->position != position) return Lookup::absent;
  out = *found;
  return Lookup::found;
}

// Beside many other reads, the excerpt might be evicted before its use.
void TopicLog::expect_alone(Position position) {
  MessageMeta unused;
  if (shared_.reads.active() < LogShared::kExcerptsMax / 8) find_alone(position, unused);
}

void TopicLog::forget_pages_of(LogIndex base) {
  shared_.pages.drop_segment(serial_, base);
  shared_.excerpts.drop_segment(serial_, base);
}

void TopicLog::request_page(const SegmentInfo& segment, std::uint32_t page, std::uint32_t entries) {
  retired_reads_.clear();
  auto& slot = page_reads_[{segment.base, page, entries}];
  if (slot) return;
  RQ_SOMETIMES(true, "log: a metadata page is read from a sidecar");
  slot = std::make_unique<PageRead>();
  PageRead& read = *slot;
  read.log = this;
  read.base = segment.base;
  read.page = page;
  read.entries = entries;
  read.first_of_segment = segment.first_position;
  read.header = {.segment_bytes = segment.bytes,
                 .location_count = static_cast<std::uint32_t>(segment.record_count),
                 .first_index = segment.first_index};
  read.holes = segment.has_holes();
  const std::uint64_t first = std::uint64_t{page} * entries;
  read.first = read.holes ? segment.excerpt_starts[first / kMetadataExcerptEntries] : segment.first_position + first;
  const std::uint64_t count = std::min<std::uint64_t>(entries, segment.message_count - first);
  read.buffer.resize(count * kMetadataEntryBytes);
  read.read.path = shared_.paths.sidecar(name_, segment.base);
  read.read.at = read.header.entry_offset(first);
  read.read.into = std::as_writable_bytes(std::span(read.buffer.data(), read.buffer.size()));
  read.read.done = &TopicLog::on_page;
  read.read.self = &read;
  ++shared_.metadata_reads;
  shared_.reads.start(read.read);
}

Position TopicLog::lowest_loading() const {
  return page_reads_.empty() ? next_position_ : page_reads_.begin()->second->first_of_segment;
}

void TopicLog::on_page(ReadPool::Read& done) {
  PageRead& read = *static_cast<PageRead*>(done.self);
  TopicLog& log = *read.log;
  const std::string file = log.shared_.paths.relative(done.path);
  PageCache::Page page;
  const Position first = read.first;
  const auto in_order = [&](std::size_t i) {
    return read.holes && i > 0 ? page[i].position > page[i - 1].position : page[i].position == first + i;
  };
  const auto fault = [&](std::uint64_t offset, Position position, const std::string& what) {
    if (!log.shared_.fault) log.shared_.fault = Fault{file, offset, what + " (position " + std::to_string(position) + ")"};
  };
  if (done.error) {
    fault(done.at, first, describe(done.error));
  } else if (done.got != read.buffer.size()) {
    fault(done.at + done.got, first + done.got / kMetadataEntryBytes, "metadata page ends early");
  } else {
    const std::size_t count = read.buffer.size() / kMetadataEntryBytes;
    page.resize(count);
    const ConstBuf bytes = bytes_of(read.buffer);
    for (std::size_t i = 0; i < count; ++i) {
      const ConstBuf entry = bytes.subspan(i * kMetadataEntryBytes, kMetadataEntryBytes);
      if (decode_metadata_entry(entry, read.header, page[i]) == nullptr && in_order(i)) continue;
      fault(done.at + i * kMetadataEntryBytes, first + i, "metadata entry is damaged");
      page.clear();
      break;
    }
  }
  PageCache& cache = read.entries == kMetadataPageEntries ? log.shared_.pages : log.shared_.excerpts;
  if (!page.empty()) cache.add({log.serial_, read.base, read.page}, std::move(page));
  const auto found = log.page_reads_.find({read.base, read.page, read.entries});
  log.retired_reads_.push_back(std::move(found->second));
  log.page_reads_.erase(found);
  log.changed_(log.self_);
}

Position TopicLog::next_present(Position from) const {
  const auto segment =
      std::partition_point(sealed_.begin(), sealed_.end(), [from](const SegmentInfo& each) { return each.last_position < from; });
  if (segment != sealed_.end() && from > segment->first_position && segment->has_holes())
    return next_between_holes(*segment, from);
  if (segment != sealed_.end()) return std::min(std::max(from, segment->first_position), deliverable() + 1);
  if (active_.message_count > 0 && from <= active_.last_position)
    return std::min(std::max(from, active_.first_position), deliverable() + 1);
  return deliverable() + 1;
}

std::uint64_t TopicLog::absent_count(Position first, Position last) const {
  std::uint64_t sum = 0;
  if (first > last) return 0;
  for (const Range& range : absent_) {
    if (range.first > last) break;
    if (range.last < first) continue;
    sum += std::min(range.last, last) - std::max(range.first, first) + 1;
  }
  return sum;
}

MessageView::Due TopicLog::due(const MessageMeta& message) const {
  if (message.available_at_ms <= message.timestamp_ns / kMillisecond) return {WallTime{std::numeric_limits<std::int64_t>::min()}};
  std::int64_t wall_ns = 0;
  if (__builtin_mul_overflow(message.available_at_ms, kMillisecond, &wall_ns)) wall_ns = std::numeric_limits<std::int64_t>::max();
  Due due{WallTime{wall_ns}};
  if (message.position >= process_first_position_) {
    auto after = std::upper_bound(epochs_.begin(), epochs_.end(), message.position,
                                  [](Position p, const Epoch& epoch) { return p < epoch.from; });
    if (after != epochs_.begin()) due.mono = Instant{wall_ns - std::prev(after)->wall_minus_mono_ns};
  }
  return due;
}

Slice TopicLog::cached_body(Position position) const { return tail_.find(position); }

LogIndex TopicLog::segment_of(Position position) const {
  const SegmentInfo* segment = sealed_of(position);
  return segment == nullptr ? active_.base : segment->base;
}

std::string TopicLog::segment_path(Position position) const { return shared_.paths.segment(name_, segment_of(position)); }

std::vector<Range> TopicLog::maybe_delayed(std::int64_t now_ms) const {
  std::vector<Range> ranges;
  for (const SegmentInfo& segment : sealed_)
    if (segment.message_count > 0 && segment.max_available_at_ms > now_ms)
      ranges.push_back({segment.first_position, segment.last_position});
  ranges.insert(ranges.end(), delayed_.begin(), delayed_.end());
  return ranges;
}

}  // namespace rq::storage
