#include "core/queue/topic/publisher.h"

#include <algorithm>
#include <utility>

#include "core/base/probe.h"
#include "core/queue/topic/ephemeral_room.h"
#include "core/queue/topic/topic.h"

namespace rq::queue {
namespace {

constexpr std::uint64_t kLateSidecarBytes = 512 << 10;

std::uint64_t body_bytes_of(const Publish& request) {
  std::uint64_t bytes = 0;
  for (const Slice& body : request.bodies) bytes += body.size();
  return bytes;
}

// After a crash the start writes a late sidecar, and needs room for that.
std::uint64_t late_sidecar_bytes_max(const Shared& shared) { return shared.reserve.for_replay() / 2; }

bool sidecar_may_be_late(const Shared& shared, const Topic& topic) {
  return shared.committer.has_journal() && !topic.metadata.sealing() &&
         topic.disk()->active_sidecar_bytes() <= late_sidecar_bytes_max(shared);
}

// Publishes wait for a sidecar that is too large to be late, and for one that the budget of metadata demands. So a large tail is
// sealed shortly before it comes to either.
bool outgrows_late_sidecar(const Shared& shared, const Topic& topic) {
  const storage::TopicLog& log = *topic.disk();
  if (log.active_sidecar_bytes() <= kLateSidecarBytes || log.owes_sidecar() || !sidecar_may_be_late(shared, topic)) return false;
  return log.active_sidecar_bytes() > late_sidecar_bytes_max(shared) / 4 * 3 ||
         log.active_messages() * MetadataBudget::kMessageBytes > shared.metadata.left_for_pages();
}

}  // namespace

Publisher::Publisher(Shared& shared, Topic& topic)
    : worker(shared.publish_workers, topic.id()), shared_(shared), topic_(topic), sync_(shared.syncs, topic.id()) {}

void Publisher::add(Publish request) {
  RQ_CHECK(topic_.phase() != Topic::Phase::gone);
  if (request.naming) topic_.replacements.read_ahead(request.naming->names);
  queue_.push_back(std::move(request));
  topic_.declared.want_channels();
  topic_.mark();
}

void Publisher::pump(Now now) {
  more_ = false;
  if (!topic_.live() || topic_.work.rotating()) return;
  out_of_ids_ = false;
  topic_.replacements.release_publishes();
  const bool was_due = std::exchange(rotation_due_, false);  // the request that needed it may be refused by now
  while (!topic_.metadata.sealing() && !queue_.empty() && publish_one(queue_.front(), now)) queue_.pop_front();
  if (topic_.metadata.sealing()) rotate_when_idle();
  if (queue_.empty()) shared_.metadata.leave(topic_.metadata);  // what waited for the budget was refused
  if (queue_.empty()) early_.call_off();
  more_ = !queue_.empty();
  if (more_) shared_.held_back.add(held_back_);
  if (was_due && !rotation_due_ && !topic_.operations.idle()) topic_.mark();
}

void Publisher::end_turn() {
  if (can_go_on()) topic_.mark();
  if (more_) shared_.held_back.add(held_back_);
}

// A full group, a rotation or an id block holds work back. The end of a barrier, a script or a write marks the Topic again; only
// a barrier that just started over everything appended lets it go on without any such event.
bool Publisher::can_go_on() const {
  if (!topic_.live() || shared_.fault || topic_.disk() == nullptr) return false;
  const storage::Committer& committer = shared_.committer;
  const storage::Committer::LogId log = topic_.disk()->active_log();
  return !queue_.empty() && !topic_.work.rotating() && !out_of_ids_ && !topic_.metadata.waiting() && !topic_.metadata.sealing() &&
         group_requests_ > 0 && committer.barrier_started(log) == committer.appended(log) && !needs_rotation(queue_.front()) &&
         !topic_.declared.holds_publishes() && !topic_.limit.holds_publishes() && !topic_.replacements.holds_publishes();
}

bool Publisher::needs_rotation(const Publish& request) const {
  return early_.due() || topic_.disk()->needs_rotation(request.bytes) || topic_.limit.needs_rotation(request.bytes) ||
         outgrows_late_sidecar(shared_, topic_);
}

// False: the request has to wait, and so has everything behind it.
bool Publisher::publish_one(Publish& request, Now now) {
  if (const Code code = shared_.access.check(topic_.name(), now.wall); code != Code::ok) {  // also after a wait (R11)
    RQ_SOMETIMES(true, "access: a publish that waited is refused");
    refuse(request, {code, {}});
    return true;
  }
  MessageId first_id = 0;
  if (topic_.memory.in_use()) {
    if (!take_ids(request, first_id)) return !out_of_ids_;
    publish_in_memory(request, first_id, now);
    return true;
  }
  if (topic_.declared.holds_publishes()) return false;
  if (const Admission admission = request.naming ? admit_names(request, now) : Admission::goes_on;
      admission != Admission::goes_on)
    return admission == Admission::answered;
  if (request.delay_ms > 0 && !topic_.delays.admit(request.delay_ms, now)) {
    refuse(request, {Code::topic_full, "too many delayed messages", Limit::delays});
    return true;
  }
  const SizeLimit::Verdict verdict = topic_.limit.judge(request);
  if (verdict == SizeLimit::Verdict::wait) return false;
  if (verdict == SizeLimit::Verdict::refuse) {
    refuse(request, {Code::topic_full, "topic is full", Limit::backlog});
    return true;
  }
  early_.consider(now);
  if (!has_place(request) || !shared_.metadata.admit(topic_.metadata, request.bodies.size())) return false;
  if (request.first_id == 0 && !take_ids(request, request.first_id)) return !out_of_ids_;
  first_id = request.first_id;
  if (Requester* requester = request.reply.requester()) {
    const Position first = topic_.log()->next_position();
    out_of_ids_ = !requester->may_append(topic_, {first, first + request.bodies.size() - 1}, first_id);
    if (out_of_ids_) return false;
  }
  account(request, append(request, first_id, now), first_id, now);
  if (request.delay_ms > 0) note_delay(request, now);
  return true;
}

Publisher::Admission Publisher::admit_names(Publish& request, Now now) {
  Naming& naming = *request.naming;
  if (!naming.decided) topic_.unique.decide(request, now);
  if (request.bodies.empty()) {
    answer_once_durable(request);
    return Admission::answered;
  }
  std::optional<Outcome> outcome = topic_.unique.refusal(naming, now);
  if (outcome->ok() && naming.replaced) outcome = topic_.replacements.admit(naming, now);
  if (!outcome) return Admission::waits;
  if (outcome->ok()) return Admission::goes_on;
  refuse(request, *outcome);
  return Admission::answered;
}

void Publisher::answer_once_durable(Publish& request) {  // I3
  PublishDone& done = request.naming->done;
  done.waiter = std::exchange(request.reply, {}).waiter();
  if (request.naming->named_through <= topic_.disk()->durable_position()) return answer_once_replaced(std::move(done));
  RQ_SOMETIMES(request.bodies.empty(), "unique: a duplicate waits for the fsync of its job");
  named_.push_back({shared_.committer.appended(topic_.disk()->active_log()), std::move(done)});
  shared_.committer.want_barrier(topic_.disk()->active_log());
}

void Publisher::answer_once_replaced(PublishDone done) {  // I4
  if (topic_.replacements.idle()) return shared_.events.published.push_back(std::move(done));
  replacing_.push_back(std::move(done));
  topic_.mark();
}

void Publisher::answer_replacements() {
  if (replacing_.empty() || topic_.replacements.awaits_dead_letter()) return;
  for (PublishDone& done : std::exchange(replacing_, {})) shared_.events.published.push_back(std::move(done));
}

void Publisher::publish_in_memory(const Publish& request, MessageId first_id, Now now) {
  topic_.memory.append(request, first_id, now);
  const std::uint64_t bytes = body_bytes_of(request);
  published_bytes_ += bytes;
  ++shared_.metrics.publish_requests;
  shared_.metrics.published_messages += request.bodies.size();
  shared_.metrics.published_bytes += bytes;
  request.reply.acknowledge(shared_.events.published, first_id);
  if (request.delay_ms > 0) note_delay(request, now);
  topic_.expiry.on_publish();
  topic_.dispatcher.mark_all();
}

// A TTL counts from the publish, so such a message is never delivered. The log says so once a minute.
void Publisher::note_delay(const Publish& request, Now now) {
  const auto& [discards, ttl_seconds] = topic_.policy();
  if (!discards || static_cast<std::uint64_t>(request.delay_ms / 1'000) < ttl_seconds) return;
  shared_.metrics.delays_beyond_ttl += request.bodies.size();
  if (now.mono < warn_of_delay_at_) return;
  warn_of_delay_at_ = now.mono + 60 * kSecond;
  shared_.host.log.log(
      io::Level::warn, "delay_beyond_ttl",
      "topic=" + topic_.name() + " delay_ms=" + std::to_string(request.delay_ms) + " ttl_seconds=" + std::to_string(ttl_seconds));
}

// In the group that is being appended, and in the active segment.
bool Publisher::has_place(const Publish& request) {
  const storage::Committer& committer = shared_.committer;
  const storage::Committer::LogId log = topic_.disk()->active_log();
  if (committer.barrier_started(log) == committer.appended(log) || !shared_.durable_mode()) {
    group_requests_ = 0;
    group_bytes_ = 0;
  }
  const bool full = group_requests_ >= kGroupRequestsMax || group_bytes_ + request.bytes > kGroupBytesMax;
  if (group_requests_ > 0 && full && !committer.fits_journal(log, request.bytes)) {
    RQ_SOMETIMES(group_requests_ >= kGroupRequestsMax, "publish: a group of 64 requests is full");
    RQ_SOMETIMES(group_requests_ < kGroupRequestsMax, "publish: a group of 8 MiB is full");
    return false;
  }
  if (!needs_rotation(request)) return true;
  rotate_when_idle();
  return false;
}

storage::TopicLog::Appended Publisher::append(const Publish& request, MessageId first_id, Now now) {
  RQ_CHECK(topic_.manifest->unrouted_from || topic_.durable_lanes() > 0);  // otherwise nobody would ever get it (R36)
  look_for_readers(request, now);
  std::string ids = request.naming ? topic_.unique.take(*request.naming, first_id, topic_.disk()->next_position(), now) : "";
  const storage::TopicLog::Appended appended =
      topic_.disk()->append(request.bodies, first_id, request.delay_ms, now, bytes_of(ids));
  if (!ids.empty()) topic_.unique_log.on_appended(std::move(ids), first_id, appended.last);
  if (request.naming && request.naming->replaced) topic_.replacements.on_appended(*request.naming->replaced, appended.last);
  if (Requester* requester = request.reply.requester()) requester->on_appended(topic_, {appended.first, appended.last}, first_id);
  topic_.limit.on_appended(request, {appended.first, appended.last});
  if (request.delay_ms > 0) topic_.note_deferred({appended.first, appended.last}, now);
  note_tail();
  shared_.metadata.after_append(topic_.metadata);
  topic_.expiry.on_publish();
  drop_newest(request, {appended.first, appended.last}, now);
  return appended;
}

// An ephemeral Channel of a Topic with files is a cursor over its log, with the same bound as a queue in memory.
void Publisher::drop_newest(const Publish& request, storage::Range positions, Now now) {
  if (topic_.ephemeral_channels() == 0) return;
  for (const auto& [name, lane] : topic_.lanes()) {
    if (!lane->ephemeral()) continue;
    const std::uint64_t room = ephemeral_room(shared_, *lane, request, positions.first, now);
    if (room == request.bodies.size()) continue;
    RQ_SOMETIMES(true, "ephemeral: a Channel over files drops the newest message");
    lane->channel().drop(positions.first + room, positions.last);
    lane->overflowed_at = positions.last;
    shared_.metrics.ephemeral_dropped_messages += request.bodies.size() - room;
  }
}

// Who is answered when, and what the barrier over it may wait for.
void Publisher::account(Publish& request, const storage::TopicLog::Appended& appended, MessageId first_id, Now now) {
  storage::Committer& committer = shared_.committer;
  const storage::Committer::LogId log = topic_.disk()->active_log();
  const auto count = static_cast<std::uint32_t>(request.bodies.size());
  const std::uint64_t body_bytes = body_bytes_of(request);
  published_bytes_ += body_bytes;
  shared_.catch_ups.note_publish(request.since);
  shared_.allowance.published(count, body_bytes, topic_.lanes().size());
  const std::uint64_t place_in_group = group_requests_++ % kGroupRequestsMax + 1;
  if (place_in_group == 1) ++shared_.metrics.publish_commits;
  shared_.metrics.publish_group_max = std::max(shared_.metrics.publish_group_max, place_in_group);
  group_bytes_ += request.bytes;
  committer.note_publishers(1);
  ++shared_.metrics.publish_requests;
  shared_.metrics.publish_wait_us.add_us(microseconds_between(request.since, now.mono));
  if (request.always_sync) unsynced_.emplace_back(appended.end_offset, std::exchange(request.reply, {}));
  if (request.naming && !request.naming->names.ids.empty()) {
    request.naming->named_through = appended.last;
    answer_once_durable(request);
  }
  // Copies go on under disk pressure, by a reading of the volume that may lack the batch before them.
  if (request.always_sync || request.returns) committer.keep_room(log);
  unanswered_.push_back(
      {appended.end_offset, request.reply, request.more_may_follow, count, body_bytes, request.since, first_id});
  if (request.always_sync || shared_.durable_mode()) committer.want_barrier(log);
  if (shared_.durable_mode()) return;
  schedule_sync();
  sync_if_due(now);
}

// Bodies stay in memory while a Channel may come to them before they are dropped: one whose backlog fits into the cache; once
// none does, into half of it. Without a Channel nobody comes; the first one will begin with the oldest message. Looked at anew
// after 1 MiB, a second or a new Channel.
void Publisher::look_for_readers(const Publish& request, Now now) {
  constexpr std::uint64_t kLookBytes = 1 << 20;
  if (request.bytes <= readers_look_.bytes_left && now.mono < readers_look_.again) {
    readers_look_.bytes_left -= request.bytes;
    return;
  }
  readers_look_ = {kLookBytes, now.mono + kSecond};
  const std::uint64_t each = request.bytes / request.bodies.size() + storage::BodyCache::kOverheadPerMessage;
  const std::uint64_t reach = shared_.bodies.budget() / (topic_.disk()->keeps_bodies() ? 1 : 2) / each;
  const Position next = topic_.disk()->next_position();
  const bool readers = std::any_of(topic_.lanes().begin(), topic_.lanes().end(), [&](const auto& entry) {
    return !entry.second->removing && next - std::min(next, entry.second->channel().cursor()) <= reach;
  });
  topic_.disk()->keep_bodies(readers);
}

// False: there are none yet (out_of_ids_), or none any more, and the request was answered.
bool Publisher::take_ids(const Publish& request, MessageId& first_id) {
  switch (shared_.meta->take(request.bodies.size(), first_id)) {
    case storage::MetaStore::Ids::ok:
      return true;
    case storage::MetaStore::Ids::wait:
      out_of_ids_ = true;
      shared_.waiting_for_ids.add(waits_for_ids_);
      return false;
    case storage::MetaStore::Ids::exhausted:
      refuse(request, {Code::sequence_exhausted, "message id space is used up"});
      return false;
  }
  return false;
}

void Publisher::refuse(const Publish& request, const Outcome& outcome) {
  request.reply.answer(shared_.events.published, outcome);
}

void Publisher::refuse_queued(const Outcome& outcome) {
  for (const Publish& request : queue_) refuse(request, outcome);
  queue_.clear();
  shared_.metadata.leave(topic_.metadata);
}

void Publisher::fail_all(const Outcome& outcome) {
  for (const Publish& request : std::exchange(queue_, {})) refuse(request, outcome);
  for (const Unanswered& entry : std::exchange(unanswered_, {})) entry.reply.answer(shared_.events.published, outcome);
  for (const auto& [end_offset, reply] : std::exchange(unsynced_, {})) reply.answer(shared_.events.published, outcome);
  for (const Named& named : std::exchange(named_, {})) shared_.events.published.push_back({named.done.waiter, outcome});
  for (const PublishDone& done : std::exchange(replacing_, {})) shared_.events.published.push_back({done.waiter, outcome});
}

std::uint32_t Publisher::on_advance(Now now) {
  const storage::Committer::LogId log = topic_.disk()->active_log();
  for (; !unsynced_.empty() && unsynced_.front().first <= shared_.committer.durable(log); unsynced_.erase(unsynced_.begin()))
    unsynced_.front().second.answer(shared_.events.published);
  auto named = named_.begin();
  for (; named != named_.end() && named->end_offset <= shared_.committer.durable(log); ++named)
    answer_once_replaced(std::move(named->done));
  named_.erase(named_.begin(), named);
  const std::uint64_t reached = shared_.durable_mode() ? shared_.committer.durable(log) : shared_.committer.written(log);
  std::uint32_t answered = 0;
  while (!unanswered_.empty() && unanswered_.front().end_offset <= reached) {
    const Unanswered& entry = unanswered_.front();
    shared_.metrics.published_messages += entry.messages;
    shared_.metrics.published_bytes += entry.bytes;
    shared_.metrics.publish_ack_us.add_us(microseconds_between(entry.since, now.mono));
    entry.reply.acknowledge(shared_.events.published, entry.first_id);
    if (shared_.durable_mode() && entry.more_may_follow) ++answered;
    unanswered_.pop_front();
  }
  if (topic_.disk()->on_advance()) {
    topic_.expiry.retry();
    topic_.dispatcher.mark_all();
  }
  topic_.unique_log.on_durable();
  topic_.mark();
  return answered;
}

Instant Publisher::sync_deadline() const {
  if (shared_.durable_mode() || topic_.disk() == nullptr) return Instant::never();
  return topic_.disk()->uncovered().oldest + shared_.options.relaxed_sync_interval_ms * kMillisecond;
}

void Publisher::sync_if_due(Now now) {
  if (shared_.durable_mode() || topic_.disk() == nullptr) return;
  const storage::TopicLog::Uncovered waiting = topic_.disk()->uncovered();
  if (waiting.messages == 0) return;
  if (waiting.messages >= shared_.options.relaxed_sync_messages || waiting.bytes >= shared_.options.relaxed_sync_bytes ||
      now.mono >= waiting.oldest + shared_.options.relaxed_sync_interval_ms * kMillisecond)
    shared_.committer.want_barrier(topic_.disk()->active_log());
}

void Publisher::schedule_sync() {
  if (!sync_.listed()) sync_.set(sync_deadline().ns);
}

void Publisher::on_sync_deadline(Now now) {
  sync_.clear();
  sync_if_due(now);
  const Instant next = sync_deadline();  // of what came after a barrier for other reasons
  if (next > now.mono && next != Instant::never()) schedule_sync();
}

// It does not wait for the answers of I4: their dead letter may need the part of the metadata budget that the rotation frees.
bool Publisher::prepare_rotation() {
  const bool has_ids = topic_.unique_log.save();  // I3
  return has_ids && unanswered_.empty() && named_.empty() && shared_.committer.idle(topic_.disk()->active_log());
}

// Until the rotation has run, nothing more is appended.
void Publisher::rotate_when_idle() {
  if (!prepare_rotation()) return shared_.committer.want_barrier(topic_.disk()->active_log());
  rotation_due_ = !topic_.work.may_start(Work::rotation);
  if (!rotation_due_) rotate();
}

void Publisher::rotate() {
  rotation_due_ = false;
  storage::Script& script = topic_.work.new_script(Work::rotation);
  // Writing a large sidecar would stop the Topic for many commits.
  const std::uint64_t sidecar = topic_.disk()->active_sidecar_bytes();
  const bool later = sidecar_may_be_late(shared_, topic_) &&
                     (sidecar > kLateSidecarBytes || early_.due() || io::buggify(shared_.host, "rotation: a late sidecar"));
  // Behind a compacted segment, only the manifest's next position would show the loss of this one.
  if (storage::follows_holes(topic_.manifest->next_position, topic_.manifest->holes_through)) topic_.manifest.write(script);
  topic_.disk()->add_rotation(script, later);
  script.start();
}

void Publisher::on_rotated() {
  topic_.disk()->finish_rotation();
  early_.on_rotated();
  topic_.listeners().segments->on_rotated(topic_);
  note_tail();
  group_requests_ = 0;
  group_bytes_ = 0;
  if (!topic_.disk()->owes_sidecar()) return;
  storage::Script& script = topic_.work.new_script(Work::sidecar);
  topic_.disk()->add_late_sidecar(script);
  script.start();
}

void Publisher::note_tail() {
  early_.note_bytes(topic_.disk() != nullptr ? topic_.disk()->active().bytes : 0);
  shared_.metadata.set_active(topic_.metadata, topic_.disk() != nullptr ? topic_.disk()->active_messages() : 0);
}

}  // namespace rq::queue
