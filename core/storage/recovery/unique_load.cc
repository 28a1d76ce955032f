#include "core/storage/recovery/unique_load.h"

#include <algorithm>
#include <utility>

#include "core/base/free_buffer.h"
#include "core/base/hex.h"
#include "core/base/probe.h"
#include "core/storage/recovery/recovery.h"
#include "core/storage/recovery/unwritten_end.h"
#include "core/storage/write/script.h"

namespace rq::storage {

std::string unique_log_name() { return to_hex(kUniqueLogChannel) + ".wal"; }

void UniqueLoad::begin(const std::string& channels_dir, std::uint64_t file_bytes) {
  path_ = channels_dir + "/" + unique_log_name();
  file_bytes_ = file_bytes;
}

bool UniqueLoad::poll(io::DiskCall call) {
  constexpr std::uint64_t kPieceBytes = 1 << 20;
  switch (state_) {
    case State::start:
      if (file_bytes_ == 0) return true;
      state_ = State::open;
      call.disk.open(call.op, path_, io::OpenMode::read);
      return false;
    case State::open:
      if (call.op.error) fault_ = fault_of(path_, call.op.error);
      if (fault_) return true;
      file_ = call.op.file();
      break;
    case State::read:
      if (call.op.error || call.op.value == 0) {
        fault_ = fault_of(path_, call.op.error ? call.op.error : io::Error{io::Errc::eof, 0, "read"}, good_bytes_);
        break;
      }
      unread_.resize(unread_.size() - reading_ + call.op.value);
      decode_log();
      break;
    case State::close:
      return true;
  }
  if (fault_ || ended_) {
    free_buffer(unread_);
    state_ = State::close;
    call.disk.close(call.op, file_);
    return false;
  }
  const std::uint64_t offset = good_bytes_ + unread_.size();
  reading_ = std::min(kPieceBytes, file_bytes_ - offset);
  unread_.resize(unread_.size() + reading_);
  state_ = State::read;
  call.disk.read(call.op, file_, offset, std::as_writable_bytes(std::span(unread_).last(reading_)));
  return false;
}

// A frame is judged only with the sector behind it, or at the end of the file.
void UniqueLoad::decode_log() {
  const bool has_all = good_bytes_ + unread_.size() == file_bytes_;
  ConstBuf rest = bytes_of(unread_);
  while (!ended_ && (has_all || rest.size() >= kUniqueFrameBytesMax + SegmentEndSearch::kSectorBytes)) {
    std::uint32_t frame_bytes = 0;
    const WalRead read = read_unique_frame(rest, frame_, frame_bytes);
    ended_ = read != WalRead::command;
    if (!ended_) {
      apply_frame();
      for (const UniqueEntry& entry : frame_.entries)
        if (entry.kind == UniqueEntry::Kind::replaced) claims_.emplace(entry.id, entry.position);
      good_bytes_ += frame_bytes;
      rest = rest.subspan(frame_bytes);
    } else if (read != WalRead::end && read != WalRead::torn &&
               (file_bytes_ - good_bytes_ > kTailBytes || !has_unwritten_sector(rest, good_bytes_, frame_bytes))) {  // I4
      fault_ = Fault{path_, good_bytes_, "damaged record of unique IDs"};
    }
  }
  unread_.erase(0, unread_.size() - rest.size());
}

void UniqueLoad::apply_frame() {
  for (const UniqueEntry& entry : frame_.entries) table_.apply(entry);
  through_ = std::max(through_, frame_.through);
}

void UniqueLoad::on_message(const MessageMeta& message) {
  if (claims_.empty()) return;
  const auto claim = claims_.find(message.id);
  if (claim == claims_.end() || claim->second != message.position) return;  // I3
  replaced_.push_back({.id = message.id, .position = message.position, .kind = UniqueEntry::Kind::replaced});
  claims_.erase(claim);
}

void UniqueLoad::begin_active_segment() {
  for (std::string* text : {&payload_, &noop_, &unsaved_}) text->clear();
}

// A noop record that is not ours is ignored.
void UniqueLoad::on_record(MessageId first_id) {
  const std::string before = std::exchange(noop_, std::exchange(payload_, {}));
  if (before.empty()) return;
  ConstBuf rest = bytes_of(before);
  std::uint32_t frame_bytes = 0;
  while (read_unique_frame(rest, frame_, frame_bytes) == WalRead::command) rest = rest.subspan(frame_bytes);
  if (rest.empty() && frame_.through == first_id && frame_.through > through_) unsaved_ += before;  // I1
}

std::string UniqueLoad::take(TopicImage& image, const PositionSet& lost) {
  RQ_SOMETIMES(!unsaved_.empty(), "recovery: unique IDs come from the active segment");
  std::uint32_t frame_bytes = 0;
  for (ConstBuf rest = bytes_of(unsaved_); !rest.empty(); rest = rest.subspan(frame_bytes)) {
    RQ_CHECK(read_unique_frame(rest, frame_, frame_bytes) == WalRead::command);
    apply_frame();
    // Its job stands earlier in the same log, so that position belongs to no other.
    std::ranges::copy_if(frame_.entries, std::back_inserter(replaced_),
                         [](const UniqueEntry& entry) { return entry.kind == UniqueEntry::Kind::replaced; });
  }

  std::vector<UniqueEntry> freed;  // I2
  for (std::size_t index = table_.size(); index-- > 0;) {
    if (table_[index].position < next_position_of(image) && !lost.contains(table_[index].position)) continue;
    freed.emplace_back(table_[index]).kind = UniqueEntry::Kind::freed;
    table_.erase_at(index);
  }
  if (!freed.empty()) put_unique_frames(unsaved_, freed, 0);

  const auto for_all = image.cancellations.find("");
  std::erase_if(replaced_, [&](const UniqueEntry& old) {
    const auto gap = std::ranges::lower_bound(image.absent, old.position, {}, &Range::last);
    const bool is_stored = old.position < next_position_of(image) && (gap == image.absent.end() || gap->first > old.position);
    return !is_stored || (for_all != image.cancellations.end() && for_all->second.cancelled.contains(old.position));
  });
  image.unique = {std::move(table_), through_, std::move(replaced_), good_bytes()};
  if (!unsaved_.empty()) image.unique.log_bytes = good_bytes_ + unsaved_.size();
  return std::move(unsaved_);
}

}  // namespace rq::storage
