#include "core/storage/journal_format.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/check.h"
#include "core/base/crc32c.h"
#include "core/storage/paths.h"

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

class Reader {
 public:
  Reader(ConstBuf file, const JournalHeader& header, bool any_lap) : file_(file), header_(header), any_lap_(any_lap) {}

  // Groups that were still being written when the Broker ended may be there in any order, and none of them was acknowledged. So
  // the search goes on behind the first bad block, but only to find out whether that block had been durable.
  JournalContent read() {
    const Sequence end = header_.start + header_.blocks;
    std::optional<Sequence> bad;
    for (Sequence at = header_.start; at < end;) {
      const std::optional<Group> group = group_at(at, end - at);
      if (!group) {
        bad = bad.value_or(at);
        ++at;
        continue;
      }
      if (bad && group->durable > *bad)
        fail(*std::exchange(bad, std::nullopt), "a group is damaged, and a later one says that it was durable");
      if (!bad && !take_entries()) fail(at, "a group has an entry that does not decode");
      at += group->blocks;
    }
    return std::move(content_);
  }

 private:
  struct Group {
    std::uint64_t blocks;
    Sequence durable;
  };

  ConstBuf block(Sequence at) const { return file_.subspan(header_.offset_of(at), kJournalBlockBytes); }

  void fail(Sequence at, const char* what) {
    if (!content_.fault) content_.fault = Fault{{}, header_.offset_of(at), what};
  }

  // Leaves the entries of a good group in entries_.
  std::optional<Group> group_at(Sequence at, std::uint64_t blocks_max) {
    const ConstBuf first = block(at);
    const std::byte* head = first.data();
    if (text_of(first.first(4)) != kGroupMagic || load64(head + 4) != header_.epoch) return std::nullopt;
    if (load64(head + 12) != at && !any_lap_) return std::nullopt;
    const std::uint32_t length = load32(head + 28);
    const Group group{JournalGroup::blocks_for(length), load64(head + 20)};
    if (group.blocks > blocks_max) return std::nullopt;
    entries_.assign(text_of(first.subspan(kGroupHeadBytes)));
    for (Sequence next = at + 1; next < at + group.blocks; ++next) {
      if (block(next)[0] != std::byte{0}) return std::nullopt;
      entries_.append(text_of(block(next).subspan(1)));
    }
    entries_.resize(length);
    if (crc32c(bytes_of(entries_), crc32c(first.first(kGroupCrcOffset))) != load32(head + kGroupCrcOffset)) return std::nullopt;
    return group;
  }

  bool take_entries() {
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

  void add(const std::string& path, std::uint64_t offset, ConstBuf bytes) {
    JournalRun& run = content_.runs[path];
    if (run.end() != offset) {
      if (content_.fault && !run.bytes.empty()) content_.interrupted.try_emplace(path, std::move(run));
      run = {offset, {}};
    }
    run.bytes.append(text_of(bytes));
  }

  const ConstBuf file_;
  const JournalHeader header_;
  const bool any_lap_;
  std::string entries_;
  JournalContent content_;
};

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

JournalContent read_journal(ConstBuf file, const JournalHeader& header, bool any_lap) {
  RQ_CHECK(file.size() == header.file_bytes());
  return Reader(file, header, any_lap).read();
}

}  // namespace rq::storage
