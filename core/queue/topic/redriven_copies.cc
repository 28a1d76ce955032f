#include "core/queue/topic/redriven_copies.h"

#include <algorithm>

#include "core/base/json_writer.h"
#include "core/queue/topic/topic.h"

namespace rq::queue {

void RedrivenCopies::load(const std::string& file) {
  const auto runs = storage::decode_redriven(bytes_of(file));
  if (!runs) return warn(file.empty() ? "it is empty or unreadable" : runs.error());
  unchecked_.assign(runs->rbegin(), runs->rend());
}

// A run whose last message is gone lies below every start, and no longer matters.
bool RedrivenCopies::check_loaded() {
  for (; !unchecked_.empty(); unchecked_.pop_back()) {
    const storage::RedrivenRun& run = unchecked_.back();
    MessageMeta last;
    const Lookup lookup = topic_.log()->find(run.positions.last, last);
    if (lookup == Lookup::loading) return false;
    if (lookup == Lookup::found && last.id == run.last_id) {
      add(runs_.emplace_back(run).positions);
    } else {
      unsaved_ = true;
    }
  }
  return true;
}

void RedrivenCopies::add(storage::Range positions) {
  positions_.insert(positions);
  topic_.limit.on_changed(positions);
  if (positions_.range_count() > storage::kRedrivenRunsMax) forget_through(positions_.front().last);
}

void RedrivenCopies::save(storage::RedrivenRun run) {
  if (!runs_.empty() && runs_.back().channel == run.channel && runs_.back().positions.last + 1 == run.positions.first) {
    run.positions.first = runs_.back().positions.first;
    runs_.pop_back();
  }
  runs_.push_back(std::move(run));
  if (runs_.size() > storage::kRedrivenRunsMax) forget_through(runs_.front().positions.last);
  unsaved_ = true;
  topic_.mark();
}

void RedrivenCopies::forget_through(Position through) {
  positions_.erase_through(through);
  std::erase_if(runs_, [through](const storage::RedrivenRun& run) { return run.positions.last <= through; });
}

void RedrivenCopies::pump() {
  if (!topic_.live() || !check_loaded() || !unsaved_ || !topic_.work.may_start(Work::redriven)) return;
  writing_ = std::exchange(unsaved_, false);
  storage::Script& script = topic_.work.new_script(Work::redriven);
  script.replace_file(shared_.paths.redriven(topic_.name()), storage::encode_redriven(runs_));
  script.start();
}

void RedrivenCopies::on_written(const storage::Script& script) {
  writing_ = false;
  if (script.failed() && !failed_) warn(storage::describe(script.error()));
  failed_ = script.failed();
}

void RedrivenCopies::retry() {
  if (!failed_ || writing_) return;
  unsaved_ = true;
  topic_.mark();
}

void RedrivenCopies::warn(std::string_view reason) {
  shared_.host.log.log(
      io::Level::warn, "retention_file_failed",
      "file=" + shared_.paths.relative(shared_.paths.redriven(topic_.name())) + " reason=" + json_quoted(reason));
}

storage::PositionSet RedrivenCopies::of_others(std::string_view channel) const {
  storage::PositionSet own, others;
  for (const storage::RedrivenRun& run : runs_)
    if (run.channel == channel) own.insert(run.positions);
  positions_.for_each_range([&](const storage::Range& range) {
    for (Position first = own.next_clear(range.first); first <= range.last;) {
      const Position end = std::min(own.next_set(first).value_or(range.last + 1), range.last + 1);
      others.insert(storage::Range{first, end - 1});
      first = own.next_clear(end);
    }
  });
  return others;
}

std::uint64_t RedrivenCopies::count_between(Position after, Position last) const {
  std::uint64_t count = 0;
  positions_.for_each_range([&](const storage::Range& range) {
    if (range.last > after && range.first <= last && after < last)
      count += std::min(range.last, last) - std::max(range.first - 1, after);
  });
  return count;
}

// It reads no index, so the messages of a sealed segment count as equally large.
std::uint64_t RedrivenCopies::tail_bytes() const {
  if (runs_.empty() || !topic_.live() || topic_.disk() == nullptr) return 0;
  storage::TopicLog& log = *topic_.disk();
  Position first = log.next_position();
  for (auto run = runs_.rbegin(); run != runs_.rend() && run->positions.last + 1 == first; ++run) first = run->positions.first;
  if (first == log.next_position()) return 0;
  if (log.active_messages() > 0 && first >= log.active().first_position)
    return log.bytes_before(log.next_position()).value() - log.bytes_before(first).value();
  std::uint64_t bytes = log.active().bytes;
  for (auto at = log.sealed().rbegin(); at != log.sealed().rend() && at->last_position >= first; ++at) {
    const std::uint64_t copies = at->last_position - first + 1;
    bytes += copies >= at->message_count ? log.file_bytes(*at) : log.file_bytes(*at) / at->message_count * copies;
  }
  return bytes;
}

void RedrivenCopies::finish_in(storage::ChannelImage& image) const {
  image.ack_floor = positions_.next_clear(image.ack_floor + 1) - 1;
  image.acknowledged = positions_;
  image.acknowledged.erase_through(image.ack_floor);
}

}  // namespace rq::queue
