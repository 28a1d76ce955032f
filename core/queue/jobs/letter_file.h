// One file of the LetterLog in memory: its records while it is cached, and otherwise a summary that says when to read it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <span>
#include <string_view>
#include <vector>

#include "core/storage/format/letter_records.h"

namespace rq::queue {

using storage::LetterRecord;

std::uint32_t letter_target_key(std::string_view dead_letter_topic);  // what a record has as its `target`

// What a search is for.
enum class IdRole : std::uint8_t {
  message,  // the errors, letters and copies that have this message or original id
  letter,   // the letter with this id
  copy,     // the copy with this id
};

struct IdSpan {
  storage::MessageId first = UINT64_MAX, last = 0;

  void add(storage::MessageId id) { *this = {std::min(first, id), std::max(last, id)}; }
  bool contains(storage::MessageId id) const { return first <= id && id <= last; }
};

class LetterPage {
 public:
  explicit LetterPage(std::uint64_t number) : number_(number) {}

  void add(LetterRecord record);
  std::uint64_t number() const { return number_; }
  const std::vector<LetterRecord>& records() const { return records_; }
  void find(IdRole role, storage::MessageId id, std::vector<LetterRecord>& out) const;  // It appends them, oldest first.
  std::uint64_t count_letters(std::uint32_t target, storage::MessageId from) const;

 private:
  std::uint64_t number_;
  std::vector<LetterRecord> records_;
  std::multimap<storage::MessageId, std::size_t> by_id_;
  std::map<std::uint32_t, std::vector<storage::MessageId>> letters_;  // by target; ascending
};

// Letters and copies get their ids as they are recorded, so a span finds their file. Messages die in any order, so their ids
// need a Bloom filter too.
class LetterFile {
 public:
  struct Part {
    std::uint32_t target = 0;
    std::uint64_t letter_count = 0;
    IdSpan letters{};    // of its letter records
    IdSpan in_target{};  // all ids in the dead-letter Topic
    IdSpan in_source{};  // all ids in the Topic that the letters came from
  };

  LetterFile(std::uint64_t file_number, std::span<const LetterRecord> records);

  bool may_have(IdRole role, storage::MessageId id) const {
    return role == IdRole::letter ? letters_.contains(id)
           : role == IdRole::copy ? copies_.contains(id)
                                  : messages_.contains(id) && passes_filter(id);
  }

  std::uint64_t number;
  std::vector<Part> parts;
  std::uint64_t reviewed_with = UINT64_MAX;  // So many segments held its ids when it was last read for collection.

 private:
  bool passes_filter(storage::MessageId id) const;
  std::uint64_t bit_of(storage::MessageId id, std::uint64_t probe) const;

  IdSpan messages_, letters_, copies_;
  std::vector<std::uint64_t> filter_;
};

}  // namespace rq::queue
