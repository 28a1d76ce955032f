#include "core/storage/format/unique_records.h"

#include <algorithm>
#include <utility>

#include "core/base/sha256.h"

namespace rq::storage {
namespace {

constexpr std::string_view kUniqueMagic = "RUQ7";

void put_unique_entry(std::string& out, const UniqueEntry& entry) {
  for (const std::uint64_t field : {entry.hash.high, entry.hash.low, entry.id, entry.position}) put64(out, field);
  put32(out, entry.seconds);
  put16(out, entry.duplicates);
  put16(out, std::to_underlying(entry.kind));
}

UniqueEntry load_unique_entry(const std::byte* at) {
  return {{load64(at), load64(at + 8)},      load64(at + 16), load64(at + 24), load32(at + 32), load16(at + 36),
          UniqueEntry::Kind{load16(at + 38)}};
}

bool is_valid_entry(const UniqueEntry& entry) {
  using enum UniqueEntry::Kind;
  return entry.kind >= taken && entry.kind <= replaced && entry.id != 0 && entry.position != 0 &&
         static_cast<bool>(entry.hash) == (entry.kind != replaced);
}

}  // namespace

UniqueHash UniqueHash::of(std::string_view text) {
  const Sha256 digest = sha256(text);
  return {load64(digest.data()), load64(digest.data() + 8)};
}

std::uint64_t unique_frames_bytes(std::size_t entries) {
  const std::size_t frames = std::max<std::size_t>(1, (entries + kUniqueFrameEntriesMax - 1) / kUniqueFrameEntriesMax);
  return frames * kUniqueFrameFixedBytes + entries * kUniqueEntryBytes;
}

void put_unique_frames(std::string& out, std::span<const UniqueEntry> entries, MessageId through) {
  std::string body;
  do {
    const std::size_t count = std::min(entries.size(), kUniqueFrameEntriesMax);
    body.clear();
    body.reserve(unique_frames_bytes(count));
    put64(body, count == entries.size() ? through : 0);
    for (const UniqueEntry& entry : entries.first(count)) put_unique_entry(body, entry);
    put_frame(out, kUniqueMagic, bytes_of(body));
    entries = entries.subspan(count);
  } while (!entries.empty());
}

// A flipped bit never turns one valid length into another, so a frame that reaches past the end is torn.
WalRead read_unique_frame(ConstBuf rest, UniqueFrame& out, std::uint32_t& frame_bytes) {
  frame_bytes = kFrameHeaderBytes;
  if (rest.empty()) return WalRead::end;
  if (rest.size() < kFrameHeaderBytes) return WalRead::torn;
  const FrameHeader header = read_frame_header(rest);
  if (header.magic != kUniqueMagic) return WalRead::bad_magic;
  if (header.body_bytes > kUniqueFrameBytesMax - kFrameHeaderBytes || header.body_bytes % kUniqueEntryBytes != sizeof(MessageId))
    return WalRead::bad_length;
  frame_bytes += header.body_bytes;
  if (frame_bytes > rest.size()) return WalRead::torn;
  const ConstBuf body = rest.subspan(kFrameHeaderBytes, header.body_bytes);
  if (crc32c(body) != header.body_crc) return WalRead::bad_crc;
  out.through = load64(body.data());
  out.entries.clear();
  for (std::size_t at = sizeof(MessageId); at < body.size(); at += kUniqueEntryBytes)
    out.entries.push_back(load_unique_entry(body.data() + at));
  return std::ranges::all_of(out.entries, is_valid_entry) ? WalRead::command : WalRead::bad_command;
}

}  // namespace rq::storage
