// The settings of a Topic that its owners share: the delivery policy (RELIABLE or TTL_DISCARD) and pauses.
#include <utility>

#include "core/queue/dead_letters.h"
#include "core/queue/topic.h"

namespace rq::queue {
namespace {

void set_policy(storage::Manifest& manifest, const DeliveryPolicy& policy) {
  manifest.ttl_discard = policy.ttl_discard;
  manifest.message_ttl_seconds.reset();
  if (policy.ttl_discard) manifest.message_ttl_seconds = policy.ttl_seconds;
}

}  // namespace

bool Topic::delivers(const ChannelLane& lane) const {
  return !paused() && !lane.channel().paused() && !held({}) && !held(lane.channel().name());
}

// A pause or an unpause ends the wait for the other owners when it runs, so no message slips through between a hold and the pause
// that replaces it. False: the operation is an inherited pause, and a local one has come first.
bool Topic::decide_pause(const Operation& operation) {
  const bool of_topic = operation.action == Admin::pause_topic || operation.action == Admin::unpause_topic;
  if (!inheritance.decide_pause(of_topic ? std::string() : operation.channel)) return !operation.inherited;
  if (operation.inherited)
    shared_.host.log.log(io::Level::info, "pause_inherited",
                         "topic=" + name_ + (of_topic ? "" : " channel=" + operation.channel) + " paused=true");
  shared_.meta->bump_revision();  // the registry says what is pending
  mark_all_lanes();
  return true;
}

// Durable first, in force from then on; answered when nothing is due any more.
bool Topic::configure(Operation& operation, Now now) {
  if (!operation_running_ && operation.policy != policy()) {
    if (!shared_.dead_letters->begin_policy_change(*this)) return false;  // not while a dead letter moves (R04)
    storage::Manifest manifest = manifest_;
    set_policy(manifest, operation.policy);
    manifest.next_position = log_->next_position();
    begin_script(&Topic::on_operated);
    store_manifest(storage::encode_manifest(manifest));
    if (operation.policy.ttl_discard) shared_.dead_letters->drop_intents_of(*this, *script_);
    stored_next_position_ = manifest.next_position;
    operation_running_ = true;
    script_->start();
    return false;
  }
  if (std::exchange(operation_running_, false)) {
    shared_.dead_letters->end_policy_change();
    if (!operation.policy.ttl_discard) ++reliable_epoch_;
    set_policy(manifest_, operation.policy);
    for (const auto& [name, lane] : lanes_)
      for (ConsumerId consumer : lane->consumers)
        shared_.events.policy_changes.push_back({consumer, shared_.events.deliveries.size()});
    if (operation.waiter != kManagedWaiter) shared_.meta->bump_revision();  // a managed operation has its own
    operation.created = true;                                               // changed, at any rate
    retry_discard();
    schedule_discard(log_->oldest_timestamp_after(manifest_.expired_through));
    mark_all_lanes();
  }
  if (discard_due(now)) {
    want_discard();
    return false;
  }
  if (operation.waiter != WaiterId::none) shared_.events.admin.push_back({operation.waiter, {}, operation.created});
  return true;
}

}  // namespace rq::queue
