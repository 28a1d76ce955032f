#include "core/queue/jobs/saved_leases.h"

#include <fmt/format.h>

#include <utility>

#include "core/base/json_writer.h"
#include "core/base/probe.h"

namespace rq::queue {

SavedLeases::SavedLeases(Shared& shared, const TopicTable& topics) : shared_(shared), topics_(topics) {
  io::bind<&SavedLeases::on_read>(op_, this);
}

// --- the start

// A Broker without HTTP workers leaves the file alone, as an older release does, and I1 makes it stale.
void SavedLeases::load(bool stopped_cleanly) {
  if (!shared_.options.http_consumers) return;
  if (stopped_cleanly) valid_revision_ = shared_.meta->revision() - 1;
  file_.begin(shared_.paths.leases(), storage::kLeaseFileBytesMax);
  RQ_CHECK(!file_.poll({shared_.host.disk, op_}));
}

void SavedLeases::on_read(io::Op&) {
  if (!file_.poll({shared_.host.disk, op_}) || file_.result() == io::FileRead::Result::missing) return;
  if (valid_revision_) take_stored();
  file_.content() = std::string();
  script_ = std::make_unique<storage::Script>(shared_.host, this, &SavedLeases::on_script);
  script_->unlink(shared_.paths.leases());
  script_->start();
}

void SavedLeases::take_stored() {
  using Result = io::FileRead::Result;
  if (file_.result() != Result::ok)
    return warn(file_.result() == Result::failed ? storage::describe(file_.error()) : "it is too large");
  auto file = storage::decode_leases(bytes_of(file_.content()));
  if (!file) return warn(file.error());
  if (file->revision != valid_revision_) return warn("the Broker has run since it was written");
  stored_ = std::move(file->leases);
}

bool SavedLeases::restore(Now now) {
  if (op_.in_flight) return false;
  for (; next_lease_ < stored_.size(); ++next_lease_, next_job_ = 0) {
    storage::SavedLease& lease = stored_[next_lease_];
    Topic* topic = topics_.live(lease.topic);
    ChannelLane* lane = topic != nullptr ? topic->lane(lease.channel) : nullptr;
    if (lane == nullptr || !lane->exists()) continue;
    if (!restore_jobs(*lane, lease, now)) return false;
    RestoredLease restored = std::exchange(restoring_, {});
    if (restored.consumer == ConsumerId::none) continue;
    lease.jobs = std::move(restored.saved.jobs);
    restored.saved = std::move(lease);
    shared_.events.restored.push_back(std::move(restored));
  }
  if (!std::exchange(stored_, {}).empty())
    shared_.host.log.log(io::Level::info, "leases_restored", fmt::format("jobs={}", restored_jobs_));
  return true;
}

bool SavedLeases::restore_jobs(ChannelLane& lane, const storage::SavedLease& lease, Now now) {
  for (; next_job_ < lease.jobs.size(); ++next_job_) {
    const storage::SavedJob& job = lease.jobs[next_job_];
    if (!lane.channel().can_resume(job.position, job.attempts)) continue;
    MessageMeta message;
    const Lookup lookup = lane.topic().log()->find_alone(job.position, message);
    if (lookup == Lookup::loading) return false;
    if (lookup == Lookup::found && message.id == job.id) restore_job(lane, job, message, now);
  }
  return true;
}

// The job takes a slot even if the limit has been lowered, because its worker is already running it.
void SavedLeases::restore_job(ChannelLane& lane, const storage::SavedJob& job, const MessageMeta& message, Now now) {
  RQ_SOMETIMES(true, "pull: a lease survives a restart");
  Topic& topic = lane.topic();
  if (restoring_.consumer == ConsumerId::none) {
    if (lane.pulls.watcher == ConsumerId::none) topic.dispatcher.attach(lane, {.role = Role::watcher});
    restoring_.watcher = lane.pulls.watcher;
    restoring_.consumer = topic.dispatcher.attach(lane, {.message_timeout_ms = job.lease_ms, .role = Role::lease}).id;
    topic.dispatcher.open_lease(*shared_.consumers.find(restoring_.consumer));
  }
  Consumer& consumer = *shared_.consumers.find(restoring_.consumer);
  consumer.answered_at = now.mono;
  ++consumer.outstanding;
  ++shared_.slots_in_use;
  lane.channel().resume(message, consumer.id, now.mono + (kReturnNs - job.used_ms * kMillisecond),
                        now.mono + (kReturnNs + job.remaining_ms * kMillisecond), job.lease_ms * kMillisecond);
  if (topic.policy().ttl_discard) lane.cap_lease_at_ttl(job.id, message.timestamp_ns, now);
  lane.mark();
  restoring_.saved.jobs.push_back(job);
  ++restored_jobs_;
}

// --- the stop

// The file needs no temporary, because it only counts once the clean marker follows it.
bool SavedLeases::save() {
  if (to_save_.empty()) return idle();
  std::string content = storage::encode_leases({shared_.meta->revision(), std::exchange(to_save_, {})});
  if (content.size() > shared_.reserve.free() / 4) {  // The next start needs the last blocks of the volume.
    warn("the volume is nearly full");
    return true;
  }
  script_ = std::make_unique<storage::Script>(shared_.host, this, &SavedLeases::on_script);
  script_->write_new(shared_.paths.leases(), std::move(content));
  script_->sync_dir(shared_.paths.root());
  script_->start();
  return false;
}

void SavedLeases::on_script(void* self, storage::Script& script) {
  if (script.failed()) static_cast<SavedLeases*>(self)->warn(storage::describe(script.error()));
}

void SavedLeases::warn(std::string_view reason) {
  shared_.host.log.log(io::Level::warn, "lease_file_failed",
                       "file=" + shared_.paths.relative(shared_.paths.leases()) + " reason=" + json_quoted(reason));
}

}  // namespace rq::queue
