#include "core/queue/topic/expiry.h"

#include <utility>

#include "core/base/probe.h"
#include "core/queue/topic/prefix_removal.h"
#include "core/queue/topic/topic.h"

namespace rq::queue {
namespace {
constexpr std::uint64_t kPassMessagesMax = 65'536;
}  // namespace

Expiry::Expiry(Shared& shared, Topic& topic) : shared_(shared), topic_(topic), scheduled_(shared.expiries, topic.id()) {}

std::int64_t Expiry::ttl_ns() const {
  std::int64_t ns = 0;
  return __builtin_mul_overflow(topic_.policy().ttl_seconds, kSecond, &ns) ? kNever : ns;
}

std::int64_t Expiry::time_of(std::int64_t timestamp_ns) const {
  if (!topic_.policy().ttl_discard) return kNever;
  std::int64_t at = 0;
  return __builtin_add_overflow(timestamp_ns, ttl_ns(), &at) ? kNever : at;
}

std::int64_t Expiry::cutoff_ns(Now now) const { return topic_.policy().ttl_discard ? now.wall.ns - ttl_ns() : INT64_MIN; }

Instant Expiry::lease_limit(std::int64_t timestamp_ns, Now now) const {
  const std::int64_t at = time_of(timestamp_ns);
  std::int64_t limit = 0;
  if (at == kNever || __builtin_sub_overflow(at, now.wall.ns, &limit) || __builtin_add_overflow(limit, now.mono.ns, &limit))
    return Instant::never();
  return Instant{limit};
}

void Expiry::schedule() { schedule_for(topic_.log()->oldest_timestamp_after(topic_.manifest->expired_through)); }

void Expiry::schedule_for(std::int64_t timestamp_ns) {
  due_at_ = !topic_.live() || timestamp_ns == kNever ? kNever : time_of(timestamp_ns);
  due_at_ == kNever ? scheduled_.clear() : scheduled_.set(due_at_);
}

void Expiry::on_publish() {
  if (topic_.policy().ttl_discard && due_at_ == kNever) schedule();
}

void Expiry::on_new_policy() {
  if (!topic_.policy().ttl_discard) ++reliable_epoch_;
  retry();
  schedule();
}

void Expiry::want() {
  if (!std::exchange(wanted_, true)) topic_.mark();  // otherwise it waits for a script, whose end marks the Topic
}

void Expiry::pump_if_due(Now now) {
  if (!due(now)) return;
  wanted_ = true;
  pump(now);
}

void Expiry::pump(Now now) {
  if (step_ == Step::idle) {
    wanted_ = wanted_ && topic_.live() && topic_.policy().ttl_discard;
    if (!wanted_ || !topic_.work.may_start(Work::expiry)) return;
    wanted_ = false;
    cutoff_ns_ = cutoff_ns(now);
    step_ = Step::searching;
    scheduled_.clear();
  }
  if (step_ == Step::searching) {
    if (!topic_.log()->expired_prefix(topic_.manifest->expired_through, cutoff_ns_, kPassMessagesMax, prefix_)) return;
    if (prefix_.count == 0) {
      ran_dry_ = true;
      return end();
    }
    RQ_SOMETIMES(true, "topic: messages expire");
    topic_.memory.end_opening();
    PrefixRemoval(topic_, prefix_.through).release(now);
    step_ = Step::releasing;
  }
  if (step_ == Step::releasing && !topic_.work.writing() && PrefixRemoval(topic_, prefix_.through).released()) store();
}

void Expiry::store() {
  storage::Script& script = topic_.work.new_script(Work::expiry);
  PrefixRemoval(topic_, prefix_.through).move_boundary(script, prefix_.count);
  script.start();
  step_ = Step::storing;
}

void Expiry::on_written() {
  topic_.manifest.confirm();
  topic_.memory.drop_unheld(prefix_.through);
  shared_.metrics.ttl_discarded_messages += prefix_.count;
  shared_.host.log.log(io::Level::debug, "ttl_pass",
                       "topic=" + topic_.name() + " through_position=" + std::to_string(prefix_.through) +
                           " messages=" + std::to_string(prefix_.count));
  end();
}

void Expiry::end() {
  step_ = Step::idle;
  // What was published since the search is not in its answer.
  prefix_.next_timestamp_ns == kNever ? schedule() : schedule_for(prefix_.next_timestamp_ns);
  topic_.dispatcher.mark_all();  // deliveries waited, and an operation may
}

}  // namespace rq::queue
