#include "core/storage/format/journal_format.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/check.h"
#include "core/base/crc32c.h"
#include "core/storage/format/paths.h"

namespace rq::storage {
namespace {

constexpr std::string_view kHeaderMagic = "RQJ7", kGroupMagic = "RQG7";
constexpr std::size_t kHeaderCrcOffset = 28, kGroupCrcOffset = 32, kGroupHeadBytes = 36;
constexpr std::uint8_t kAppendTag = 1, kRetirementTag = 2;
constexpr std::uint64_t kNumberMax = 1ull << 62;  // Sums of sequence numbers and of offsets cannot overflow.

std::optional<JournalHeader> decode_copy(ConstBuf block, std::uint64_t file_bytes) {
  const std::byte* at = block.data();
  if (text_of(block.first(4)) != kHeaderMagic || crc32c(block.first(kHeaderCrcOffset)) != load32(at + kHeaderCrcOffset))
    return std::nullopt;
  const JournalHeader header{load64(at + 4), load64(at + 12), load64(at + 20)};
  const bool fits = header.blocks == JournalHeader::of_new_file(file_bytes).blocks && header.file_bytes() == file_bytes;
  return fits && header.start > 0 && header.start < kNumberMax ? std::optional(header) : std::nullopt;
}

}  // namespace

std::string encode_journal_header(const JournalHeader& header) {
  std::string block(kHeaderMagic);
  put64(block, header.epoch);
  put64(block, header.blocks);
  put64(block, header.start);
  put32(block, crc32c(bytes_of(block)));
  block.resize(kJournalBlockBytes);
  return block;
}

std::optional<JournalHeader> decode_journal_header(ConstBuf head, std::uint64_t file_bytes) {
  if (file_bytes < kJournalBytesMin || file_bytes > kJournalBytesMax || head.size() < kJournalHeaderCopies * kJournalBlockBytes)
    return std::nullopt;
  const std::optional<JournalHeader> first = decode_copy(head, file_bytes);
  const std::optional<JournalHeader> second = decode_copy(head.subspan(kJournalBlockBytes), file_bytes);
  if (!first || !second) return first ? first : second;
  return std::pair(first->epoch, first->start) < std::pair(second->epoch, second->start) ? second : first;
}

std::uint64_t JournalGroup::blocks_for(std::uint64_t entry_bytes) {
  return (kGroupHeadBytes - 2 + entry_bytes) / (kJournalBlockBytes - 1) + 1;
}

void JournalGroup::begin() {
  blocks_.assign(kGroupHeadBytes, '\0');
  length_ = crc_ = 0;
}

void JournalGroup::add_bytes(ConstBuf bytes) {
  length_ += static_cast<std::uint32_t>(bytes.size());
  crc_ = crc32c(bytes, crc_);
  while (!bytes.empty()) {
    if (blocks_.size() % kJournalBlockBytes == 0) blocks_.push_back('\0');
    const std::size_t part = std::min(bytes.size(), kJournalBlockBytes - blocks_.size() % kJournalBlockBytes);
    put_bytes(blocks_, bytes.first(part));
    bytes = bytes.subspan(part);
  }
}

void JournalGroup::add_path(std::uint8_t tag, std::string_view path) {
  std::array<std::byte, 3> head{std::byte{tag}};
  store16(head.data() + 1, static_cast<std::uint16_t>(path.size()));
  add_bytes(head);
  add_bytes(bytes_of(path));
}

void JournalGroup::add_append(std::string_view path, std::uint64_t offset, std::uint32_t bytes) {
  add_path(kAppendTag, path);
  std::array<std::byte, 12> place{};
  store64(place.data(), offset);
  store32(place.data() + 8, bytes);
  add_bytes(place);
}

void JournalGroup::add_retirement(std::string_view path) { add_path(kRetirementTag, path); }

ConstBuf JournalGroup::finish(std::uint64_t epoch, Sequence sequence, Sequence durable) {
  blocks_.resize(blocks_for(length_) * kJournalBlockBytes);
  std::byte* const head = reinterpret_cast<std::byte*>(blocks_.data());
  std::memcpy(head, kGroupMagic.data(), kGroupMagic.size());
  store64(head + 4, epoch);
  store64(head + 12, sequence);
  store64(head + 20, durable);
  store32(head + 28, length_);
  store32(head + kGroupCrcOffset, crc32c_combine(crc32c({head, kGroupCrcOffset}), crc_, length_));
  return bytes_of(blocks_);
}

void JournalRun::extend(const JournalRun& other) {
  RQ_CHECK(other.offset <= end());
  for (Extent extent : other.extents) {
    if (other.offset + extent.end <= end()) continue;
    extent.end = static_cast<std::uint32_t>(other.offset + extent.end - offset);
    extents.push_back(extent);
  }
}

std::uint64_t JournalReader::wanted_bytes() const {
  return std::min((header_.start + header_.blocks - next_) * kJournalBlockBytes, header_.file_bytes() - wanted_offset());
}

void JournalReader::take(ConstBuf blocks) {
  RQ_CHECK(blocks.size() % kJournalBlockBytes == 0 && blocks.size() <= wanted_bytes());
  for (; !blocks.empty(); blocks = blocks.subspan(kJournalBlockBytes)) take_block(blocks.first(kJournalBlockBytes));
}

void JournalReader::take_block(ConstBuf block) {
  if (next_ < group_.end && block[0] == std::byte{0}) {
    entries_.append(text_of(block.subspan(1)));
  } else {
    if (next_ < group_.end) bad_ = bad_.value_or(group_.first);
    begin_group(block);
  }
  if (++next_ == group_.end) end_group();
}

void JournalReader::begin_group(ConstBuf block) {
  const std::byte* head = block.data();
  const std::uint32_t length = load32(head + 28);
  const std::uint64_t blocks = JournalGroup::blocks_for(length);
  const bool expected = text_of(block.first(4)) == kGroupMagic && load64(head + 4) == header_.epoch && load64(head + 12) == next_;
  if (!expected || blocks > std::min(kJournalGroupBlocksMax, header_.start + header_.blocks - next_)) {
    bad_ = bad_.value_or(next_);
    group_ = {};
    return;
  }
  group_ = {
      next_, next_ + blocks, load64(head + 20), length, crc32c(block.first(kGroupCrcOffset)), load32(head + kGroupCrcOffset)};
  entries_.assign(text_of(block.subspan(kGroupHeadBytes)));
}

void JournalReader::end_group() {
  entries_.resize(group_.length);
  if (crc32c(bytes_of(entries_), group_.head_crc) != group_.crc) {
    bad_ = bad_.value_or(group_.first);
    return;
  }
  if (bad_ && group_.durable > *bad_)
    fail(*std::exchange(bad_, std::nullopt), "a group is damaged, and a later one says that it was durable");
  if (!bad_ && !take_entries()) fail(group_.first, "a group has an entry that does not decode");
}

bool JournalReader::take_entries() {
  for (ConstBuf rest = bytes_of(entries_); !rest.empty();) {
    if (rest.size() < 3 || rest.size() - 3 < load16(rest.data() + 1)) return false;
    const auto tag = static_cast<std::uint8_t>(rest[0]);
    const std::string path(text_of(rest.subspan(3, load16(rest.data() + 1))));
    rest = rest.subspan(3 + path.size());
    if (!is_log_path(path)) return false;
    if (tag == kRetirementTag) {
      content_.runs.erase(path);
      content_.interrupted.erase(path);
      continue;
    }
    if (tag != kAppendTag || rest.size() < 12 || rest.size() - 12 < load32(rest.data() + 8)) return false;
    const std::uint64_t offset = load64(rest.data());
    const ConstBuf bytes = rest.subspan(12, load32(rest.data() + 8));
    rest = rest.subspan(12 + bytes.size());
    if (bytes.empty() || offset >= kNumberMax) return false;
    add(path, offset, bytes);
  }
  return true;
}

// `bytes` lie in entries_.
void JournalReader::add(const std::string& path, std::uint64_t offset, ConstBuf bytes) {
  constexpr std::uint64_t kRoom = kJournalBlockBytes - 1;  // behind the first byte of a block
  JournalRun& run = content_.runs[path];
  if (run.end() != offset) {
    if (content_.fault && run.bytes() > 0) content_.interrupted.try_emplace(path, std::move(run));
    run = {offset, {}};
  }
  while (!bytes.empty()) {
    const std::uint64_t place = kGroupHeadBytes - 1 + static_cast<std::uint64_t>(bytes.data() - bytes_of(entries_).data());
    const ConstBuf part = bytes.first(std::min<std::uint64_t>(bytes.size(), kRoom - place % kRoom));
    run.extents.push_back({.end = static_cast<std::uint32_t>(run.bytes() + part.size()),
                           .bytes = static_cast<std::uint32_t>(part.size()),
                           .at = static_cast<std::uint32_t>(header_.offset_of(group_.first + place / kRoom) + 1 + place % kRoom),
                           .crc = crc32c(part)});
    bytes = bytes.subspan(part.size());
  }
}

void JournalReader::fail(Sequence at, const char* what) {
  if (!content_.fault) content_.fault = Fault{{}, header_.offset_of(at), what};
}

JournalContent read_journal(ConstBuf file, const JournalHeader& header) {
  RQ_CHECK(file.size() == header.file_bytes());
  JournalReader reader(header);
  while (reader.wanted_bytes() > 0) reader.take(file.subspan(reader.wanted_offset(), reader.wanted_bytes()));
  return std::move(reader.content());
}

std::string bytes_of_run(ConstBuf file, const JournalRun& run) {
  std::string out;
  for (const JournalRun::Extent& extent : run.extents)
    put_bytes(out, file.subspan(extent.at, extent.bytes).last(extent.end - out.size()));
  return out;
}

}  // namespace rq::storage
