#include "core/queue/topic/eviction.h"

#include <algorithm>
#include <string>

#include "core/queue/topic/prefix_removal.h"
#include "core/queue/topic/topic.h"

namespace rq::queue {

void Eviction::start() {
  if (!topic_.work.may_start(Work::eviction)) return;
  if (topic_.disk()->oldest_sealed() == nullptr) {
    if (topic_.log()->stored_messages() == 0 || !topic_.publisher.prepare_rotation()) return;
    topic_.publisher.rotate();
  } else {
    if (oldest_is_read()) return;
    topic_.mark();
  }
  step_ = Step::sealing;
}

bool Eviction::oldest_is_read() const {
  const storage::SegmentInfo* oldest = topic_.disk()->oldest_sealed();
  return topic_.disk()->leased() == oldest || topic_.retention.lowest_read() <= oldest->last_position;
}

void Eviction::pump(Now now) {
  if (!running() || topic_.work.writing()) return;
  if (step_ == Step::sealing) return record(now);
  const PrefixRemoval removal(topic_, audit_.through_position);
  if (step_ == Step::recording) removal.release(now);
  step_ = Step::releasing;
  if (removal.released() && !oldest_is_read()) remove();  // by now only statistics can look at a page of it
}

void Eviction::record(Now now) {
  const storage::SegmentInfo& victim = *topic_.disk()->oldest_sealed();
  since_ = now.mono;
  audit_ = {.topic = topic_.name(),
            .first_position = victim.first_position,
            .through_position = victim.last_position,
            .messages = victim.message_count,
            .segment = shared_.paths.segment(topic_.name(), victim.base),
            .created_at_ms = std::max<std::int64_t>(0, now.wall.ms())};
  storage::Script& script = topic_.work.new_script(Work::eviction);
  topic_.manifest.write(script);
  script.replace_file(storage::audit_path(shared_.paths, audit_), storage::encode_audit(audit_));
  if (topic_.manifest->unrouted_from) PrefixRemoval(topic_, victim.last_position).move_boundary(script);
  script.start();
  step_ = Step::recording;
}

void Eviction::remove() {
  storage::Script& script = topic_.work.new_script(Work::eviction);
  topic_.disk()->collect(1, script);
  for (const auto& [name, lane] : topic_.lanes()) lane->channel().drop_absent(*topic_.disk());
  script.start();
  step_ = Step::removing;
}

void Eviction::on_written() {
  if (step_ == Step::recording) return topic_.manifest.confirm();
  step_ = Step::idle;
  topic_.expiry.schedule();
  topic_.dispatcher.mark_all();
  shared_.metrics.gc_us.add_us(microseconds_between(since_, shared_.host.clock.now()));
  ++shared_.metrics.protective_evictions;
  shared_.metrics.protective_evicted_messages += audit_.messages;
  if (audit_.messages > 0) shared_.metrics.evicted_at_ms = shared_.host.clock.wall().ms();
  shared_.host.log.log(io::Level::warn, "eviction",
                       "topic=" + topic_.name() + " through_position=" + std::to_string(audit_.through_position) +
                           " messages=" + std::to_string(audit_.messages));
}

}  // namespace rq::queue
