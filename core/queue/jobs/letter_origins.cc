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
  const auto at = std::ranges::lower_bound(origins_, origin.letter_id, {}, &Origin::letter_id);
  if (at != origins_.end() && at->letter_id == origin.letter_id) return void(*at = origin);
  origins_.insert(at, origin);
  if (origins_.size() > kLettersMax) origins_.pop_front();
}

const LetterOrigins::Origin* LetterOrigins::of_letter(MessageId letter_id) const {
  const auto at = std::ranges::lower_bound(origins_, letter_id, {}, &Origin::letter_id);
  return at != origins_.end() && at->letter_id == letter_id ? &*at : nullptr;
}

MessageId LetterOrigins::letter_id(std::string_view target, MessageId either_id) const {
  const Origin* origin = traces_of(either_id)[key_of(target)].letter;
  return origin != nullptr ? origin->letter_id : either_id;
}

std::map<std::uint32_t, LetterOrigins::Trace> LetterOrigins::traces_of(MessageId first_id) const {
  std::map<std::uint32_t, Trace> traces;
  for (auto at = std::ranges::upper_bound(origins_, first_id, {}, &Origin::letter_id); at != origins_.end(); ++at) {
    Trace& trace = traces[at->target];
    ++trace.newer_letters;
    if (at->first_id == first_id) trace.letter = &*at;
  }
  return traces;
}

LetterOrigins::Newest LetterOrigins::newest_of(std::vector<MessageId> first_ids) const {
  Newest letters;
  if (first_ids.empty()) return letters;
  std::ranges::sort(first_ids);
  for (auto at = std::ranges::upper_bound(origins_, first_ids.front(), {}, &Origin::letter_id); at != origins_.end(); ++at)
    if (std::ranges::binary_search(first_ids, at->first_id)) letters[{at->first_id, at->target}] = *at;
  return letters;
}

std::map<std::uint32_t, std::vector<MessageId>> LetterOrigins::letters_after(MessageId id) const {
  std::map<std::uint32_t, std::vector<MessageId>> letters;
  for (auto at = std::ranges::upper_bound(origins_, id, {}, &Origin::letter_id); at != origins_.end(); ++at)
    letters[at->target].push_back(at->letter_id);
  return letters;
}

// --- the file

bool LetterOrigins::take_stored(ConstBuf content) {
  const std::vector<Origin> stored = storage::decode_origins(content);
  for (const Origin& origin : stored)
    if (check_stored(std::max(origin.letter_id, origin.redriven_id))) keep(origin);
  return stored.size() == content.size() / storage::kOriginBytes;
}

void LetterOrigins::put_kept(std::string& out) const {
  for (const Origin& origin : origins_) storage::put_origin(out, origin);
}

}  // namespace rq::queue
