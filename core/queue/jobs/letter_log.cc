#include "core/queue/jobs/letter_log.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "core/base/json_writer.h"

namespace rq::queue {
namespace {
using Kind = LetterRecord::Kind;
constexpr std::uint64_t kFreeForErrors = 4 << 20;  // The last blocks of a volume are for consuming it.
}  // namespace

static_assert(static_cast<std::uint16_t>(DeadLetterCause::rejected) == storage::kRejectedCause);

LetterLog::LetterLog(Shared& shared, const TopicTable& topics, RecentOrigins& origins, RecentErrors& errors)
    : shared_(shared), topics_(topics), origins_(origins), errors_(errors) {
  io::bind<&LetterLog::on_read>(op_, this);
}

std::string LetterLog::path_of(std::uint64_t number) const {
  return shared_.paths.letter_log() + "/" + storage::letter_file_name(number);
}

void LetterLog::advance(Now now) {
  just_opened_ = false;
  if (shared_.fault) return;
  if (read_again_at_ && now.mono >= *read_again_at_) {
    read_again_at_.reset();
    read(reading_);
  }
  if (phase_ == Phase::checking && origins_.loaded() && errors_.loaded() && check_unsettled()) {
    import_recent();
    phase_ = Phase::open;
    just_opened_ = true;
  }
  if (!loaded()) return;
  if (saving_ == saved_) has_unwritten() ? write() : close_full_files();
  collect(now);
}

Instant LetterLog::next_deadline(Now now) const {
  if (read_again_at_) return std::max(*read_again_at_, now.mono);
  if (just_opened_ || (loaded() && saving_ == saved_ && has_unwritten())) return now.mono;
  const bool has_work = sweep_ || files_.size() > kUncollectedFiles || !unsettled_.empty();
  return may_collect() && has_work ? std::max(collect_at_, now.mono) : Instant::never();
}

bool LetterLog::idle() const {
  return shared_.fault || phase_ == Phase::closed || (loaded() && saved_ == appended_ && reading_ == 0 && !replacement_);
}

// --- writing

LetterRecord LetterLog::note_error(ChannelLane& lane, MessageId id, std::string_view said) {
  const std::string target = dead_letter_target(lane.topic().name(), lane.channel().name(), shared_.options.dead_letters.suffix);
  LetterRecord record{.target = letter_target_key(target), .message_id = id, .error = nsq::last_error_text(said)};
  errors_.keep({id, record.target, record.error});
  return record;
}

void LetterLog::keep(ChannelLane& lane, MessageId id, std::string_view said) {
  LetterRecord record = note_error(lane, id, said);
  if (shared_.reserve.free() < kFreeForErrors) return;
  lane.awaited_error = append(std::move(record));
  waiting_lanes_.insert(lane.serial());
}

// A job may fail for weeks, so the log gets few of its errors. They matter once a storm of others has pushed out its recent one.
void LetterLog::keep_of_retry(ChannelLane& lane, MessageId id, std::uint16_t attempts, std::string_view said) {
  LetterRecord record = note_error(lane, id, said);
  record.deliveries = attempts;
  if (std::has_single_bit(attempts) && shared_.reserve.free() >= kFreeForErrors) append(std::move(record));
}

std::uint64_t LetterLog::add_letter(LetterRecord letter) {
  RQ_CHECK(letter.kind == Kind::letter && letter.original_id <= letter.message_id);
  unsettled_[letter.letter_id] = {letter.target, letter.message_id};
  return append(std::move(letter));
}

void LetterLog::settle(const LetterRecord& letter, bool stored) {
  if (stored) {
    origins_.keep({letter.letter_id, letter.message_id, 0, letter.target, letter.deliveries, letter.cause});
    unsettled_.erase(letter.letter_id);
    return mark();
  }
  unsettled_.at(letter.letter_id).abandoned = true;
  if (!open_.empty()) open_.back().full = true;  // Only a closed file can be replaced.
  collect_at_ = {};
}

std::uint64_t LetterLog::add_copy(LetterRecord letter, MessageId copy) {
  origins_.keep({letter.letter_id, letter.message_id, copy, letter.target, letter.deliveries, letter.cause});
  letter.kind = Kind::copy;
  letter.copy_id = copy;
  letter.error.clear();
  return append(std::move(letter));
}

void LetterLog::mark() {
  if (!unsettled_.empty()) return;
  append({.kind = Kind::mark, .message_id = newest_id_});
  marked_file_ = open_.back().page.number();
}

std::uint64_t LetterLog::append(LetterRecord record) {
  if (open_.empty() || open_.back().full) open_.push_back({LetterPage(next_file_++)});
  OpenFile& file = open_.back();
  newest_id_ = std::max({newest_id_, record.letter_id, record.copy_id});
  storage::put_letter_record(file.unwritten, record);
  file.full = file.written + file.unwritten.size() >= kFileBytes ||
              (record.kind == Kind::mark && io::buggify(shared_.host, "dead letters: a small file of records"));
  file.page.add(std::move(record));
  return ++appended_;
}

bool LetterLog::has_unwritten() const { return appended_ > saving_; }

void LetterLog::write() {
  close_full_files();
  writer_ = std::make_unique<storage::Script>(shared_.host, this, &LetterLog::on_written, &shared_.retries);
  if (!std::exchange(has_directory_, true)) {
    writer_->make_dir(shared_.paths.letter_log());
    writer_->sync_dir(shared_.paths.root());
  }
  for (OpenFile& file : open_) {
    if (file.unwritten.empty()) continue;
    const std::uint64_t at = std::exchange(file.written, file.written + file.unwritten.size());
    if (at > 0) {
      writer_->write_at(path_of(file.page.number()), at, std::exchange(file.unwritten, {}));
    } else {
      writer_->write_new(path_of(file.page.number()), std::exchange(file.unwritten, {}));
      writer_->sync_dir(shared_.paths.letter_log());
    }
  }
  saving_ = appended_;
  writer_->start();
}

void LetterLog::on_written(void* self, storage::Script& script) {
  LetterLog& log = *static_cast<LetterLog*>(self);
  if (script.failed()) return log.shared_.set_fault(script.fault());
  log.saved_ = log.saving_;
  std::erase_if(log.waiting_lanes_, [&log](std::uint64_t serial) {
    const auto lane = log.shared_.lanes.find(serial);
    if (lane == log.shared_.lanes.end()) return true;
    lane->second->mark();
    return lane->second->awaited_error <= log.saved_;
  });
}

void LetterLog::close_full_files() {
  for (; !open_.empty() && open_.front().full && open_.front().unwritten.empty(); open_.pop_front()) {
    LetterPage& page = open_.front().page;
    if (may_have_abandoned(files_.emplace_back(page.number(), page.records()))) collect_at_ = {};
    cache(std::move(page));
  }
}

// --- reading

// It takes the place of the least recently used page, and whoever waits for it gets a turn before the next one arrives.
void LetterLog::cache(LetterPage page) {
  pages_.push_front(std::move(page));
  if (pages_.size() > kPagesMax) pages_.pop_back();
}

const LetterPage* LetterLog::page(std::uint64_t number) {
  if (const auto cached = std::ranges::find(pages_, number, &LetterPage::number); cached != pages_.end()) {
    pages_.splice(pages_.begin(), pages_, cached);
    return &pages_.front();
  }
  if (reading_ == 0 && !replacement_ && !shared_.fault) read(number);
  return nullptr;
}

void LetterLog::read(std::uint64_t number) {
  reading_ = number;
  reader_.begin(path_of(number), kFileBytes + storage::kLetterRecordBytesMax, true);
  RQ_CHECK(!reader_.poll({shared_.host.disk, op_}));
}

void LetterLog::on_read(io::Op&) {
  if (phase_ == Phase::listing) return on_listed();
  if (!reader_.poll({shared_.host.disk, op_})) return;
  const bool failed = reader_.result() == io::FileRead::Result::failed;
  if (failed && reader_.error().code == io::Errc::no_handles) {
    shared_.reads.evict();
    shared_.committer.yield_handle();
    read_again_at_ = shared_.host.clock.now() + storage::ScriptRetries::kAfterNs;
    return;
  }
  storage::LetterRecords stored = storage::decode_letter_records(bytes_of(std::exchange(reader_.content(), {})));
  if (phase_ == Phase::loading) return take_stored(stored);
  LetterPage page(std::exchange(reading_, 0));
  if (failed) return shared_.set_fault(storage::fault_of(shared_.paths.relative(path_of(page.number())), reader_.error()));
  for (LetterRecord& record : stored.records) page.add(std::move(record));
  cache(std::move(page));
}

void LetterLog::warn(const std::string& path, std::string_view reason) {
  shared_.host.log.log(io::Level::warn, "retention_file_failed",
                       "file=" + shared_.paths.relative(path) + " reason=" + json_quoted(reason));
}

}  // namespace rq::queue
