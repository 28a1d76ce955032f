// The steps of one compaction: measuring the live messages, the manifest, the copy, and the swap.
#include "core/queue/jobs/compaction.h"

#include <algorithm>

#include "core/base/probe.h"

namespace rq::queue {
namespace {
constexpr std::size_t kStepMessages = 4'096;
constexpr std::uint64_t kStepBytes = 512 << 10;  // read together, and written with one fsync
constexpr std::uint64_t kReadCostBytes = 4'096;  // at least, for one body
}  // namespace

void Compaction::set_allowed(bool allowed) {
  allowed_ = allowed;
  if (!allowed) wanted_.clear();
}

bool Compaction::may_gain_space() const { return task_ ? task_->step != Step::waiting : !wanted_.empty(); }

void Compaction::advance(Now now) {
  finished_.reset();
  while (!shared_.fault && !script_ && step(now)) {
  }
}

Instant Compaction::next_deadline(Now now) const {
  if (!task_) return wanted_.empty() ? Instant::never() : std::max(ready_at_, now.mono);
  if (ready_at_ > now.mono) return ready_at_;
  return task_->step == Step::waiting ? task_->give_up_at : Instant::never();
}

bool Compaction::step(Now now) {
  if (!task_) return now.mono >= ready_at_ && choose(now);
  Task& task = *task_;
  if (task.step == Step::recording || task.step == Step::swapping) return false;
  if (task.step == Step::reading) return reader_.advance() && write();
  if (task.step == Step::clearing) {
    end();
    return true;
  }
  if (!allowed_ || !task.topic->live()) return abandon();
  if (task.step == Step::waiting) return swap(now);
  if (now.mono < ready_at_) return false;
  if (task.step == Step::copying) return read(now);
  return task.size.messages < task.live.size() ? measure(now) : record(now);
}

void Compaction::charge(std::uint64_t bytes, Now now) {
  ready_at_ = std::max(ready_at_, now.mono) + static_cast<std::int64_t>(bytes * kSecond / kBytesPerSecond);
}

// The hold keeps collection and eviction away from the segment, and the Topic from being removed.
void Compaction::hold(bool on) {
  Holds& reads = task_->topic->retention.reads;
  on ? reads.add(task_->segment.first_position) : reads.remove(task_->segment.first_position);
}

// The next live messages. A batch ends where a metadata page is missing; false if that leaves it empty.
bool Compaction::next_batch(std::vector<MessageMeta>& batch, std::uint64_t bytes_max, Now now) {
  Task& task = *task_;
  std::uint64_t bytes = 0;
  for (std::optional<Position> position = task.live.next_set(task.next);
       position && batch.size() < kStepMessages && bytes < bytes_max; position = task.live.next_set(task.next)) {
    MessageMeta message;
    const Lookup lookup = task.topic->disk()->find(*position, message);
    if (lookup == Lookup::loading) break;
    RQ_CHECK(lookup == Lookup::found);  // I2
    batch.push_back(message);
    bytes += message.body_bytes;
    task.next = *position + 1;
  }
  if (!batch.empty())
    charge(std::max<std::size_t>(batch.size(), storage::kMetadataPageEntries) * storage::kMetadataEntryBytes, now);
  return !batch.empty();
}

bool Compaction::measure(Now now) {
  std::vector<MessageMeta> batch;
  if (!next_batch(batch, UINT64_MAX, now)) return false;
  for (const MessageMeta& message : batch) task_->size.add(message);
  return true;
}

bool Compaction::record(Now now) {
  Task& task = *task_;
  Topic& topic = *task.topic;
  if (!worth_it() || !still_chosen(now) || topic.removes_prefix()) return abandon();
  const auto durable = [this](const auto& given) {
    const auto lane = shared_.lanes.find(given.first);
    return lane == shared_.lanes.end() || lane->second->commands_durable() >= given.second;
  };
  if (!std::ranges::all_of(task.commands, durable)) return false;  // I2
  if (!topic.work.may_start(Work::compaction)) return false;
  task.next = 0;
  task.step = Step::copying;
  if (task.holes_through <= topic.manifest->holes_through) return true;
  storage::Script& script = topic.work.new_script(Work::compaction);
  topic.manifest.apply_and_write(script, {.holes_through = task.holes_through});
  script.start();
  task.step = Step::recording;
  return true;
}

bool Compaction::read(Now now) {
  Task& task = *task_;
  if (!task.live.next_set(task.next)) {
    task.step = Step::waiting;
    task.give_up_at = now.mono + kSwapWaitNs;
    return true;
  }
  std::vector<MessageMeta> batch;
  if (!next_batch(batch, kStepBytes, now)) return false;
  for (std::size_t i = 0; i < batch.size(); ++i) {
    const bool follows = i > 0 && batch[i].position == batch[i - 1].position + 1;
    charge(std::max<std::uint64_t>(2 * std::uint64_t{batch[i].body_bytes}, follows ? 0 : kReadCostBytes), now);
  }
  reader_.start(*task.topic, std::move(batch), UINT32_MAX);
  task.step = Step::reading;
  return true;
}

bool Compaction::write() {
  Task& task = *task_;
  const std::string& name = task.topic->name();
  if (!task.copy)
    task.copy.emplace(shared_.paths.segment(name, task.segment.base), shared_.paths.sidecar(name, task.segment.base),
                      task.segment, task.size, shared_.has_keys());
  std::vector<Slice> bodies = reader_.take_bodies();
  for (std::size_t i = 0; i < bodies.size(); ++i) task.copy->add(reader_.messages()[i], std::move(bodies[i]));
  task.step = Step::copying;
  if (!task.copy->complete() && task.copy->pending_bytes() < kStepBytes) return true;
  task.copy->add_steps(new_script());
  script_->start();
  return true;
}

// It has no retries, so it takes nothing from the reserve.
storage::Script& Compaction::new_script() {
  script_ = std::make_unique<storage::Script>(shared_.host, this, &Compaction::on_script);
  return *script_;
}

void Compaction::on_script(void* self, storage::Script& script) {
  Compaction& compaction = *static_cast<Compaction*>(self);
  compaction.finished_ = std::move(compaction.script_);
  if (!script.failed()) return;
  const io::Errc code = script.error().code;
  if (code != io::Errc::no_space && code != io::Errc::no_handles) return compaction.shared_.set_fault(script.fault());
  if (compaction.task_->step != Step::clearing && !compaction.shared_.fault) compaction.abandon();  // I4
}

bool Compaction::swap(Now now) {
  Task& task = *task_;
  Topic& topic = *task.topic;
  storage::TopicLog& log = *topic.disk();
  const storage::SegmentInfo& old = task.segment;
  hold(false);
  const bool in_use = !topic.retention.may_replace(old);  // I3
  hold(true);
  if (in_use || !topic.work.may_start(Work::compaction)) return now.mono >= task.give_up_at && abandon();
  RQ_SOMETIMES(task.copy.has_value(), "compaction: a segment is rewritten");
  RQ_SOMETIMES(!task.copy, "compaction: a segment without live messages is removed");
  storage::Script& script = topic.work.new_script(Work::compaction);
  log.replace(old.base, task.copy ? std::optional(task.copy->info()) : std::nullopt, script);
  script.start();
  task.step = Step::swapping;
  return true;
}

void Compaction::on_written() {
  Task& task = *task_;
  if (std::exchange(task.step, Step::copying) == Step::recording) return;
  task.topic->disk()->finish_replacement();
  task.topic->compaction.measured.erase(task.segment.base);
  task.topic->cancelled.forget_holes({task.segment.first_position, task.segment.last_position}, task.live);
  task.topic->limit.on_changed({task.segment.first_position, task.segment.last_position});
  task.topic->expiry.schedule();
  task.topic->dispatcher.mark_all();
  const std::uint64_t before = task.segment.bytes + storage::sidecar_bytes(task.segment.record_count, task.segment.message_count);
  const std::uint64_t after = task.copy ? task.size.bytes + storage::sidecar_bytes(task.size.records, task.size.messages) : 0;
  ++shared_.metrics.compactions;
  shared_.metrics.compaction_reclaimed_bytes += before - std::min(before, after);
  shared_.metrics.compaction_rewritten_bytes += after;
  end();
}

bool Compaction::abandon() {
  Task& task = *task_;
  task.step = Step::clearing;
  if (!task.copy) return true;
  ++shared_.metrics.compactions_abandoned;
  new_script().unlink(storage::temporary_of(shared_.paths.segment(task.topic->name(), task.segment.base)));
  script_->unlink(storage::temporary_of(shared_.paths.sidecar(task.topic->name(), task.segment.base)));
  script_->start();
  return true;
}

void Compaction::end() {
  hold(false);
  task_->topic->mark();  // A deletion or an eviction may wait for the hold.
  task_.reset();
}

}  // namespace rq::queue
