#include "core/queue/topic/redriven_copies.h"

#include <algorithm>
#include <utility>

#include "core/base/json_writer.h"
#include "core/queue/topic/topic.h"

namespace rq::queue {
namespace {
bool is_chosen(const storage::RedrivenRun& run) { return run.channel == storage::kNoChannel; }
}  // namespace

void RedrivenCopies::load(const std::string& file) {
  const auto runs = storage::decode_redriven(bytes_of(file));
  if (!runs) return warn(file.empty() ? "it is empty or unreadable" : runs.error());
  unchecked_.assign(runs->rbegin(), runs->rend());
}

// A run whose last message is gone lies below every start, and no longer matters.
bool RedrivenCopies::check_loaded(Now now) {
  for (; !unchecked_.empty(); unchecked_.pop_back()) {
    const storage::RedrivenRun& run = unchecked_.back();
    MessageMeta last;
    const Lookup lookup = topic_.log()->find(run.positions.last, last);
    if (lookup == Lookup::loading) return false;
    if (lookup == Lookup::found && last.id == run.last_id) {
      add(runs_.emplace_back(run).positions);
      const MessageId first_id = run.last_id - (run.positions.last - run.positions.first);  // true of the last batch
      for (const auto& [name, lane] : topic_.lanes())
        if (unchecked_.size() == 1 && name != run.channel && !is_chosen(run) && !lane->removing)
          lane->finish_run(run.positions, first_id, now);
    } else {
      unsaved_ = true;
    }
  }
  return true;
}

void RedrivenCopies::announce(storage::RedrivenRun run) {
  announced_ = std::move(run);
  unsaved_ = true;
  topic_.mark();
}

void RedrivenCopies::add(storage::Range positions) {
  positions_.insert(positions);
  topic_.limit.on_changed(positions);
}

void RedrivenCopies::insert(storage::RedrivenRun run) {
  const auto joins = [](const storage::RedrivenRun& a, const storage::RedrivenRun& b) {
    return a.channel == b.channel && a.positions.last + 1 == b.positions.first;
  };
  auto at = std::ranges::partition_point(runs_, [&](const auto& each) { return each.positions.last < run.positions.first; });
  RQ_CHECK(at == runs_.end() || run.positions.last < at->positions.first);
  if (at != runs_.begin() && joins(*std::prev(at), run)) {
    run.positions.first = std::prev(at)->positions.first;
    at = runs_.erase(std::prev(at));
  }
  if (at != runs_.end() && joins(run, *at)) {
    at->positions.first = run.positions.first;
  } else {
    runs_.insert(at, std::move(run));
  }
  unsaved_ = true;
  topic_.mark();
}

void RedrivenCopies::forget_runs(auto is_forgotten) {
  if (std::erase_if(runs_, is_forgotten) == 0) return;
  positions_ = {};
  for (const storage::RedrivenRun& run : runs_) positions_.insert(run.positions);
}

void RedrivenCopies::save(storage::RedrivenRun run) {
  const bool in_file = std::exchange(announced_, std::nullopt) == run && !unsaved_ && !failed_;
  insert(std::move(run));
  unsaved_ = !in_file;
  if (runs_.size() - static_cast<std::size_t>(std::ranges::count_if(runs_, is_chosen)) <= storage::kRedrivenRunsMax) return;
  const Position oldest = std::ranges::find_if_not(runs_, is_chosen)->positions.first;
  forget_runs([oldest](const storage::RedrivenRun& each) { return each.positions.first == oldest; });
}

// The runs below the unrouted boundary are of no use any more, like all letters there.
bool RedrivenCopies::has_room_for(std::span<const MessageMeta> chosen) {
  const Position boundary = topic_.manifest->unrouted_from.value_or(0);
  forget_runs([boundary](const storage::RedrivenRun& run) { return is_chosen(run) && run.positions.last < boundary; });
  std::ptrdiff_t added = 0;
  Position previous = boundary - 1;
  for (const MessageMeta& letter : chosen) {
    if (std::exchange(previous, letter.position) + 1 != letter.position && !positions_.contains(letter.position - 1)) ++added;
    if (positions_.contains(letter.position + 1)) --added;
  }
  return added <= 0 || std::cmp_less_equal(std::ranges::count_if(runs_, is_chosen) + added, storage::kChosenRunsMax);
}

void RedrivenCopies::save_chosen(std::span<const MessageMeta> chosen) {
  for (const MessageMeta& letter : chosen) {
    add({letter.position, letter.position});
    insert({std::string(storage::kNoChannel), {letter.position, letter.position}, letter.id});
  }
}

void RedrivenCopies::forget_through(Position through) {
  positions_.erase_through(through);
  std::erase_if(runs_, [through](const storage::RedrivenRun& run) { return run.positions.last <= through; });
}

void RedrivenCopies::pump(Now now) {
  if (!topic_.live() || !check_loaded(now) || !unsaved_ || !topic_.work.may_start(Work::redriven)) return;
  writing_ = std::exchange(unsaved_, false);
  storage::Script& script = topic_.work.new_script(Work::redriven);
  std::vector<storage::RedrivenRun> runs = runs_;
  if (announced_ && (runs.empty() || runs.back().positions.last < announced_->positions.first)) runs.push_back(*announced_);
  script.replace_file(shared_.paths.redriven(topic_.name()), storage::encode_redriven(runs));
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

// It reads no index, so the messages of a sealed segment count as equally large.
std::uint64_t RedrivenCopies::tail_bytes() const {
  if (runs_.empty() || !topic_.live() || topic_.disk() == nullptr) return 0;
  storage::TopicLog& log = *topic_.disk();
  Position first = log.next_position();
  for (auto run = runs_.rbegin(); run != runs_.rend() && run->positions.last + 1 == first && !is_chosen(*run); ++run)
    first = run->positions.first;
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
