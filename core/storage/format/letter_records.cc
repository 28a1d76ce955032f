#include "core/storage/format/letter_records.h"

#include <fmt/format.h>

#include <charconv>
#include <span>
#include <utility>

#include "core/base/crc32c.h"

namespace rq::storage {
namespace {

constexpr std::size_t kLetterHeadBytes = 10, kLetterCrcBytes = 4;
constexpr std::uint8_t kLetterCauseMax = 4;
constexpr MessageId LetterRecord::* kLetterIds[] = {&LetterRecord::message_id, &LetterRecord::original_id,
                                                    &LetterRecord::letter_id, &LetterRecord::copy_id};
static_assert(kLetterRecordBytesMax == kLetterHeadBytes + 8 * std::size(kLetterIds) + nsq::kLastErrorBytesMax + kLetterCrcBytes);

auto ids_of(LetterRecord::Kind kind) {
  return std::span(kLetterIds).first(kind == LetterRecord::Kind::copy ? 4 : kind == LetterRecord::Kind::letter ? 3 : 1);
}

// Returns the size of the record with which `rest` begins, or 0.
std::size_t read_letter_record(ConstBuf rest, LetterRecord& out) {
  if (rest.size() < kLetterHeadBytes) return 0;
  const auto kind = static_cast<LetterRecord::Kind>(rest[0]);
  const auto cause = static_cast<std::uint8_t>(rest[1]);
  const std::size_t size = load16(rest.data() + 8), text = kLetterHeadBytes + 8 * ids_of(kind).size(), end = text + size;
  if (kind < LetterRecord::Kind::error || kind > LetterRecord::Kind::mark || cause > kLetterCauseMax) return 0;
  if (size > nsq::kLastErrorBytesMax || end + kLetterCrcBytes > rest.size()) return 0;
  if (load32(rest.data() + end) != crc32c(rest.first(end))) return 0;
  out = {kind, cause, load16(rest.data() + 2), load32(rest.data() + 4)};
  for (std::size_t at = kLetterHeadBytes; const auto id : ids_of(kind)) out.*id = load64(rest.data() + std::exchange(at, at + 8));
  out.error = text_of(rest.subspan(text, size));
  return end + kLetterCrcBytes;
}

}  // namespace

std::size_t LetterRecord::stored_bytes() const {
  return kLetterHeadBytes + 8 * ids_of(kind).size() + error.size() + kLetterCrcBytes;
}

void put_letter_record(std::string& out, const LetterRecord& record) {
  const std::size_t start = out.size();
  out.push_back(static_cast<char>(record.kind));
  out.push_back(static_cast<char>(record.cause));
  put16(out, record.deliveries);
  put32(out, record.target);
  put16(out, static_cast<std::uint16_t>(record.error.size()));
  for (const auto id : ids_of(record.kind)) put64(out, record.*id);
  out += record.error;
  put32(out, crc32c(bytes_of(out).subspan(start)));
}

LetterRecords decode_letter_records(ConstBuf file) {
  LetterRecords out;
  for (bool skipped = false; !file.empty();) {
    LetterRecord record;
    const std::size_t bytes = read_letter_record(file, record);
    skipped = skipped || bytes == 0;
    file = file.subspan(bytes == 0 ? 1 : bytes);
    if (bytes == 0) continue;
    out.damaged = skipped;
    out.records.push_back(std::move(record));
  }
  return out;
}

std::string letter_file_name(std::uint64_t number) { return fmt::format("{:020}.rqdl", number); }

std::optional<std::uint64_t> parse_letter_file_name(std::string_view name) {
  std::uint64_t number = 0;
  std::from_chars(name.data(), name.data() + name.size(), number);
  return number > 0 && number < INT64_MAX && name == letter_file_name(number) ? std::optional(number) : std::nullopt;
}

}  // namespace rq::storage
