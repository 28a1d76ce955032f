#include "core/queue/jobs/letter_origins.h"

#include <algorithm>
#include <utility>

#include "core/base/crc32c.h"

namespace rq::queue {

static_assert(static_cast<std::uint16_t>(DeadLetterCause::rejected) == storage::kRejectedCause);

LetterOrigins::LetterOrigins(Shared& shared)
    : RecordFile(shared, shared.paths.letter_origins(), kLettersMax * storage::kOriginBytes, 0) {}

std::uint32_t LetterOrigins::key_of(std::string_view target) { return crc32c(bytes_of(target)); }

void LetterOrigins::moved(MessageId first_id, std::string_view target, MessageId letter_id, LetterCause why) {
  record({letter_id, first_id, 0, key_of(target), why.deliveries, static_cast<std::uint16_t>(why.cause)});
}

void LetterOrigins::redriven(MessageId letter_id, MessageId new_id) {
  const Origin* known = of_letter(letter_id);
  if (known == nullptr) return;
  Origin origin = *known;
  origin.redriven_id = new_id;
  record(origin);
}

void LetterOrigins::record(const Origin& origin) {
  keep(origin);
  std::string bytes;
  storage::put_origin(bytes, origin);
  append(bytes);
}

void LetterOrigins::keep(const Origin& origin) {
  auto at = std::ranges::lower_bound(origins_, origin.letter_id, {}, &Origin::letter_id);
  if (at == origins_.end() || at->letter_id != origin.letter_id) {
    at = origins_.insert(at, origin);
    links_.emplace(origin.first_id, origin.letter_id);
    std::deque<MessageId>& ids = ids_by_target_[origin.target];
    ids.insert(std::ranges::lower_bound(ids, origin.letter_id), origin.letter_id);
  }
  if (origin.redriven_id != 0) add_copy(*at, origin.redriven_id);  // Nothing else of a letter changes.
  if (origins_.size() > kLettersMax) forget_oldest();
  if (earlier_copies_.size() > kEarlierCopiesMax) {
    forgotten_copy_ = std::max(forgotten_copy_, earlier_copies_.begin()->second);
    forget_first_earlier_copy();
  }
  RQ_CHECK(links_.size() >= origins_.size() && links_.size() <= 2 * origins_.size() + earlier_copies_.size());
}

void LetterOrigins::add_copy(Origin& letter, MessageId copy) {
  links_.emplace(copy, letter.letter_id);
  if (letter.redriven_id != 0 && letter.redriven_id != copy)
    earlier_copies_.emplace(letter.letter_id, std::min(letter.redriven_id, copy));
  letter.redriven_id = std::max(letter.redriven_id, copy);
}

void LetterOrigins::forget_first_earlier_copy() {
  const auto [letter_id, copy] = earlier_copies_.extract(earlier_copies_.begin()).value();
  links_.erase({copy, letter_id});
}

void LetterOrigins::forget_oldest() {
  const Origin& oldest = origins_.front();
  while (!earlier_copies_.empty() && earlier_copies_.begin()->first == oldest.letter_id) forget_first_earlier_copy();
  links_.erase({oldest.first_id, oldest.letter_id});
  links_.erase({oldest.redriven_id, oldest.letter_id});
  const auto ids = ids_by_target_.find(oldest.target);
  ids->second.pop_front();
  if (ids->second.empty()) ids_by_target_.erase(ids);
  origins_.pop_front();
}

const LetterOrigins::Origin* LetterOrigins::of_letter(MessageId letter_id) const {
  const auto at = std::ranges::lower_bound(origins_, letter_id, {}, &Origin::letter_id);
  return at != origins_.end() && at->letter_id == letter_id ? &*at : nullptr;
}

std::vector<MessageId> LetterOrigins::copies_of(const Origin& letter) const {
  std::vector<MessageId> copies;
  for (auto at = earlier_copies_.lower_bound({letter.letter_id, 0}); at != earlier_copies_.end() && at->first == letter.letter_id;
       ++at)
    copies.push_back(at->second);
  if (letter.redriven_id != 0) copies.push_back(letter.redriven_id);
  return copies;
}

LetterOrigins::Lineage LetterOrigins::lineage_of(MessageId id) const {
  Lineage lineage;
  const auto add_letters_of = [&](MessageId message) {
    for (auto link = links_.upper_bound({message, message}); link != links_.end() && link->first == message; ++link) {
      lineage.letters.push_back(*of_letter(link->second));
      for (const MessageId copy : copies_of(lineage.letters.back())) lineage.copies.push_back(copy);
    }
  };
  add_letters_of(id);
  for (std::size_t done = 0; done < lineage.copies.size();) add_letters_of(lineage.copies[done++]);  // The list grows meanwhile.
  std::ranges::sort(lineage.letters, {}, &Origin::letter_id);
  std::ranges::sort(lineage.copies);
  return lineage;
}

std::vector<LetterOrigins::Origin> LetterOrigins::Lineage::letters_in(std::uint32_t target) const {
  std::vector<Origin> found = letters;
  std::erase_if(found, [target](const Origin& letter) { return letter.target != target; });
  return found;
}

std::vector<MessageId> LetterOrigins::letter_ids(MessageId id, std::string_view target) const {
  std::vector<MessageId> ids{id};
  for (const Origin& letter : lineage_of(id).letters_in(key_of(target))) ids.push_back(letter.letter_id);
  return ids;
}

MessageId LetterOrigins::original_id(const Origin& letter) const {
  for (MessageId id = letter.first_id;;) {
    const auto link = links_.lower_bound({id, 0});
    if (link == links_.end() || link->first != id || link->second > id) return id;
    id = of_letter(link->second)->first_id;
  }
}

std::uint64_t LetterOrigins::count_from(MessageId letter_id, std::uint32_t target) const {
  const auto ids = ids_by_target_.find(target);
  if (ids == ids_by_target_.end()) return 0;
  return static_cast<std::uint64_t>(ids->second.end() - std::ranges::lower_bound(ids->second, letter_id));
}

bool LetterOrigins::knows_copy(MessageId id) const {
  const auto link = links_.lower_bound({id, 0});
  return link != links_.end() && link->first == id && link->second < id;
}

// The file does not say what was forgotten, so after a start only a full list shows that.
bool LetterOrigins::may_have_forgotten_after(MessageId id) const {
  return (origins_.size() == kLettersMax && id < origins_.front().letter_id) || id < forgotten_copy_ ||
         earlier_copies_.size() == kEarlierCopiesMax;
}

// --- the file

bool LetterOrigins::take_stored(ConstBuf content) {
  const std::vector<Origin> stored = storage::decode_origins(content);
  for (const Origin& origin : stored) {
    const bool in_order =
        origin.first_id < origin.letter_id && (origin.redriven_id == 0 || origin.letter_id < origin.redriven_id);
    if (check_stored(std::max(origin.letter_id, origin.redriven_id)) && in_order) keep(origin);
  }
  return stored.size() == content.size() / storage::kOriginBytes;
}

// A letter's newest copy comes last, because older releases keep only its last record.
void LetterOrigins::put_kept(std::string& out) const {
  auto earlier = earlier_copies_.begin();
  for (const Origin& origin : origins_) {
    for (Origin copied = origin; earlier != earlier_copies_.end() && earlier->first == origin.letter_id; ++earlier) {
      copied.redriven_id = earlier->second;
      storage::put_origin(out, copied);
    }
    storage::put_origin(out, origin);
  }
}

}  // namespace rq::queue
