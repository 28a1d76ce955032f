// Removes the records that nothing needs any more. A sweep reads a file only if one of the segments that held its ids has gone.
#include <algorithm>
#include <utility>

#include "core/queue/jobs/letter_log.h"

namespace rq::queue {
namespace {

std::uint64_t segments_with(const std::vector<const Topic*>& topics, IdSpan ids) {
  const auto overlaps = [ids](const storage::SegmentInfo& segment) {
    return segment.message_count > 0 && segment.first_id <= ids.last && ids.first <= segment.last_id;
  };
  std::uint64_t count = 0;
  for (const Topic* topic : topics) {
    count += static_cast<std::uint64_t>(std::ranges::count_if(topic->disk()->sealed(), overlaps));
    if (overlaps(topic->disk()->active())) ++count;
  }
  return count;
}

bool may_store(const std::vector<const Topic*>& topics, MessageId id) {
  return id != 0 && std::ranges::any_of(topics, [id](const Topic* topic) { return topic->disk()->range_of(id).has_value(); });
}

}  // namespace

// A frozen directory may be being copied.
bool LetterLog::may_collect() const { return loaded() && shared_.serving() && !shared_.frozen && reading_ == 0 && !replacement_; }

std::map<std::uint32_t, LetterLog::Holders> LetterLog::holders() const {
  const std::string& suffix = shared_.options.dead_letters.suffix;
  std::map<std::uint32_t, Holders> by_target;
  for (const auto& [name, topic] : topics_) {
    if (topic->disk() == nullptr) continue;
    by_target[letter_target_key(name)].targets.push_back(topic.get());
    for (const auto& [channel, lane] : topic->lanes())
      by_target[letter_target_key(dead_letter_target(name, channel, suffix))].sources.push_back(topic.get());
  }
  for (const std::string& name : awaiting_salvage_) by_target[letter_target_key(name)].awaits_salvage = true;
  return by_target;
}

bool LetterLog::is_abandoned(const LetterRecord& record) const {
  const auto letter = record.kind == LetterRecord::Kind::letter ? unsettled_.find(record.letter_id) : unsettled_.end();
  return letter != unsettled_.end() && letter->second.abandoned;
}

bool LetterLog::may_have_abandoned(const LetterFile& file) const {
  return std::ranges::any_of(
      unsettled_, [&](const auto& each) { return each.second.abandoned && file.may_have(IdRole::letter, each.first); });
}

void LetterLog::collect(Now now) {
  if (!may_collect() || now.mono < collect_at_) return;
  if (!sweep_) sweep_ = 0;
  std::optional<std::map<std::uint32_t, Holders>> by_target;
  for (auto file = std::ranges::lower_bound(files_, *sweep_, {}, &LetterFile::number); file != files_.end(); ++file) {
    const bool spoilt = may_have_abandoned(*file);
    if (!spoilt && (std::cmp_less_equal(files_.end() - file, kUncollectedFiles) || file->number == marked_file_)) continue;
    if (!by_target) by_target = holders();
    std::uint64_t segments = 0;
    for (const LetterFile::Part& part : file->parts) {
      const Holders& held = (*by_target)[part.target];
      segments += segments_with(held.targets, part.in_target) + segments_with(held.sources, part.in_source);
    }
    if (!spoilt && segments == file->reviewed_with) continue;
    sweep_ = file->number;
    const LetterPage* records = page(file->number);
    if (records == nullptr) return;
    ++*sweep_;
    if (review(*records, *by_target)) file->reviewed_with = segments;
    collect_at_ = now.mono + kBetweenFilesNs;
    return;
  }
  sweep_.reset();
  collect_at_ = now.mono + kCollectEveryNs;
}

// False if the volume has no room for what it would keep.
bool LetterLog::review(const LetterPage& page, std::map<std::uint32_t, Holders>& by_target) {
  const bool recent = page.number() == marked_file_ || files_.size() <= kUncollectedFiles ||
                      page.number() >= files_[files_.size() - kUncollectedFiles].number;
  const auto is_needed = [&](const LetterRecord& record) {
    const Holders& held = by_target[record.target];
    return held.awaits_salvage || unsettled_.contains(record.letter_id) || may_store(held.targets, record.letter_id) ||
           may_store(held.sources, record.message_id) || may_store(held.sources, record.original_id) ||
           may_store(held.sources, record.copy_id);
  };
  LetterPage kept(page.number());
  std::string content;
  std::uint64_t bytes = 0;
  removed_.clear();
  for (const LetterRecord& record : page.records()) {
    bytes += record.stored_bytes();
    if (is_abandoned(record)) {
      removed_.push_back(record.letter_id);
    } else if (recent || (record.kind != LetterRecord::Kind::mark && is_needed(record))) {
      storage::put_letter_record(content, record);
      kept.add(record);
    }
  }
  if (removed_.empty() && content.size() > bytes / 2) return true;
  if (!content.empty() && !shared_.reserve.room_for(content.size())) return false;
  replacer_ = std::make_unique<storage::Script>(shared_.host, this, &LetterLog::on_replaced, &shared_.retries);
  if (content.empty()) {
    replacer_->unlink(path_of(page.number()));
    replacer_->sync_dir(shared_.paths.letter_log());
  } else {
    // All files share one temporary, so crashes leave at most one behind.
    const std::string draft = storage::temporary_of(shared_.paths.letter_log() + "/draft");
    replacer_->write_new(draft, std::move(content));
    replacer_->rename(draft, path_of(page.number()));
    replacer_->sync_dir(shared_.paths.letter_log());
  }
  replacement_ = std::move(kept);
  replacer_->start();
  return true;
}

void LetterLog::on_replaced(void* self, storage::Script& script) {
  LetterLog& log = *static_cast<LetterLog*>(self);
  if (script.failed()) return log.shared_.set_fault(script.fault());
  const LetterPage kept = std::exchange(log.replacement_, std::nullopt).value();
  const auto file = std::ranges::lower_bound(log.files_, kept.number(), {}, &LetterFile::number);
  if (kept.records().empty()) {
    log.files_.erase(file);
  } else {
    *file = LetterFile(kept.number(), kept.records());
  }
  std::erase_if(log.pages_, [&](const LetterPage& page) { return page.number() == kept.number(); });
  if (log.removed_.empty()) return;
  for (const MessageId id : log.removed_) log.unsettled_.erase(id);
  ++log.generation_;
  log.mark();
}

}  // namespace rq::queue
