#include "core/queue/jobs/letter_origins.h"

#include <algorithm>
#include <set>
#include <utility>

namespace rq::queue {
namespace {

using Kind = LetterRecord::Kind;

// Goes through the files from `next` on. False: `look` has had to wait, and `next` is that file.
bool visit_files(const LetterLog& log, std::uint64_t& next, auto look) {
  const std::vector<LetterFile>& files = log.files();
  for (auto file = std::ranges::lower_bound(files, next, {}, &LetterFile::number); file != files.end(); ++file) {
    if (look(*file)) continue;
    next = file->number;
    return false;
  }
  if (!files.empty()) next = files.back().number + 1;
  return true;
}

}  // namespace

void LetterOrigins::forget_if_outdated() {
  if (std::exchange(generation_, log_->generation()) == log_->generation()) return;
  searches_.clear();
  counts_.clear();
}

std::optional<std::vector<LetterRecord>> LetterOrigins::records(IdRole role, MessageId id) {
  std::vector<LetterRecord> found;
  if (!log_->files().empty()) {
    forget_if_outdated();
    auto& search = searches_[{role, id}];
    const auto look = [&](const LetterFile& file) {
      if (!file.may_have(role, id)) return true;
      const LetterPage* page = log_->page(file.number);
      if (page != nullptr) page->find(role, id, search.found);
      return page != nullptr;
    };
    if (!visit_files(*log_, search.next_file, look)) return std::nullopt;
    found = search.found;
  }
  for (const LetterLog::OpenFile& file : log_->open_files()) file.page.find(role, id, found);
  return found;
}

std::optional<LetterRecord> LetterOrigins::of_letter(MessageId letter_id) {
  std::optional<std::vector<LetterRecord>> found = records(IdRole::letter, letter_id);
  if (!found) return std::nullopt;
  return found->empty() ? LetterRecord{} : std::move(found->back());
}

std::optional<LetterRecord> LetterOrigins::draft_for(MessageId id, std::uint32_t target) {
  const std::optional<std::vector<LetterRecord>> as_copy = records(IdRole::copy, id);
  const std::optional<std::vector<LetterRecord>> earlier = as_copy ? records(IdRole::message, id) : std::nullopt;
  if (!earlier) return std::nullopt;
  LetterRecord draft{.kind = Kind::letter,
                     .target = target,
                     .message_id = id,
                     .original_id = as_copy->empty() ? id : as_copy->back().original_id,
                     .error = std::string(log_->recent_errors().of(id, target))};
  // A final error is durable before it counts. Of a retry's errors the log has only some, and the recent one is newer.
  const std::string recent = draft.error;
  for (const LetterRecord& record : *earlier)
    if (record.kind == Kind::error && record.target == target)
      draft.error = record.deliveries == 0 || recent.empty() ? record.error : recent;
  return draft;
}

std::optional<LetterOrigins::Lineage> LetterOrigins::lineage_of(MessageId id) {
  std::map<MessageId, Origin> letters;
  std::set<MessageId> messages{id};  // A copy is newer than its message, so the loop comes to each one that it adds.
  for (const MessageId message : messages) {
    const std::optional<std::vector<LetterRecord>> found = records(IdRole::message, message);
    if (!found) return std::nullopt;
    for (const LetterRecord& record : *found) {
      if (record.kind == Kind::error || (record.kind == Kind::letter && log_->unsettled().contains(record.letter_id))) continue;
      const Origin origin{record.letter_id, record.message_id, 0, record.target, record.deliveries, record.cause};
      Origin& letter = letters.emplace(record.letter_id, origin).first->second;
      letter.redriven_id = std::max(letter.redriven_id, record.copy_id);
      if (record.copy_id > id) messages.insert(record.copy_id);
    }
  }
  Lineage lineage{.letters = {}, .copies = {std::next(messages.begin()), messages.end()}};
  for (const auto& [letter_id, letter] : letters) lineage.letters.push_back(letter);
  return lineage;
}

std::vector<LetterOrigins::Origin> LetterOrigins::Lineage::letters_in(std::uint32_t target) const {
  std::vector<Origin> found = letters;
  std::erase_if(found, [target](const Origin& letter) { return letter.target != target; });
  return found;
}

std::optional<std::vector<MessageId>> LetterOrigins::letter_ids(MessageId id, std::string_view target) {
  const std::optional<Lineage> lineage = lineage_of(id);
  if (!lineage) return std::nullopt;
  std::vector<MessageId> ids{id};
  for (const Origin& letter : lineage->letters_in(letter_target_key(target))) ids.push_back(letter.letter_id);
  return ids;
}

std::optional<std::uint64_t> LetterOrigins::count_from(MessageId letter_id, std::uint32_t target) {
  forget_if_outdated();
  auto& search = counts_[{target, letter_id}];
  const auto look = [&](const LetterFile& file) {
    const auto part = std::ranges::lower_bound(file.parts, target, {}, &LetterFile::Part::target);
    if (part == file.parts.end() || part->target != target || part->letters.last < letter_id) return true;
    if (part->letters.first >= letter_id) {
      search.found += part->letter_count;
      return true;
    }
    const LetterPage* page = log_->page(file.number);
    if (page != nullptr) search.found += page->count_letters(target, letter_id);
    return page != nullptr;
  };
  if (!visit_files(*log_, search.next_file, look)) return std::nullopt;
  std::uint64_t count = search.found;
  for (const LetterLog::OpenFile& file : log_->open_files()) count += file.page.count_letters(target, letter_id);
  for (auto at = log_->unsettled().lower_bound(letter_id); at != log_->unsettled().end(); ++at)
    if (at->second.target == target && count > 0) --count;
  return count;
}

std::optional<bool> LetterOrigins::knows_copy(MessageId id) {
  return records(IdRole::copy, id).transform([](const auto& found) { return !found.empty(); });
}

}  // namespace rq::queue
