#include "core/queue/jobs/letter_file.h"

#include <utility>

#include "core/base/crc32c.h"
#include "core/base/hash.h"

namespace rq::queue {
namespace {

using Kind = LetterRecord::Kind;
using storage::MessageId;

// The filter then passes about one foreign id in 70,000, so a search of a thousand files hardly ever reads a wrong one.
constexpr std::uint64_t kBitsPerId = 24, kProbes = 12;

bool has(const LetterRecord& record, IdRole role, MessageId id) {
  if (role == IdRole::letter) return record.kind == Kind::letter && record.letter_id == id;
  return role == IdRole::copy ? record.copy_id == id : record.message_id == id || record.original_id == id;
}

}  // namespace

std::uint32_t letter_target_key(std::string_view dead_letter_topic) { return crc32c(bytes_of(dead_letter_topic)); }

void LetterPage::add(LetterRecord record) {
  const MessageId own = record.kind == Kind::copy ? record.copy_id : record.letter_id;
  if (record.kind != Kind::mark) by_id_.emplace(record.message_id, records_.size());
  if (record.original_id != 0 && record.original_id != record.message_id) by_id_.emplace(record.original_id, records_.size());
  if (own != 0) by_id_.emplace(own, records_.size());
  if (record.kind == Kind::letter) {
    std::vector<MessageId>& ids = letters_[record.target];
    ids.insert(std::ranges::upper_bound(ids, own), own);
  }
  records_.push_back(std::move(record));
}

void LetterPage::find(IdRole role, MessageId id, std::vector<LetterRecord>& out) const {
  for (auto at = by_id_.lower_bound(id); at != by_id_.end() && at->first == id; ++at)
    if (has(records_[at->second], role, id)) out.push_back(records_[at->second]);
}

std::uint64_t LetterPage::count_letters(std::uint32_t target, MessageId from) const {
  const auto ids = letters_.find(target);
  return ids == letters_.end() ? 0 : static_cast<std::uint64_t>(ids->second.end() - std::ranges::lower_bound(ids->second, from));
}

LetterFile::LetterFile(std::uint64_t file_number, std::span<const LetterRecord> records) : number(file_number) {
  std::map<std::uint32_t, Part> by_target;
  std::vector<MessageId> filtered;
  for (const LetterRecord& record : records) {
    if (record.kind == Kind::mark) continue;
    Part& part = by_target.try_emplace(record.target, Part{record.target}).first->second;
    filtered.push_back(record.message_id);
    part.in_source.add(record.message_id);
    if (record.kind == Kind::error) continue;
    if (record.original_id != record.message_id) filtered.push_back(record.original_id);
    part.in_source.add(record.original_id);
    part.in_target.add(record.letter_id);
    if (record.kind == Kind::copy) {
      part.in_source.add(record.copy_id);
      copies_.add(record.copy_id);
    } else {
      ++part.letter_count;
      part.letters.add(record.letter_id);
      letters_.add(record.letter_id);
    }
  }
  for (const auto& [target, part] : by_target) parts.push_back(part);
  filter_.resize(filtered.size() * kBitsPerId / 64 + 1);
  for (const MessageId id : filtered) {
    messages_.add(id);
    for (std::uint64_t probe = 0; probe < kProbes; ++probe) {
      const std::uint64_t bit = bit_of(id, probe);
      filter_[bit / 64] |= std::uint64_t{1} << bit % 64;
    }
  }
}

std::uint64_t LetterFile::bit_of(MessageId id, std::uint64_t probe) const {
  return (mix64(id * kProbes + probe) >> 32) * (filter_.size() * 64) >> 32;
}

bool LetterFile::passes_filter(MessageId id) const {
  for (std::uint64_t probe = 0; probe < kProbes; ++probe) {
    const std::uint64_t bit = bit_of(id, probe);
    if ((filter_[bit / 64] >> bit % 64 & 1) == 0) return false;
  }
  return true;
}

}  // namespace rq::queue
