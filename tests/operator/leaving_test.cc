// A scale-down that waits for its Broker's backlog holds up nothing else.
#include "core/operator/pass/leaver.h"
#include "tests/operator/incident.h"
#include "tests/operator/scene.h"

namespace rq::op {
namespace {

class Leaving : public Incident {
 protected:
  // The highest of `brokers` gets a message that is due in 30 days and has a consumer, and its Node loses the label.
  void begin(int brokers = 3, std::string_view more = "") {
    install(fmt::format(R"(,"maxBrokers":{},"brokerConfig":{{"queue.max_defer_ms":"31d"}}{})", brokers, more));
    last = fmt::format("q-{}", brokers - 1);
    consumer = connect(last);
    consumer->sub("reminders", "mail");
    const auto producer = connect(last);
    producer->dpub("reminders", std::int64_t{30} * 86'400'000, "later");
    ASSERT_EQ(producer->answer().payload, "OK");
    brokers == 3 ? label(node_of(last), false) : change(R"({"maxBrokers":1})");
    ASSERT_TRUE(stalls("BacklogNotDue", 60)) << story();
  }
  bool drains(std::string_view pod) {
    const auto* broker = k8s.program<broker::Broker>(pod);
    return broker != nullptr && broker->draining();
  }
  // False if the leaving Broker takes publishes or is frozen before `condition` holds.
  bool stays_drained_until(const std::function<bool()>& condition, std::int64_t seconds = 300) {
    const auto fails = [&] { return !drains(last) || k8s.program<broker::Broker>(last)->frozen(); };
    return world.run_until([&] { return fails() || condition(); }, seconds * kSecond) && !fails();
  }
  bool rolls_to_rq2() {
    const auto has_it = [&](std::string_view pod) { return k8s.ready(pod) && image(pod) == "rq:2"; };
    return stays_drained_until([&] { return has_it("q-0") && status("phase") == "Draining"; });
  }
  bool is_replaced_drained() {
    const auto serves = [&] { return k8s.program<broker::Broker>(last) != nullptr && !drains(last); };
    const auto done = [&] { return drains(last) && image(last) == "rq:2" && status("phase") == "Draining"; };
    return world.run_until([&] { return serves() || done(); }, 300 * kSecond) && done();
  }
  void keep_its_node() {
    change(R"({"maxBrokers":2})");
    label(node_of(last), true);
  }
  void secure() {
    put("Secret", R"({"metadata":{"name":"tls"},"stringData":{"tls.crt":"c","tls.key":"k","ca.crt":"a"}})");
    change(R"({"requireCredentials":true,"clientTlsSecretName":"tls","clientTls":{"clientAuth":"require-verify"}})");
  }
  bool evicts(std::string_view pod) { return k8s.store().evict(place("Pod", pod), {}, write()).status < 300; }
  std::string_view excluded() { return excluded_from(*k8s.find("PodDisruptionBudget", "q-brokers")); }
  // A consumer of q-1 keeps a message for longer than a timeout of 60 s.
  void fail_rollout() {
    const auto holder = connect("q-1");
    holder->send("SUB t c\nRDY 1\n");
    publish("q-1", "t");
    const std::string id = holder->message().value().id;
    change(R"({"image":"rq:2"})");
    for (int i = 0; i < 9 && status("phase") != "RolloutFailed"; ++i) {
      holder->send(fmt::format("TOUCH {}\n", id));
      world.run_for(10 * kSecond);
    }
    ASSERT_EQ(status("phase"), "RolloutFailed") << story();
    holder->fin(id);
  }
  void expect_failure_until_retry() {
    world.run_for(200 * kSecond);
    EXPECT_EQ(status("phase"), "RolloutFailed") << story();
    EXPECT_EQ(image("q-1"), "rq:1");
    expect_no_writes();
    change(R"({"rollout":{"retryNonce":"1","timeoutSeconds":600}})");
    EXPECT_TRUE(world.run_until([&] { return k8s.ready("q-1") && image("q-1") == "rq:2"; }, 300 * kSecond)) << story();
  }
  // Returns the Node, which stays cordoned.
  std::string drain_node_of(std::string_view pod) {
    const std::string node = node_of(pod);
    world.run_for(20 * kSecond);
    cordon(node, true);
    EXPECT_TRUE(evicts(pod));
    world.run_for(90 * kSecond);
    EXPECT_EQ(node_of(pod), "");
    return node;
  }
  bool others_get_rq2() {
    change(R"({"image":"rq:2"})");
    world.run_for(300 * kSecond);
    return k8s.ready("q-0") && k8s.ready("q-1") && image("q-0") + image("q-1") == "rq:2rq:2";
  }

  std::string last;
  std::unique_ptr<sim::Client> consumer;
};

TEST_F(Leaving, a_far_due_time_names_the_ways_out_and_the_label_calls_it_off) {
  begin();
  for (const char* part :
       {"reminders/mail: 1", "is due by", "empty the Channel", "--broker q-2", "give 3 Nodes the label rustqueue.io/eligible"})
    EXPECT_NE(condition("Stalled", "message").find(part), std::string::npos) << condition("Stalled", "message");
  EXPECT_EQ(warnings("BacklogNotDue").size(), 1U);
  expect_no_writes();
  label(node_of(last), true);
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(condition("ScalingDown", "status"), "False");
  EXPECT_EQ(excluded(), "");
}

TEST_F(Leaving, an_upgrade_completes_on_the_others) {
  begin();
  change(R"({"image":"rq:2"})");
  ASSERT_TRUE(rolls_to_rq2()) << story();
  EXPECT_EQ(image("q-1") + image("q-2"), "rq:2rq:1");
  expect_no_writes();
  const Json& rollout = kube::list_at(*k8s.find("RustQueue", "q"), {"status", "operationHistory"}).back();
  EXPECT_EQ(kube::text_at(rollout, {"kind"}), "Rollout");
  EXPECT_EQ(kube::text_at(rollout, {"phase"}), "Completed");
  EXPECT_EQ(condition("ScalingDown"), "OnlyOperation");
  EXPECT_TRUE(says("q-2 keeps its old revision, because it would get no Node back", 1)) << story();
  label(node_of(last), true);
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(image("q-2"), "rq:2");
}

TEST_F(Leaving, left_open_it_stalls_until_its_Node_has_the_label) {
  begin();
  secure();
  ASSERT_TRUE(stalls("BrokerOpen", 300)) << story();
  EXPECT_EQ(warnings("BrokerOpen").size(), 1U);
  keep_its_node();
  world.run_for(60 * kSecond);
  EXPECT_TRUE(k8s.program<broker::Broker>(last)->config().security.tls.required);
  // It is outdated again, but not open.
  label(node_of(last), false);
  change(R"({"maxTopics":77})");
  ASSERT_TRUE(says("q-2 keeps its old revision, because", 300)) << story();
  EXPECT_EQ(condition("Stalled"), "BacklogNotDue");
  EXPECT_TRUE(warnings("ProtectionTurnedOff").empty());
  change(R"({"requireCredentials":null,"clientTlsSecretName":null,"clientTls":null})");
  confirm_turn_off();
  world.run_for(20 * kSecond);
  EXPECT_TRUE(warnings("ProtectionTurnedOff")
                  .at(0)
                  .starts_with("as confirmed, this turns off spec.requireCredentials, spec.clientTlsSecretName"));
}

TEST_F(Leaving, a_pause_or_an_error_ends_its_freeze_and_not_its_drain) {
  begin();
  keep_its_node();
  const auto frozen = [&] { return k8s.program<broker::Broker>(last)->frozen(); };
  for (const char* halt : {R"({"rollout":{"paused":true}})", R"({"clientTlsSecretName":"gone"})"}) {
    change(R"({"image":"rq:2","rollout":{"paused":false}})");
    ASSERT_TRUE(world.run_until(frozen, 300 * kSecond)) << story();
    change(halt);
    world.run_for(30 * kSecond);
    EXPECT_TRUE(drains(last) && !frozen() && image(last) == "rq:1") << story();
  }
  change(R"({"clientTlsSecretName":null})");
  EXPECT_TRUE(is_replaced_drained()) << story();
  expect_no_writes();
}

TEST_F(Leaving, it_starts_in_service_once_reconciliation_is_paused) {
  begin();
  merge("RustQueue", "q", R"({"metadata":{"annotations":{"rustqueue.io/pause-reconciliation":"true"}}})");
  world.run_for(20 * kSecond);
  k8s.crash(last);
  world.run_for(20 * kSecond);
  EXPECT_TRUE(k8s.ready(last));
}

TEST(LeavingBroker, has_a_state_that_follows_from_the_facts) {
  using enum Leaver::State;
  enum class With : std::uint8_t { nothing, its_drain, the_status, no_other, its_maintenance, no_node };
  constexpr ScaleDownFacts kWanted{3, 2}, kBegins{3, 2, false, true, true};
  const std::tuple<ScaleDownFacts, With, Leaver::State> rows[] = {
      {{3, 3}, With::its_drain, none},          {kWanted, With::nothing, none},
      {kWanted, With::no_node, none},           {kBegins, With::nothing, drained},
      {kWanted, With::its_drain, drained},      {kWanted, With::the_status, drained},
      {kBegins, With::no_other, serving},       {kBegins, With::its_maintenance, serving},
      {{3, 2, true}, With::its_drain, serving}, {{3, 2, false, true}, With::no_node, stranded},
  };
  for (int row = 0; const auto& [facts, with, state] : rows) {
    Scene scene;
    scene.settle();
    scene.answers["q-2"].drain->draining = with == With::its_drain;
    scene.brokers[0].ready = scene.brokers[1].ready = with != With::no_other;
    scene.brokers[2].unschedulable = with == With::no_node;
    if (with == With::the_status)
      scene.set_status(R"({"conditions":[{"type":"ScalingDown","status":"True","message":"q-2 is"}]})");
    if (with == With::its_maintenance) scene.set("maintenance", Object{{"broker", "q-2"}, {"enabled", true}});
    const ObjectsByName nodes;
    Observation seen = scene.observe(true);
    seen.nodes = &nodes;
    const Spec spec = read_spec(scene.queue);
    EXPECT_EQ(leaver_of(seen, spec, Placement(seen, spec, facts.current, facts.desired), facts).state, state) << row;
    ++row;
  }
}

TEST_F(Leaving, the_canary_is_one_of_the_others) {
  begin();
  change(R"({"image":"rq:2","rollout":{"requireCanaryApproval":true}})");
  ASSERT_TRUE(stays_drained_until([&] { return status("phase") == "RolloutAwaitingApproval"; })) << story();
  EXPECT_EQ(image("q-0") + image("q-1"), "rq:1rq:2");
  EXPECT_EQ(condition("Stalled"), "BacklogNotDue");
}

TEST_F(Leaving, a_single_other_Broker_is_a_lone_one) {
  begin(2);
  change(R"({"image":"rq:2"})");
  ASSERT_TRUE(stays_drained_until([&] { return status("phase") == "RolloutBlocked"; })) << story();
  EXPECT_FALSE(evicts("q-0"));
  change(R"({"rollout":{"allowLoneBrokerRestart":true}})");
  EXPECT_TRUE(is_replaced_drained()) << story();
}

TEST_F(Leaving, earlier_crashes_of_the_lone_Broker_do_not_end_its_replacement) {
  begin(2, R"(,"rollout":{"allowLoneBrokerRestart":true})");
  for (int i = 0; i < 3; ++i) {
    k8s.crash("q-0");
    world.run_for(60 * kSecond);
  }
  change(R"({"image":"rq:2"})");
  EXPECT_TRUE(is_replaced_drained()) << story();
}

TEST_F(Leaving, a_failed_rollout_stays_failed_across_its_restart) {
  begin(3, R"(,"rollout":{"timeoutSeconds":60})");
  fail_rollout();
  k8s.crash(last);
  world.run_for(200 * kSecond);
  EXPECT_EQ(status("phase"), "RolloutFailed") << story();
  EXPECT_EQ(image("q-1"), "rq:1");
  EXPECT_TRUE(drains(last));
}

TEST_F(Leaving, a_Node_drain_retries_no_failed_rollout) {
  begin(3, R"(,"rollout":{"timeoutSeconds":60})");
  fail_rollout();
  cordon(drain_node_of("q-0"), false);
  expect_failure_until_retry();
}

TEST_F(Leaving, a_maintenance_retries_no_failed_rollout) {
  begin(3, R"(,"rollout":{"timeoutSeconds":60})");
  fail_rollout();
  change(R"({"maintenance":{"broker":"q-0"}})");
  ASSERT_TRUE(reaches("Maintenance", 60)) << story();
  change(R"({"maintenance":null})");
  expect_failure_until_retry();
}

TEST_F(Leaving, scaling_retries_no_failed_rollout) {
  install(R"(,"maxBrokers":2,"rollout":{"timeoutSeconds":60})");
  fail_rollout();
  for (const int brokers : {3, 2}) {
    change(fmt::format(R"({{"maxBrokers":{}}})", brokers));
    world.run_for(200 * kSecond);
    ASSERT_EQ(replicas(), brokers) << story();
  }
  expect_failure_until_retry();
}

TEST_F(Leaving, its_eviction_holds_up_no_rollout_and_loses_nothing) {
  begin();
  const std::string node = drain_node_of(last);
  cordon(node, false);
  ASSERT_TRUE(others_get_rq2()) << story();
  EXPECT_TRUE(says("it needs a labelled Node", 1)) << story();
  EXPECT_EQ(condition("Stalled"), "BrokerUnavailable");
  expect_no_writes();
  change(R"({"maxBrokers":2})");
  label(node, true);
  ASSERT_TRUE(stalls("BacklogNotDue", 120)) << story();
  EXPECT_TRUE(says("reminders/mail: 1")) << story();
}

TEST_F(Leaving, its_eviction_from_the_unlabelled_Node_asks_for_the_label_without_delay) {
  begin();
  world.run_for(20 * kSecond);
  ASSERT_TRUE(evicts(last));
  ASSERT_TRUE(stalls("BrokerUnavailable", 60)) << story();
  EXPECT_NE(condition("Stalled", "message").find("has the label rustqueue.io/eligible"), std::string::npos);
}

TEST_F(Leaving, its_PVC_is_no_orphan_until_a_reinstall_leaves_it_behind_with_a_warning) {
  begin();
  EXPECT_EQ(condition("OrphanedPVCs", "status"), "False");
  EXPECT_TRUE(kube::list_at(*k8s.find("RustQueue", "q"), {"status", "orphanedPvcs"}).empty());
  remove("RustQueue", "q");
  world.run_for(120 * kSecond);
  create(R"({"image":"rq:1","maxBrokers":2})");
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(condition("OrphanedPVCs"), "MayHoldMessages");
  for (const char* part : {"data-q-2, which may hold messages", "spec.maxBrokers (or the chart's queue.replicas) to at least 3"})
    EXPECT_NE(condition("OrphanedPVCs", "message").find(part), std::string::npos) << condition("OrphanedPVCs", "message");
  EXPECT_TRUE(says("data-q-2", 1)) << story();
  EXPECT_EQ(condition("Stalled", "status"), "False");
  merge("PersistentVolumeClaim", "data-q-2", R"({"metadata":{"annotations":{"rustqueue.io/emptied":"true"}}})");
  world.run_for(10 * kSecond);
  EXPECT_EQ(condition("OrphanedPVCs"), "RetainedAfterScaleDown");
}

TEST_F(Leaving, PVCs_that_a_scale_down_has_emptied_get_no_warning) {
  install();
  change(R"({"maxBrokers":1})");
  world.run_for(300 * kSecond);
  EXPECT_EQ(condition("OrphanedPVCs"), "RetainedAfterScaleDown") << story();
  EXPECT_EQ(condition("OrphanedPVCs", "message"), "PVCs of removed Brokers are retained: data-q-1, data-q-2");
  remove("RustQueue", "q");
  world.run_for(120 * kSecond);
  create(R"({"image":"rq:1","maxBrokers":2})");
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(condition("OrphanedPVCs"), "RetainedAfterScaleDown");
  EXPECT_EQ(kube::find(*k8s.find("PersistentVolumeClaim", "data-q-1"), {"metadata", "annotations", kEmptiedAnnotation}), nullptr);
}

TEST_F(Leaving, it_may_be_evicted_in_the_middle_of_a_rollout) {
  begin();
  change(R"({"image":"rq:2","rollout":{"paused":true}})");
  ASSERT_TRUE(reaches("RolloutPaused", 60)) << story();
  drain_node_of(last);
  change(R"({"rollout":{"paused":false}})");
  EXPECT_TRUE(others_get_rq2()) << story();
}

TEST_F(Leaving, its_Node_may_be_drained_before_it_loses_the_label) {
  install();
  label(drain_node_of("q-2"), false);
  world.run_for(20 * kSecond);
  EXPECT_TRUE(others_get_rq2()) << story();
  EXPECT_EQ(replicas(), 3);
  EXPECT_EQ(excluded(), "q-2");
  EXPECT_EQ(condition("ScalingDown"), "OnlyOperation");
}

TEST_F(Leaving, the_status_names_a_Broker_that_waits_for_its_Node) {
  add_network_class();
  begin(3, R"(,"storageClassName":"network")");
  keep_its_node();
  const std::string node = drain_node_of("q-1");
  EXPECT_TRUE(says("q-1 has no Node", 1)) << story();
  EXPECT_EQ(condition("ScalingDown"), "BesideOtherWork");
  EXPECT_TRUE(stalls("BrokerUnavailable", 90)) << story();
  cordon(node, false);
  world.run_for(90 * kSecond);
  EXPECT_EQ(condition("Stalled"), "BacklogNotDue") << story();
  EXPECT_EQ(condition("ScalingDown"), "OnlyOperation");
}

TEST_F(Leaving, a_rollout_waits_while_it_could_take_the_Node_of_another_Broker) {
  add_network_class();
  begin(3, R"(,"storageClassName":"network")");
  drain_node_of(last);
  EXPECT_FALSE(others_get_rq2());
  EXPECT_TRUE(k8s.ready("q-0") && k8s.ready("q-1"));
  EXPECT_TRUE(says("The rollout waits too", 1)) << story();
  EXPECT_EQ(condition("Stalled"), "LeavingBrokerNeedsNode");
  EXPECT_FALSE(evicts("q-1"));
  change(R"({"maxBrokers":2,"rollout":{"paused":true}})");
  add_labelled_node("spare");
  world.run_for(60 * kSecond);
  EXPECT_TRUE(evicts("q-1")) << story();
}

TEST_F(Leaving, one_other_Broker_can_be_evicted_at_a_time) {
  begin();
  world.run_for(20 * kSecond);
  EXPECT_EQ(excluded(), "q-2");
  const std::string before = uid("Pod", "q-0");
  ASSERT_TRUE(evicts("q-0"));
  EXPECT_FALSE(evicts("q-1"));
  EXPECT_TRUE(stays_drained_until([&] { return k8s.ready("q-0") && uid("Pod", "q-0") != before; })) << story();
}

TEST_F(Leaving, its_drain_outlasts_passes_that_stop_early_and_its_own_restart) {
  begin();
  change(R"({"image":"rq:nowhere"})");
  ASSERT_TRUE(stays_drained_until([&] { return status("phase") == "PreflightBlocked"; })) << story();
  k8s.crash(last);
  world.run_for(20 * kSecond);
  change(R"({"image":"rq:1","maxTopics":1,"topics":[{"name":"a"},{"name":"b"}]})");
  ASSERT_TRUE(stays_drained_until([&] { return status("phase") == "ReconcileError"; })) << story();
  world.run_for(30 * kSecond);
  EXPECT_TRUE(drains(last));
}

TEST_F(Leaving, it_serves_under_the_budget_while_no_other_Broker_does) {
  begin(2, R"(,"rollout":{"allowLoneBrokerRestart":true})");
  const std::string node = node_of("q-0");
  k8s.lose_node(node, sim::Kubelet::Loss::power);
  ASSERT_TRUE(world.run_until([&] { return k8s.ready(last) && !drains(last) && excluded().empty(); }, 120 * kSecond)) << story();
  EXPECT_FALSE(evicts(last));
  k8s.return_node(node);
  EXPECT_TRUE(world.run_until([&] { return drains(last); }, 120 * kSecond)) << story();
}

TEST_F(Leaving, the_advice_for_an_unread_backlog_names_its_Broker) {
  install();
  publish("q-2", "orders");
  change(R"({"maxBrokers":2})");
  EXPECT_TRUE(says("--broker q-2")) << story();
}

TEST_F(Leaving, dead_letters_are_called_so_and_name_the_redrive) {
  install(R"(,"brokerConfig":{"queue.dead_letter_suffix":".dead"})");
  publish("q-2", "orders.mail.dead");
  change(R"({"maxBrokers":2})");
  ASSERT_TRUE(stalls("DeadLettersRemain", 30)) << story();
  for (const char* part : {"orders.mail.dead: 1 (dead letters)", "dead-letters redrive",
                           "raise spec.maxBrokers (or the chart's queue.replicas) to 3"})
    EXPECT_NE(condition("Stalled", "message").find(part), std::string::npos) << condition("Stalled", "message");
}

TEST_F(Leaving, a_scale_down_says_that_rewinds_will_miss_the_replay_window) {
  install(R"(,"topics":[{"name":"orders","keepFinishedSeconds":86400}])");
  publish("q-2", "orders");
  change(R"({"maxBrokers":2})");
  ASSERT_TRUE(says("rewinds will miss the finished messages in its replay window")) << story();
  world.run_for(30 * kSecond);
  const auto told = warnings("HistoryGivenUp");
  ASSERT_EQ(told.size(), 1U);
  EXPECT_TRUE(told[0].starts_with("q-2 is being removed")) << told[0];
}

TEST_F(Incident, a_maintenance_gives_up_no_replay_window) {
  install(R"(,"topics":[{"name":"orders","keepFinishedSeconds":86400}])");
  publish("q-1", "orders");
  change(R"({"maintenance":{"broker":"q-1"}})");
  ASSERT_TRUE(says("q-1 is draining its backlog")) << story();
  world.run_for(30 * kSecond);
  EXPECT_FALSE(says("replay window", 1)) << story();
  EXPECT_TRUE(warnings("HistoryGivenUp").empty());
}

}  // namespace
}  // namespace rq::op
