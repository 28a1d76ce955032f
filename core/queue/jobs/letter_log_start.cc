// A start summarises the files, finds out which letters a crash has cut off, and takes over what an older release has recorded.
#include <algorithm>
#include <ranges>
#include <utility>

#include "core/queue/jobs/letter_log.h"

namespace rq::queue {
namespace {
using Kind = LetterRecord::Kind;
}  // namespace

void LetterLog::load(const std::vector<std::string>& awaiting_salvage) {
  awaiting_salvage_ = awaiting_salvage;
  phase_ = Phase::listing;
  shared_.host.disk.list(op_, shared_.paths.letter_log(), unloaded_);
}

void LetterLog::on_listed() {
  if (op_.error) unloaded_.clear();
  if (op_.error && op_.error.code != io::Errc::not_found)
    return shared_.set_fault(storage::fault_of(shared_.paths.relative(shared_.paths.letter_log()), op_.error));
  std::erase_if(unloaded_, [](const io::DirEntry& entry) { return !storage::parse_letter_file_name(entry.name); });
  phase_ = unloaded_.empty() ? Phase::checking : Phase::loading;
  if (unloaded_.empty()) return;
  next_file_ = storage::parse_letter_file_name(unloaded_.back().name).value() + 1;
  read(next_file_ - 1);
}

void LetterLog::take_stored(const storage::LetterRecords& stored) {
  const std::uint64_t number = std::exchange(reading_, 0);
  if (reader_.result() == io::FileRead::Result::failed) {
    warn(path_of(number), storage::describe(reader_.error()));
  } else {
    if (stored.damaged) warn(path_of(number), "it has damaged records");
    files_.emplace_back(number, stored.records);
  }
  for (const LetterRecord& record : stored.records | std::views::reverse) {
    const MessageId id = record.kind == Kind::mark ? record.message_id : std::max(record.letter_id, record.copy_id);
    const bool stale = id > shared_.meta->newest_id_found();  // It is from after the backup that was restored here.
    if (!stale) newest_id_ = std::max(newest_id_, id);
    if (record.kind == Kind::mark && !stale && marked_file_ == 0) marked_file_ = number;
    if (record.kind == Kind::letter && marked_file_ == 0) unsettled_[id] = {record.target, record.message_id};
  }
  unloaded_.pop_back();
  if (!unloaded_.empty()) return read(storage::parse_letter_file_name(unloaded_.back().name).value());
  unloaded_.shrink_to_fit();
  std::ranges::reverse(files_);
  std::map<std::uint32_t, std::vector<MessageId>> ids;
  for (const auto& [id, letter] : unsettled_) ids[letter.target].push_back(id);
  for (auto& [target, letters] : ids) checks_.emplace(target, std::move(letters));
  phase_ = Phase::checking;
}

// False while an index is being read.
bool LetterLog::check_unsettled() {
  if (checks_.empty()) return true;
  for (const auto& [name, topic] : topics_) {
    const auto check = checks_.find(letter_target_key(name));
    if (check != checks_.end() && topic->live() && !check->second.advance(shared_, *topic)) return false;
  }
  const auto awaits_salvage = [this](std::uint32_t target) {
    return std::ranges::count(awaiting_salvage_, target, &letter_target_key) > 0;
  };
  std::erase_if(unsettled_, [&](const auto& each) {
    return checks_.at(each.second.target).find(each.first) != nullptr || awaits_salvage(each.second.target);
  });
  for (const auto& [name, topic] : topics_)
    for (const auto& [channel, lane] : topic->lanes())
      if (!unsettled_.empty() && topic->live() && !settle_moved(*topic, *lane)) return false;
  for (auto& [id, letter] : unsettled_) letter.abandoned = true;
  checks_.clear();
  source_checks_.clear();
  mark();
  return true;
}

// A letter can be consumed and collected before its mark is durable. Its message was finished only after it had been stored.
bool LetterLog::settle_moved(Topic& topic, const ChannelLane& lane) {
  const std::uint32_t target =
      letter_target_key(dead_letter_target(topic.name(), lane.channel().name(), shared_.options.dead_letters.suffix));
  std::vector<MessageId> messages;
  for (const auto& [id, letter] : unsettled_)
    if (letter.target == target) messages.push_back(letter.message);
  if (messages.empty()) return true;
  IdLookup& lookup = source_checks_.try_emplace(lane.serial(), std::move(messages)).first->second;
  if (!lookup.advance(shared_, topic)) return false;
  std::erase_if(unsettled_, [&](const auto& each) {
    const MessageMeta* message = each.second.target == target ? lookup.find(each.second.message) : nullptr;
    return message != nullptr && lane.channel().is_finished(message->position);
  });
  return true;
}

// Ids rise, so whatever is newer than this log was recorded by an older release.
void LetterLog::import_recent() {
  const std::vector<storage::LetterOrigin> stored = origins_.take_loaded();
  std::map<MessageId, MessageId> copied_from;
  for (const storage::LetterOrigin& origin : stored)
    if (origin.redriven_id != 0) copied_from[origin.redriven_id] = origin.first_id;
  std::map<MessageId, LetterRecord> records;  // by their own ids
  for (const storage::LetterOrigin& origin : stored) {
    if (std::max(origin.letter_id, origin.redriven_id) <= newest_id_) continue;
    LetterRecord record{Kind::letter,      static_cast<std::uint8_t>(origin.cause),
                        origin.deliveries, origin.target,
                        origin.first_id,   origin.first_id,
                        origin.letter_id};
    while (copied_from.contains(record.original_id)) record.original_id = copied_from[record.original_id];
    if (origin.letter_id > newest_id_)
      records.emplace(origin.letter_id, record).first->second.error = errors_.of(origin.first_id, origin.target);
    record.kind = Kind::copy;
    record.copy_id = origin.redriven_id;
    if (origin.redriven_id != 0) records.emplace(origin.redriven_id, record);
  }
  if (records.empty()) return;
  std::uint64_t bytes = 0;
  for (const auto& [id, record] : records) bytes += record.stored_bytes();
  if (!shared_.reserve.room_for(bytes)) return warn(shared_.paths.letter_origins(), "the volume has no room for a copy of it");
  for (auto& [id, record] : records) append(std::move(record));
  mark();
}

}  // namespace rq::queue
