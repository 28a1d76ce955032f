// The steps of one compaction: measuring the live messages, the manifest, the copy, and the swap.
#include "core/queue/compaction.h"

#include <algorithm>

#include "core/base/probe.h"
#include "core/queue/dead_letters.h"
#include "core/queue/topic.h"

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

bool Compaction::may_gain_space() const { return job_ ? job_->step != Step::waiting : !wanted_.empty(); }

void Compaction::advance(Now now) {
  finished_.reset();
  while (!shared_.fault && !script_ && step(now)) {
  }
}

Instant Compaction::next_deadline(Now now) const {
  if (!job_) return wanted_.empty() ? Instant::never() : std::max(ready_at_, now.mono);
  if (ready_at_ > now.mono) return ready_at_;
  return job_->step == Step::waiting ? job_->give_up_at : Instant::never();
}

bool Compaction::step(Now now) {
  if (!job_) return now.mono >= ready_at_ && choose(now);
  Job& job = *job_;
  if (job.step == Step::recording || job.step == Step::swapping) return false;
  if (job.step == Step::reading) return reader_.advance() && write();
  if (job.step == Step::clearing) {
    end();
    return true;
  }
  if (!allowed_ || !job.topic->live()) return abandon();
  if (job.step == Step::waiting) return swap(now);
  if (now.mono < ready_at_) return false;
  if (job.step == Step::copying) return read(now);
  return job.size.messages < job.live.size() ? measure(now) : record(now);
}

void Compaction::charge(std::uint64_t bytes, Now now) {
  ready_at_ = std::max(ready_at_, now.mono) + static_cast<std::int64_t>(bytes * kSecond / kBytesPerSecond);
}

// The hold keeps collection and eviction away from the segment, and the Topic from being removed.
void Compaction::hold(bool on) {
  const std::pair hold(job_->topic->owner(), job_->segment.first_position);
  on ? void(shared_.read_holds.insert(hold)) : void(shared_.read_holds.erase(shared_.read_holds.find(hold)));
}

// The next live messages. A batch ends where a metadata page is missing; false if that leaves it empty.
bool Compaction::next_batch(std::vector<MessageMeta>& batch, std::uint64_t bytes_max, Now now) {
  Job& job = *job_;
  std::uint64_t bytes = 0;
  for (std::optional<Position> position = job.live.next_set(job.next);
       position && batch.size() < kStepMessages && bytes < bytes_max; position = job.live.next_set(job.next)) {
    MessageMeta message;
    const Lookup lookup = job.topic->disk()->find(*position, message);
    if (lookup == Lookup::loading) break;
    RQ_CHECK(lookup == Lookup::found);  // I2
    batch.push_back(message);
    bytes += message.body_bytes;
    job.next = *position + 1;
  }
  if (!batch.empty())
    charge(std::max<std::size_t>(batch.size(), storage::kMetadataPageEntries) * storage::kMetadataEntryBytes, now);
  return !batch.empty();
}

bool Compaction::measure(Now now) {
  std::vector<MessageMeta> batch;
  if (!next_batch(batch, UINT64_MAX, now)) return false;
  for (const MessageMeta& message : batch) job_->size.add(message);
  return true;
}

bool Compaction::record(Now now) {
  Job& job = *job_;
  Topic& topic = *job.topic;
  if (!worth_it() || !still_chosen(now) || topic.removes_prefix()) return abandon();
  const auto durable = [this](const auto& given) {
    const auto lane = shared_.lanes.find(given.first);
    return lane == shared_.lanes.end() || lane->second->commands_durable() >= given.second;
  };
  if (!std::ranges::all_of(job.commands, durable) && !io::planted(shared_.host, "compact_an_unsynced_fin")) return false;  // I2
  if (!topic.work.may_start(Work::compaction)) return false;
  job.next = 0;
  job.step = Step::copying;
  if (job.holes_through <= topic.manifest->holes_through) return true;
  storage::Script& script = topic.work.new_script(Work::compaction);
  topic.manifest.apply_and_write(script, {.holes_through = job.holes_through});
  script.start();
  job.step = Step::recording;
  return true;
}

bool Compaction::read(Now now) {
  Job& job = *job_;
  if (!job.live.next_set(job.next)) {
    job.step = Step::waiting;
    job.give_up_at = now.mono + kSwapWaitNs;
    return true;
  }
  std::vector<MessageMeta> batch;
  if (!next_batch(batch, kStepBytes, now)) return false;
  for (std::size_t i = 0; i < batch.size(); ++i) {
    const bool follows = i > 0 && batch[i].position == batch[i - 1].position + 1;
    charge(std::max<std::uint64_t>(2 * std::uint64_t{batch[i].body_bytes}, follows ? 0 : kReadCostBytes), now);
  }
  reader_.start(*job.topic, std::move(batch), UINT32_MAX);
  job.step = Step::reading;
  return true;
}

bool Compaction::write() {
  Job& job = *job_;
  const std::string& name = job.topic->name();
  if (!job.copy)
    job.copy.emplace(shared_.paths.segment(name, job.segment.base), shared_.paths.sidecar(name, job.segment.base), job.segment,
                     job.size);
  std::vector<Slice> bodies = reader_.take_bodies();
  for (std::size_t i = 0; i < bodies.size(); ++i) job.copy->add(reader_.messages()[i], std::move(bodies[i]));
  job.step = Step::copying;
  if (!job.copy->complete() && job.copy->pending_bytes() < kStepBytes) return true;
  job.copy->add_steps(new_script());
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
  if (compaction.job_->step != Step::clearing && !compaction.shared_.fault) compaction.abandon();  // I4
}

bool Compaction::swap(Now now) {
  Job& job = *job_;
  Topic& topic = *job.topic;
  storage::TopicLog& log = *topic.disk();
  const storage::SegmentInfo& old = job.segment;
  hold(false);
  const bool in_use = topic.collection.lowest_read() <= old.last_position ||
                      (log.leased() != nullptr && log.leased()->base == old.base) ||
                      shared_.dead_letters->needs(topic, {old.first_position, old.last_position});  // I3
  hold(true);
  if (in_use || !topic.work.may_start(Work::compaction)) return now.mono >= job.give_up_at && abandon();
  RQ_SOMETIMES(job.copy.has_value(), "compaction: a segment is rewritten");
  RQ_SOMETIMES(!job.copy, "compaction: a segment without live messages is removed");
  storage::Script& script = topic.work.new_script(Work::compaction);
  log.replace(old.base, job.copy ? std::optional(job.copy->info()) : std::nullopt, script);
  script.start();
  job.step = Step::swapping;
  return true;
}

void Compaction::on_written() {
  Job& job = *job_;
  if (std::exchange(job.step, Step::copying) == Step::recording) return;
  job.topic->disk()->finish_replacement();
  job.topic->compact_at.erase(job.segment.base);
  job.topic->expiry.schedule();
  job.topic->dispatcher.mark_all();
  const std::uint64_t before = job.segment.bytes + storage::sidecar_bytes(job.segment.record_count, job.segment.message_count);
  const std::uint64_t after = job.copy ? job.size.bytes + storage::sidecar_bytes(job.size.records, job.size.messages) : 0;
  ++shared_.metrics.compactions;
  shared_.metrics.compaction_reclaimed_bytes += before - std::min(before, after);
  shared_.metrics.compaction_rewritten_bytes += after;
  end();
}

bool Compaction::abandon() {
  Job& job = *job_;
  job.step = Step::clearing;
  if (!job.copy) return true;
  ++shared_.metrics.compactions_abandoned;
  new_script().unlink(storage::temporary_of(shared_.paths.segment(job.topic->name(), job.segment.base)));
  script_->unlink(storage::temporary_of(shared_.paths.sidecar(job.topic->name(), job.segment.base)));
  script_->start();
  return true;
}

void Compaction::end() {
  hold(false);
  job_->topic->mark();  // A deletion or an eviction may wait for the hold.
  job_.reset();
}

}  // namespace rq::queue
