#include "sim/operator/plants.h"

namespace rq::sim::ops {

// For the bugs that a story or a drill reaches by itself: little traffic, and nothing else happens.
#define RQ_SMALL_AND_CALM                                                                                                      \
  "follow=1 nodes=2 operators=1 bootstrap_s=5 lookup_ms=3000 producers=1 http_producers=0 topics=1 channels=1 consumers=1 "    \
  "publishes=20 defer_ms=0 bare=0 console=0 drill=0 lost=0 outage_s=0 spec_ms=0 scale_ms=0 blunder_ms=0 slip_ms=0 surge_ms=0 " \
  "collide_ms=0 halt_ms=0 rotate_ms=0 node_ms=0 pod_ms=0 child_ms=0 disk_ms=0 crash_ms=0 sync_ms=0 blackout_ms=0 api_ms=0 "    \
  "operator_ms=0 absent_ms=0 hang_ms=0 dns_lag_ms=0 quiet_topic=0 shrink=0 ctl=0 "
#define RQ_DECLARED RQ_SMALL_AND_CALM "follow=0 declared=1 keep_s=40 safety_ms=60000 "
#define RQ_CALM_KODO                                                                                                          \
  "kodo=1 kodo_early_ms=0 kodo_crash_ms=0 kodo_accidents=0 kodo_ambushes=0 kodo_edit_s=0 operators=1 channels=1 consumers=1 " \
  "lookup_ms=10000 fragment=0 api_trouble=0 operator_ms=0 pod_ms=0 disk_ms=0 sync_ms=0 "

const std::vector<Plant>& plants() {
  constexpr const char* kCtlPlan =
      "ctl=1 follow=1 console=0 lost=0 child_ms=0 blunder_ms=0 node_ms=0 spec_ms=0 api_ms=0 operator_ms=0 nodes=3 scale_ms=0 "
      "disk_ms=0 api_trouble=0 crash_ms=100000 safety_ms=180000 publishes=0 http_producers=0 topics=1";
  static const std::vector<Plant> all = {
      {"ignore_the_unready", "a Broker is replaced while another one is not ready",
       "nodes=3 spec_ms=10000 disk_ms=15000 min_brokers=1", 200},
      {"replace_without_drain", "a Broker is deleted before it let go of its messages",
       "nodes=3 spec_ms=15000 hold_ms=10000 producers=2", 200},
      {"remove_with_messages", "a Broker goes for good while it has messages",
       "nodes=3 node_ms=15000 hold_ms=10000 producers=2 console=0 lost=0 absent_ms=10000 scale_ms=20000 min_brokers=1 "
       "blunder_ms=0 spec_ms=0 bootstrap_s=5 follow=0 slip_ms=0 surge_ms=0 bare=0 api_ms=0 operator_ms=0",
       200},
      {"forget_a_drain", "a Broker stays out of service when its step is given up",
       "nodes=3 spec_ms=3000 hold_ms=10000 producers=2 blunder_ms=0 node_ms=0 pod_ms=0 safety_ms=120000", 200},
      {"write_without_leading", "an operator goes on after it lost the lead", "operators=2 operator_ms=15000", 200},
      {"lower_the_level", "the level of the data format follows the object down", "spec_ms=5000", 200},
      {"delete_orphans", "the claims of removed Brokers are deleted", "nodes=3 node_ms=15000", 200, 6},
      {"replace_two", "two Brokers are replaced at once", "nodes=3 spec_ms=15000", 200},
      {"believe_a_late_answer", "an answer that arrives behind the watch brings back a deleted object",
       "overtaken=500 spec_ms=10000 operator_ms=0 api_ms=0 api_trouble=0", 200},
      {"trust_the_image", "an image is rolled out although its probe failed", "spec_ms=5000 blunder_ms=10000", 200, 5},
      {"ignore_the_silent", "the Brokers' objects change while one of them does not answer",
       "nodes=3 spec_ms=5000 node_ms=10000 blunder_ms=0", 200},
      {"ignore_the_volumes", "the Brokers' objects change while volumes are not as they should be", "spec_ms=3000 node_ms=0",
       200},
      {"forget_a_failure", "a preflight takes the place of a rollout's failure",
       "timeout_s=60 disk_ms=10000 pod_ms=60000 spec_ms=0", 200, 5},
      {"time_out_a_pause", "a paused rollout runs out of time",
       "nodes=3 timeout_s=60 spec_ms=20000 node_ms=0 pod_ms=0 disk_ms=0 blunder_ms=0 "
       "console=0 lost=0 publishes=50 safety_ms=400000 scale_ms=0 halt_ms=0 rotate_ms=0",
       200, 3},
      {"repeat_history", "an operation enters the history twice", "spec_ms=10000", 200},
      {"stamp_every_condition", "conditions get a new time in every pass", "", 200},
      {"claim_the_newest", "the status names a generation that the pass has not read", "spec_ms=3000 overtaken=500", 200},
      {"delete_a_stranger", "somebody's Pod is deleted as an old probe", "spec_ms=5000 blunder_ms=3000", 200},
      {"take_any_tokens", "equal and blank tokens will do", "blunder_ms=3000", 200},
      {"mend_any_secret", "a user's Secret gets the token that it lacks", "blunder_ms=3000", 200},
      {"read_as_admin", "Brokers are asked with the admin token", "", 200},
      {"advertise_without_gateways", "discovery enters Kodo mode before the Gateways are Ready", "kodo=1", 200},
      {"switch_before_ready", "the discovery Service selects Pods that are not Ready", "kodo=1", 200},
      {"skip_the_grace", "a Broker is drained during the grace period of the Kodo cutover", "kodo=1", 200},
      {"capture_the_nonce_early", "a nonce from before the advertisement confirms the restart of Kodo",
       "kodo=1 kodo_early_ms=200000 kodo_accidents=0", 200, 3},
      {"decommission_unconfirmed", "the Kodo profile is removed without a confirmation", "kodo=1 kodo_early_ms=20000", 200},
      {"remove_gateways_first", "the Gateways are deleted while discovery advertises them", "kodo=1 kodo_accidents=0", 200},
      {"write_next_door", "Events go to another namespace", "", 200},
      {"relay_the_first_rejection", "the proxy passes E_DRAINING on although another Broker is ready",
       "planned=1 console=0 dns_lag_ms=0 api_ms=0 api_trouble=0 producers=2", 200},
      {"forget_the_older_secret", "discovery gets a new Secret before the Brokers have it",
       "planned=1 console=0 dns_lag_ms=0 api_ms=0 api_trouble=0 producers=2 halt_ms=10000 hold_ms=10000 quiesce_s=0", 200, 3},
      {"move_without_waiting", "the proxy changes Brokers while responses are outstanding",
       "planned=1 console=0 dns_lag_ms=0 api_ms=0 api_trouble=0 producers=2 age_s=1 disk_us=8000", 200},
      {"leak_retry_budget", "the proxy does not return the budget of a publish that it retried",
       "planned=1 console=0 dns_lag_ms=0 api_ms=0 api_trouble=0 producers=2", 200, 2},
      {"resend_unanswered_publish", "the proxy sends a TCP publish to a second Broker when the first one crashes",
       "planned=2 console=0 dns_lag_ms=0 api_ms=0 api_trouble=0 producers=2 disk_us=8000 publishes=400", 200, 5},
      {"close_idle_client_of_a_lost_broker", "the proxy closes a client that had nothing outstanding when its Broker crashed",
       "planned=2 console=0 dns_lag_ms=0 api_ms=0 api_trouble=0 producers=2", 200, 2},
      {"ignore_a_terminating_claim", "a Pod is replaced although its PVC is being deleted",
       "nodes=2 slip_ms=20000 spec_ms=0 pod_ms=0 "
       "blunder_ms=0 lost=0 halt_ms=0 api_ms=0 operator_ms=0 api_trouble=0 console=0 outage_s=0 crash_ms=0 sync_ms=0 "
       "blackout_ms=0 disk_ms=0 publishes=20 collide_ms=0 bare=0 surge_ms=0 node_ms=0 scale_ms=0",
       200},
      {"keep_a_failed_request", "a PVC keeps a request that it cannot reach",
       "nodes=1 slip_ms=10000 spec_ms=0 node_ms=0 pod_ms=0 blunder_ms=0 lost=0 halt_ms=0 api_ms=0 operator_ms=0", 200},
      {"wait_for_the_ailing", "a corrected value never reaches an unready Broker",
       "nodes=2 slip_ms=10000 spec_ms=0 node_ms=0 pod_ms=0 blunder_ms=0 lost=0 halt_ms=0 api_ms=0 operator_ms=0", 200, 5},
      {"ignore_the_nodes", "a Broker is replaced although its Node lost the label",
       "nodes=3 network=0 bootstrap_s=5 slip_ms=90000 spec_ms=0 pod_ms=0 safety_ms=200000 min_brokers=1 "
       "hold_ms=0 absent_ms=0 hang_ms=0 defer_ms=0 fickle=0 "
       "blunder_ms=0 lost=0 halt_ms=0 api_ms=0 operator_ms=0 api_trouble=0 console=0 outage_s=0 crash_ms=0 sync_ms=0 "
       "blackout_ms=0 disk_ms=0 publishes=20 collide_ms=0 bare=0 surge_ms=0 node_ms=0 scale_ms=0",
       200},
      {"keep_the_surge_broker", "an evicted Broker waits for ever for the Node that a spare one took",
       "follow=0 nodes=2 network=1 surge_ms=30000 spec_ms=0 scale_ms=0 node_ms=0 pod_ms=0 blunder_ms=0 lost=0 halt_ms=0 api_ms=0 "
       "operator_ms=0",
       200},
      {"delete_without_notice", "a Broker is deleted as soon as it is quiet",
       "nodes=2 rotate_ms=30000 node_ms=0 pod_ms=0 blunder_ms=0 lost=0 halt_ms=0 api_ms=0 operator_ms=0", 200},
      {"lift_a_maintenance", "a maintenance ends when another Broker restarts",
       "nodes=4 spec_ms=1500 pod_ms=4000 slip_ms=0 safety_ms=120000 "
       "blunder_ms=0 lost=0 halt_ms=0 api_ms=0 operator_ms=0 api_trouble=0 console=0 outage_s=0 crash_ms=0 sync_ms=0 "
       "blackout_ms=0 disk_ms=0 publishes=20 collide_ms=0 bare=0 surge_ms=0 node_ms=0 scale_ms=0",
       200},
      {"fail_after_an_outage", "an outage without a rollout leaves the phase RolloutFailed",
       "nodes=2 timeout_s=10 disk_ms=30000 spec_ms=0 node_ms=0 pod_ms=0 blunder_ms=0 lost=0 halt_ms=0 api_ms=0 operator_ms=0",
       200},
      {"trust_the_revision", "a Broker keeps a configuration that it read during a reverted rollout",
       "nodes=2 slip_ms=15000 crash_ms=5000 spec_ms=0 node_ms=0 pod_ms=0 blunder_ms=0 lost=0 halt_ms=0 api_ms=0 operator_ms=0",
       200, 36},
      {"adopt_a_stranger", "somebody's Service is taken over", "nodes=1 collide_ms=20000", 200},
      {"fight_the_webhook", "every pass undoes what admission changed", "nodes=1 webhook=11 lost=0", 200},
      {"wait_for_the_sidecar", "the image's check waits for a sidecar to end", "nodes=1 webhook=4 lost=0", 200},
      {"remove_with_deferred", "a Broker counts as empty while it has deferred messages",
       "nodes=3 min_brokers=1 scale_ms=30000 defer_ms=90000 topics=1 channels=1 http_producers=1 bare=0 console=0 follow=0 "
       "lost=0 "
       "spec_ms=0 node_ms=0 blunder_ms=0 slip_ms=0 surge_ms=0 collide_ms=0 disk_ms=0",
       200},
      {"remove_without_channels", "a Broker counts as empty while a Topic without Channels has messages",
       "nodes=3 min_brokers=1 scale_ms=30000 defer_ms=0 bootstrap_s=5 topics=1 http_producers=1 bare=1 spec_ms=0 "
       "console=0 follow=0 lost=0 node_ms=0 blunder_ms=0 slip_ms=0 surge_ms=0 collide_ms=0 disk_ms=0",
       200},
      {"skip_canary_approval", "a rollout goes on although its canary is not approved",
       "nodes=3 spec_ms=15000 scale_ms=0 safety_ms=180000 publishes=50 "
       "console=0 follow=0 lost=0 node_ms=0 blunder_ms=0 slip_ms=0 surge_ms=0 collide_ms=0 disk_ms=0",
       200},
      {"stop_without_the_api_server", "discovery polls nobody without a fresh EndpointSlice list", "outage_s=20", 10},
      {"pick_the_first_broker", "the proxy always picks the first Broker", "", 200},
      {"acknowledge_before_barrier", "a Broker acknowledges a publish before its fsync", "", 200},
      {"ignore_listed_channels", "a Broker keeps nothing for a Channel that only others have",
       "follow=1 console=0 lost=0 child_ms=0 blunder_ms=0 node_ms=0 spec_ms=0 api_ms=0 operator_ms=0 nodes=3 "
       "bootstrap_s=5 channels=2 consumers=1 absent_ms=2000 safety_ms=120000",
       40},
      {"register_provisional_channels", "a provisional Channel is in the registry",
       "follow=1 console=0 lost=0 child_ms=0 blunder_ms=0 node_ms=0 spec_ms=0 api_ms=0 operator_ms=0 nodes=3 "
       "safety_ms=180000 scale_ms=0",
       40},
      {"create_listed_channels", "a listed Channel is created at once",
       "follow=1 console=0 lost=0 child_ms=0 blunder_ms=0 node_ms=0 spec_ms=0 api_ms=0 operator_ms=0 nodes=3 "
       "safety_ms=180000 scale_ms=0",
       40},
      {"provisional_takes_the_backlog", "the removal of a provisional Channel empties its Topic",
       "follow=1 console=0 lost=0 child_ms=0 blunder_ms=0 node_ms=0 spec_ms=0 api_ms=0 operator_ms=0 nodes=3 "
       "safety_ms=180000 scale_ms=0",
       40},
      {"empty_ignores_its_tail", "a repeated empty removes newer messages",
       "follow=1 console=0 lost=0 child_ms=0 blunder_ms=0 node_ms=0 spec_ms=0 api_ms=0 operator_ms=0 nodes=3 "
       "scale_ms=0",
       40},
      {"redrive_empties_newer_letters", "a redrive removes letters that it has not moved",
       "follow=1 console=0 lost=0 child_ms=0 blunder_ms=0 node_ms=0 spec_ms=0 api_ms=0 operator_ms=0 nodes=3 "
       "scale_ms=0",
       40},
      {"boundary_ignores_provisional_channels", "deleting the last ordinary Channel discards what provisional ones hold",
       kCtlPlan, 60},
      {"topic_empty_takes_provisional_channels", "/topic/empty empties provisional Channels", kCtlPlan, 60},
      {"new_channel_gets_redriven_copies", "a Channel that becomes ordinary gets the copies of another one's redrive", kCtlPlan,
       60},
      {"purge_spares_provisional_channels", "purged letters stay in a provisional Channel", kCtlPlan, 60},
      {"pause_spares_provisional_channels", "a provisional Channel confirms a pause and forgets it", kCtlPlan, 60},
      {"skip_the_hand_over", "a leaving Broker's Channels are not created elsewhere",
       "follow=1 console=0 lost=0 child_ms=0 blunder_ms=0 node_ms=0 spec_ms=0 api_ms=0 operator_ms=0 nodes=3 "
       "min_brokers=1 bootstrap_s=5 bare=0 scale_ms=15000",
       40},
      {"collect_past_a_provisional_channel", "garbage collection ignores provisional Channels",
       RQ_SMALL_AND_CALM "quiet_topic=1 safety_ms=60000", 20},
      {"trust_incomplete_answers", "an answer of discovery that lacks a Broker counts as complete",
       RQ_SMALL_AND_CALM "quiet_topic=2 safety_ms=80000", 20},
      {"review_by_incomplete_answers", "two answers that lack a Broker remove the provisional Channels that only it has",
       RQ_SMALL_AND_CALM "quiet_topic=3 safety_ms=120000", 20},
      {"retain_the_channels", "a removed Broker keeps its Channels on its volume", RQ_SMALL_AND_CALM "shrink=1 safety_ms=15000",
       20},
      {"deliver_while_frozen", "a frozen Broker goes on delivering",
       RQ_SMALL_AND_CALM "follow=0 defer_ms=10000 publishes=200 rotate_ms=10000 secret_lag_s=5 safety_ms=60000", 20},
      {"publish_over_http_in_a_drain", "a draining Broker takes HTTP publishes",
       RQ_SMALL_AND_CALM "follow=0 http_producers=1 publishes=200 rotate_ms=10000 secret_lag_s=5 safety_ms=60000", 20},
      {"stay_handed_over", "a Broker whose removal was called off goes on refusing SUB",
       RQ_SMALL_AND_CALM "shrink=2 safety_ms=15000", 20},
      {"shun_handed_over_channels", "a Broker whose removal was called off keeps nothing for its former Channels for a while",
       RQ_SMALL_AND_CALM "shrink=2 safety_ms=15000 channels=2 lookup_ms=20000", 40},
      {"ignore_if_tail", "a late deletion of a hand-over is obeyed although the Broker has newer messages",
       RQ_SMALL_AND_CALM "shrink=2 safety_ms=15000", 20},
      {"empty_a_frozen_broker", "a Broker that a rollout has frozen stays frozen in a scale-down",
       RQ_SMALL_AND_CALM "shrink=3 safety_ms=15000", 20},
      {"store_what_a_full_topic_refuses", "a publish that a full Topic refuses is stored all the same", RQ_DECLARED, 20},
      {"drop_instead_of_refusing", "a Topic that should refuse drops its oldest messages", RQ_DECLARED, 20},
      {"ignore_declared_channels", "a declared Channel is created only by its first consumer", RQ_DECLARED, 20},
      {"rewind_over_a_full_wal", "a crash undoes a rewind", RQ_DECLARED "declared=2 keep_s=3600", 20},
      {"keep_history_in_a_drain", "a scale-down waits for the history of a Topic",
       RQ_DECLARED "follow=1 shrink=1 keep_s=3600 safety_ms=25000", 20},
      {"trust_the_written_topics", "TopicsApplied follows the ConfigMap and not the Brokers", RQ_DECLARED, 20},
      {"find_trusts_the_cursor", "find calls every message finished that its Channel has met",
       RQ_SMALL_AND_CALM "ctl=2 follow=0 defer_ms=5000 safety_ms=60000", 20},
      {"disrupt_without_a_gateway", "a Broker is replaced while a Gateway is down", RQ_CALM_KODO "kodo_ambushes=2", 20},
      {"forget_an_edited_selector", "the grace period goes on although the Service led to the Brokers meanwhile",
       RQ_CALM_KODO "kodo_edit_s=10", 20},
      {"list_brokers_too_early", "discovery leaves Kodo mode before the Brokers have left the profile", RQ_CALM_KODO, 20},
  };
  return all;
}

#undef RQ_SMALL_AND_CALM
#undef RQ_DECLARED
#undef RQ_CALM_KODO

}  // namespace rq::sim::ops
