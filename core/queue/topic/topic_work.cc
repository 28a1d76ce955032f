#include "core/queue/topic/topic_work.h"

#include <utility>

#include "core/queue/topic/topic.h"

namespace rq::queue {

bool TopicWork::may_start(Work work) const {
  if (writing()) return false;
  const Topic& topic = topic_;
  switch (work) {
    case Work::creation:
    case Work::sidecar:
    case Work::rotation:  // Publishes wait for it, so it waits for nothing else.
      return true;
    case Work::expiry:
    case Work::drop:
    case Work::compaction:
    case Work::cancellations:
    case Work::redriven:
      return topic.live() && !topic.removes_prefix() && !topic.operations.running();
    case Work::operation:  // A stream of operations must not starve expiry or publishes.
      if (topic.removes_prefix() || topic.expiry.wanted()) return false;
      return topic.live() ? !topic.publisher.rotation_due() : topic.phase() == Topic::Phase::deleting;
    case Work::eviction:
    case Work::collection:  // The Engine asks again later, so these give way to everything.
      return topic.live() && topic.disk() != nullptr && !topic.removes_prefix() && topic.operations.idle() && !shared_.fault;
  }
  return false;
}

storage::Script& TopicWork::new_script(Work work) {
  RQ_CHECK(!writing());  // I1
  work_ = work;
  script_ = std::make_unique<storage::Script>(shared_.host, this, &TopicWork::on_done,
                                              work == Work::redriven ? nullptr : &shared_.retries);
  return *script_;
}

void TopicWork::on_done(void* self, storage::Script& script) {
  TopicWork& work = *static_cast<TopicWork*>(self);
  work.finished_ = std::move(work.script_);
  work.topic_.mark();
  if (script.failed() && work.work_ != Work::redriven) return work.shared_.set_fault(script.fault());
  switch (work.work_) {
    case Work::creation:
      return work.topic_.on_created();
    case Work::rotation:
      return work.topic_.publisher.on_rotated();
    case Work::sidecar:
      return work.topic_.disk()->finish_late_sidecar();
    case Work::expiry:
      return work.topic_.expiry.on_written();
    case Work::drop:
    case Work::operation:  // It finishes when the Topic advances.
      return;
    case Work::eviction:
      return work.topic_.eviction.on_written();
    case Work::collection:
      return work.topic_.collection.on_written();
    case Work::compaction:
      return work.topic_.listeners().segments->on_written();
    case Work::cancellations:
      return work.topic_.cancelled.on_written();
    case Work::redriven:
      return work.topic_.redriven.on_written(script);
  }
}

}  // namespace rq::queue
