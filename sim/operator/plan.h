// One seed's plan for a RustQueue on Kubernetes: how large it is, what its users change and what goes wrong, as named integers
// that are written as text.
//
//  I1 Each key draws from a stream of its own name: overriding one does not move the others.
#pragma once

#include <cstdint>
#include <span>

#include "core/base/random.h"
#include "sim/kit/plan_text.h"

namespace rq::sim::ops {

struct Plan : WrittenPlan<Plan> {
  std::int64_t nodes = 3, operators = 2, min_brokers = 1;
  std::int64_t safety_ms = 120'000;
  std::int64_t tail_s = 0;        // The producers go on for so long in the settled cluster, beside what stays broken.
  std::int64_t timeout_s = 120;   // of a rollout
  std::int64_t walk = 0;          // so many events in storms (walk.h), instead of safety_ms and the pauses below
  std::int64_t journal = 0;       // 1: storage feature level 3
  std::int64_t raise_ms = 0;      // when the spec gets that level; 0: from the start
  std::int64_t fresh = 0;         // 1: a new installation, instead of one that 0.16.0 has created
  std::int64_t bootstrap_s = 90;  // spec.bootstrapRetentionSeconds
  std::int64_t age_s = 300;       // spec.proxyTcpMaxConnectionAgeSeconds
  std::int64_t follow = 0;        // spec.followOwners, and the administrator of owner_rules.cc
  std::int64_t ctl = 0;           // 1: with `follow`, an administrator uses rustqueuectl (ctl_users.cc); 2: also searches.cc
  std::int64_t console = 0;       // 1: the Console runs; 2: with management
  std::int64_t drill = 0;         // 1: a maintenance in the settled cluster shows how fast discovery and the proxies follow
  std::int64_t lost = 0;          // broken for good in mid-run: 1 a volume, 2 a Node, 3 a discovery Pod, 4 a disk hangs
  std::int64_t planned = 0;       // 1: Brokers change only as planned; 2: Brokers also crash
  std::int64_t home = 0;          // 1: with `planned` and without `declared`, a Topic has a home (homed_topic.cc);
                                  // 2: a user also asks for maintenance on it

  std::int64_t quiet_topic = 0;  // with `follow`. 1: a Topic falls silent while a consumer is away; 2, 3: its first owner too
  std::int64_t shrink = 0;       // with `follow`: the settled cluster gives up a Broker and gets it back (shrink_drill.cc)
  std::int64_t replay = 0;       // with `shrink` and without `declared`: that Broker has a replay window of a day
  std::int64_t linger = 0;       // so many events meet a scale-down that cannot end (waiting_scale_down.cc)
  std::int64_t secure = 0;       // with `linger`: credentials are required beside a scale-down by 1 maxBrokers, 2 a label
  std::int64_t external = 0;  // with `follow`. 1: spec.externalAccess, and a consumer outside (cloud.cc); 2: with a hostTemplate
  std::int64_t balancer_s = 0;  // until a load balancer comes, at most
  std::int64_t missing = 0;     // 1: one load balancer does not come while the faults last; 2: a quota refuses all for a while
  std::int64_t held = 0;        // the fault of sim/cluster/held_fault.h with which the seed ends (held_trial.cc)
  std::int64_t full = 0;        // The seed ends with 1 a full disk, 2 only full ones, 3 a hung one, 4 only hung ones.
  std::int64_t reinstall = 0;   // 1: the settled cluster is removed, and installed again without a level (reinstall.cc)
  std::int64_t declared = 0;    // 1: spec.topics, with floods and rewinds (spec_topics.cc); 2: a crash follows some rewinds
  std::int64_t keep_s = 0;      // how long one of those Topics keeps finished messages
  std::int64_t tune_ms = 0;     // the mean pause between edits of many fields at once (tuning.cc)
  std::int64_t users = 0;      // The seed ends with users and certificates, and so many edits of their Secrets (secret_edits.cc).
  std::int64_t fixed = 0;      // 1: minBrokers and maxBrokers are always equal, as with the chart's queue.replicas
  std::int64_t quiesce_s = 0;  // spec.rollout.quiesceTimeoutSeconds
  std::int64_t network = 0;    // 1: every Node can mount every volume
  std::int64_t webhook = 0;    // bits: 1 mirror, 2 pull policy and requests, 4 sidecar, 8 in workloads too, 16 sidecar last
  std::int64_t collide_ms = 0;  // For so long, other objects have two of the queue's names.

  // Traffic.
  std::int64_t producers = 1, http_producers = 1;
  std::int64_t topics = 1, channels = 1, consumers = 1;  // Channels of each Topic, consumers of each Channel
  std::int64_t bare = 0;                                 // 1: one more Topic has no Channel until the faults end
  std::int64_t publishes = 150;                          // of each producer in bursts, within safety_ms
  std::int64_t defer_ms = 0;                             // of a DPUB, at most
  std::int64_t hold_ms = 0;                              // how long a slow consumer has a message, at most
  std::int64_t fickle = 0;                               // per 1024 deliveries: REQ, TOUCH; a quarter of it: no answer
  std::int64_t lease_ms = 15'000, lookup_ms = 5'000;

  // Delays, at most.
  std::int64_t disk_us = 300;        // of one disk call
  std::int64_t dns_lag_ms = 0;       // until a Broker's name leads to its new Pod
  std::int64_t endpoint_lag_ms = 0;  // until a Service stops or starts routing to a Pod
  std::int64_t secret_lag_s = 60;    // until a running Pod has the new content of a Secret
  std::int64_t fragment = 0;         // 1: reads get random pieces

  // Mean pauses; 0: never.
  std::int64_t absent_ms = 0;     // a consumer goes away for a while
  std::int64_t hang_ms = 0;       // a consumer stands still with its connections open
  std::int64_t scale_ms = 0;      // somebody scales down, or up again
  std::int64_t halt_ms = 0;       // somebody pauses reconciliation for a while
  std::int64_t outage_s = 0;      // the API server is down for this long once the cluster has settled
  std::int64_t rotate_ms = 0;     // somebody replaces the tokens in the Secret
  std::int64_t crash_ms = 0;      // the container of a Broker, discovery, a proxy or the Console is killed
  std::int64_t sync_ms = 0;       // a Broker's fsyncs fail for a moment
  std::int64_t stall_ms = 0;      // a Broker's disk hangs for a while
  std::int64_t door_ms = 0;       // somebody turns external access off, or changes its type, for a while
  std::int64_t blackout_ms = 0;   // a Node loses power while its Broker writes
  std::int64_t spec_ms = 30'000;  // somebody changes the object
  std::int64_t blunder_ms = 0;    // somebody gets something wrong (blunders.h)
  std::int64_t slip_ms = 0;       // somebody deletes a PVC, or asks for an impossible size or reserve
  std::int64_t surge_ms = 0;      // a node pool replaces a Node; only with `network`
  std::int64_t reap_ms = 0;       // a cloud deletes a dead Node, and later adds another; only with `network`
  std::int64_t renew_ms = 0;      // the Brokers and the proxy have certificates, and one is renewed, at times without its names
  std::int64_t node_ms = 0;       // a Node dies, freezes, comes back, gets or loses its label
  std::int64_t pod_ms = 0;        // a Pod is deleted or evicted by hand
  std::int64_t child_ms = 0;      // an object of the operator is deleted or edited by hand
  std::int64_t disk_ms = 0;       // a Broker's volume has no room for a while, so that it is not ready and answers
  std::int64_t operator_ms = 0;   // an operator dies, stands still or is cut off
  std::int64_t api_ms = 0;        // the API server dies and comes back
  std::int64_t api_trouble = 0;   // per 1024 requests: late, refused, lost or cut off, each
  std::int64_t overtaken = 0;     // per 1024 writes: the answer arrives behind the watch
  std::int64_t api_lag_ms = 0;    // until a watch tells a change, at most
  std::int64_t skew_s = 0;        // between the wall clocks of two operators

  // The Kodo migration (kodo_migration.cc). It is never drawn, because such a seed costs as much as several others.
  std::int64_t kodo = 0;
  std::int64_t kodo_early_ms = 0;   // mean pause until somebody takes a step too early
  std::int64_t kodo_crash_ms = 0;   // mean pause until a Gateway or a Broker dies
  std::int64_t kodo_accidents = 0;  // in the whole seed: the loss of a discovery Pod, its Deployment, a Node or the API server
  std::int64_t kodo_ambushes = 0;   // in the whole seed: a Gateway dies just as a Broker is drained
  std::int64_t kodo_edit_s = 0;     // so long after the first advertisement, somebody edits the discovery Service's selector

  bool gets_default_level() const { return fresh != 0 && journal != 0 && raise_ms == 0; }  // Its spec has none.
  void fit_kodo();  // removes what would keep the migration from ending, and stretches the other faults over its length

  static Plan draw(const Random& random);
  static std::span<const Key> keys();
};

}  // namespace rq::sim::ops
