// Each incident on three real Brokers gets its diagnosis, both from the Console and from an Examination as `doctor` makes it.
#include <fmt/format.h>

#include <set>

#include "core/diagnosis/examination.h"
#include "sim/broker/harness.h"
#include "tests/console/incidents.h"

namespace rq::console {
namespace {

TEST_F(Incidents, ABusyClusterHasNone) {
  subscribe(5);
  answer = [](const std::string& id) { return "FIN " + id + "\n"; };
  each_second = [&] { publish(0, "orders", 3); };
  pass(70);
  EXPECT_EQ(findings(), "");
}

TEST_F(Incidents, AHungDiskIsNamedAndItsConsumersAreNotBlamed) {
  publish(0, "orders", 20);
  subscribe(2);
  pass(1);
  brokers[0]->process().disk().faults = {.stall = 1024, .stall_ns_max = 600 * kSecond};
  answer = [](const std::string& id) { return "FIN " + id + "\n"; };
  pass(130);
  EXPECT_EQ(findings(), "storage_stalled b1:4151: rustqueuectl brokers\n");
}

TEST_F(Incidents, ASlowDiskIsNamedUnlessAllAreSlow) {
  const sim::DiskFaults slow{.latency_ns_min = 50 * kMillisecond, .latency_ns_max = 50 * kMillisecond};
  each_second = [&] {
    for (std::size_t i = 0; i < 3; ++i) publish(i, "orders", 1);
  };
  brokers[1]->process().disk().faults = slow;
  pass(10);
  EXPECT_EQ(findings(), "broker_slow b2:4151: rustqueuectl brokers\n");
  for (const auto& broker : brokers) broker->process().disk().faults = slow;
  pass(10);
  EXPECT_EQ(findings(), "");
}

TEST(SpeedDiagnosis, TheFastestBrokerOfTheSamePeriodIsTheMeasure) {
  wire::Health slow, fast;
  slow.vitals = {.recent_sync_us = 100'000, .sync_age_seconds = 8};
  fast.vitals = {.recent_sync_us = 1'000, .sync_age_seconds = 9};
  const diagnosis::BrokerReport reports[] = {{"a", &slow}, {"b", &slow}, {"c", &slow}, {"d", &fast}};
  EXPECT_EQ(diagnosis::diagnose(reports, {}, {}).at(0).code, "broker_slow");
  fast.vitals.sync_age_seconds = 100;
  EXPECT_TRUE(diagnosis::diagnose(reports, {}, {}).empty());
}

TEST(LoopDiagnosis, ASaturatedLoopIsNamedOnlyIfNetworkThreadsWouldHelp) {
  wire::Health health;
  health.vitals.loop_busy_percent = 95;
  const diagnosis::BrokerReport reports[] = {{"b", &health}};
  EXPECT_TRUE(diagnosis::diagnose(reports, {}, {}).empty());
  health.vitals.advised_io_threads = 2;
  EXPECT_EQ(diagnosis::diagnose(reports, {}, {}).at(0).code, "loop_saturated");
}

TEST_F(Incidents, TimestampsInTheFutureAreNamed) {
  brokers[2]->process().wall_offset_ns = 8 * 3'600 * kSecond;
  publish(2, "orders", 1);
  brokers[2]->process().wall_offset_ns = 0;
  pass(12);
  EXPECT_EQ(findings(), "timestamps_ahead b3:4151: rustqueuectl brokers\n");
}

TEST_F(Incidents, ConsumersThatHangAreNotToldToRaiseTheirRdy) {
  publish(0, "orders", 6);
  subscribe(2);
  pass(65);
  EXPECT_EQ(findings(), "consumers_hung orders/billing: rustqueuectl peek orders billing --state in-flight\n");
  EXPECT_EQ(why(), "timing_out");
  EXPECT_EQ(kube::number_at(snapshot(), {"summary", "retry_total"}), 2);
  answer = [](const std::string& id) { return "FIN " + id + "\n"; };
  pass(70);
  EXPECT_EQ(findings(), "");
}

TEST_F(Incidents, AConsumerThatHangsIsFoundBeforeItsFirstTimeout) {
  subscribe(200, R"({"msg_timeout":900000})");
  pass(100);
  publish(0, "orders", 3);
  pass(40);
  EXPECT_EQ(findings(), "");
  EXPECT_EQ(why(), "flowing");
  pass(20);
  EXPECT_EQ(findings(), "consumers_hung orders/billing: rustqueuectl clients orders billing\n");
  EXPECT_EQ(why(), "unanswered");
  post(1, "/channel/empty?topic=orders&channel=billing");
  publish(0, "orders", 1);
  EXPECT_EQ(findings(), "");
}

TEST_F(Incidents, ATimeoutDoesNotRestartTheTimeForWhichMessagesAreHeld) {
  const auto held = [&] {
    const kube::Json page = boost::json::parse(get("/api/v1/clients?topic=orders&channel=billing").body);
    return kube::number_at(kube::list_at(page, {"clients"}).at(0), {"unanswered_seconds"}).value();
  };
  publish(0, "orders", 1);
  subscribe(1, R"({"msg_timeout":4000})");
  pass(14);
  EXPECT_GE(held(), 13);
  pass(60);  // The message becomes a dead letter, and the consumer is idle.
  publish(0, "orders", 1);
  pass(2);
  EXPECT_LE(held(), 2);
}

class FailingHandler : public Incidents {
 protected:
  FailingHandler() { ack_window = 100; }
};

TEST_F(FailingHandler, RequeuingEverythingIsFoundButOneRetryIsNot) {
  subscribe(20);
  answer = [](const std::string& id) { return "REQ " + id + " 600000\n"; };
  publish(0, "orders", 1);
  pass(70);
  EXPECT_EQ(findings(), "");
  publish(0, "orders", 12);
  pass(2);
  EXPECT_EQ(findings(), "consumers_requeue orders/billing: rustqueuectl clients orders billing\n");
  EXPECT_EQ(why(), "requeuing");
  post(1, "/channel/empty?topic=orders&channel=billing");
  post(1, "/pub?topic=orders&defer=600000", "later");
  pass(5);
  EXPECT_EQ(findings(), "");
}

TEST_F(Incidents, TheTotalsFollowEveryPollAndAgreeWithTheTopics) {
  process->kill();
  options.refresh_ns = 30 * kSecond;
  publish(1, "unrouted", 1);
  make_channel(0, "orders", "audit");
  boot();
  publish(0, "orders", 5);
  publish(1, "unrouted", 2);
  post(1, "/pub?topic=orders&defer=600000", "later");
  subscribe(2);
  pass(3);
  const kube::Json early = snapshot();
  EXPECT_EQ(kube::number_at(kube::list_at(early, {"topics"}).at(0), {"depth"}), 0);
  pass(30);
  const kube::Json late = snapshot();
  for (const auto& [key, expected] :
       {std::pair{"waiting", 11}, {"in_flight", 2}, {"deferred", 2}, {"depth", 15}, {"stored_messages", 9}}) {
    std::int64_t sum = 0;
    for (const kube::Json& topic : kube::list_at(late, {"topics"})) sum += kube::number_at(topic, {key}).value_or(0);
    EXPECT_EQ(sum, expected) << key;
    EXPECT_EQ(kube::number_at(early, {"summary", key}), expected) << key;
  }
}

TEST_F(Incidents, TheTotalsAndTheChartKeepWhatASilentBrokerReportedLast) {
  publish(0, "orders", 1);
  subscribe(1, R"({"msg_timeout":1000})");
  pass(15);
  subscribe(2);
  publish(0, "orders", 7);
  publish(1, "orders", 3);
  pass(10);
  const kube::Json before = snapshot();
  brokers[0]->kill();
  pass(10);
  const kube::Json after = snapshot();
  for (const char* key : {"waiting", "in_flight", "stored_messages", "retry_total", "dead_letter_total"}) {
    const std::int64_t missing = kube::number_at(after, {"summary", "missing", key}).value();
    EXPECT_GT(missing, 0) << key;
    EXPECT_EQ(kube::number_at(after, {"summary", key}).value() + missing, kube::number_at(before, {"summary", key})) << key;
  }
  EXPECT_EQ(kube::number_at(kube::list_at(after, {"history"}).back(), {"missing_waiting"}),
            kube::number_at(after, {"summary", "missing", "waiting"}));
}

TEST_F(Stage, BrokersOnOneFileSystemCountItOnce) {
  adapt = [](broker::Config& config, sim::SimDisk& own) {
    config.storage.volume_id = config.node.id < 3 ? "shared" : "own";
    own.capacity = 1 << 30;
  };
  begin(3);
  boot();
  EXPECT_EQ(kube::number_at(snapshot(), {"storage", "total_bytes"}), std::int64_t{2} << 30);
}

TEST(Diagnosis, AFullDiskNamesTheLargestTopicAndWhatKeepsIt) {
  constexpr std::uint64_t kMiB = 1 << 20;
  wire::Health health{.disk_pressure = true, .volume = {200 * kMiB, 30 * kMiB, 85, 75, 0}, .bootstrap_retention_seconds = 90};
  std::vector<TopicCounts> topics{
      {{.name = "blobs", .message_count = 33, .segment_bytes = 157 * kMiB, .last_durable_position = 33},
       {{.name = "audit", .depth = 3, .ack_cursor = 30}, {.name = "resize", .depth = 33, .client_count = 0}}},
      {{.name = "orders", .message_count = 9'000, .segment_bytes = kMiB}}};
  const auto said = [&] {
    const wire::Part parts[] = {{"b", &topics}};
    const diagnosis::BrokerReport reports[] = {{"b", &health}};
    const auto found = diagnosis::diagnose(reports, wire::merge_by_topic(parts), {.grace_seconds = 3'600});
    return found.empty() ? "" : fmt::format("{}: {}", found[0].code, found[0].detail);
  };
  EXPECT_EQ(
      said(),
      "disk_pressure: it refuses publishes for lack of disk space (30 MiB of 200 MiB free); the Topic blobs takes 157 MiB of "
      "the 158 MiB that all Topics take; its Channel resize keeps that space with 33 unfinished messages, and has no consumer");
  topics[0].channels.pop_back();
  EXPECT_TRUE(said().ends_with(
      "most of its messages are finished, and their space returns when they are older than the bootstrap window of 90 s"))
      << said();
  topics[0].declared.emplace().keep_finished_seconds = 3'600;
  EXPECT_NE(said().find("it keeps finished messages for a rewind"), std::string::npos) << said();
  health.disk_pressure = false;
  health.volume.available_bytes = 35 * kMiB;
  EXPECT_TRUE(said().starts_with("disk_filling: it will refuse publishes after another 5.0 MiB")) << said();
  health.volume = {2'000 * kMiB, 1'010 * kMiB, 85, 75, 1'000 * kMiB};
  EXPECT_TRUE(said().starts_with("disk_filling") && said().ends_with("; other files and reserved blocks take 832 MiB")) << said();
  health.volume.min_free_bytes = 100 * kMiB;
  EXPECT_EQ(said(), "");
}

TEST_F(Incidents, DeadLettersNameTheChannelThatFailed) {
  publish(0, "orders", 3);
  subscribe(5);
  answer = [](const std::string& id) { return "REQ " + id + " 0\n"; };
  pass(10);
  EXPECT_EQ(findings(), "dead_letters orders/billing: rustqueuectl dead-letters list orders billing\n");
  EXPECT_EQ(kube::number_at(kube::list_at(snapshot(), {"anomalies"}).at(0), {"count"}), 3);
}

TEST_F(Incidents, OneDeferredMessageBlocksTheChannel) {
  publish(0, "orders", 20);
  subscribe(20);
  answer = [first = true](const std::string& id) mutable {
    return std::exchange(first, false) ? "REQ " + id + " 3600000\n" : "FIN " + id + "\n";
  };
  pass(65);
  EXPECT_EQ(findings(), "channel_blocked orders/billing: rustqueuectl peek orders billing\n");
}

// The Console and `doctor` read the same document, so one of them will do here.
TEST(FeatureLevel, Level3IsRecommendedOnlyWhereItWouldHelp) {
  for (const std::string_view trouble : {"none", "slow commits", "delays"})
    for (const std::uint64_t level : {1, 3}) {
      sim::BrokerHarness broker(1, [&](broker::Config& config) {
        config.storage.feature_level = level;
        config.storage.journal_bytes = 1 << 20;
        config.storage.max_segment_bytes = 1 << 20;
        config.queue.max_message_bytes = config.limits.max_body_bytes = 1 << 19;
        config.queue.bootstrap_retention_seconds = 1;
      });
      broker.disk().capacity = 30 << 20;
      if (trouble == "slow commits")
        broker.disk().faults.latency_ns_min = broker.disk().faults.latency_ns_max = 16 * kMillisecond;
      ASSERT_TRUE(broker.start());
      sim::Client& consumer = broker.consumer("t", "c", 100);
      if (trouble == "delays") broker.http("POST", "/pub?topic=t&defer=3600000", "deferred");
      for (int i = 0; i < (trouble == "delays" ? 50 : 2'000); ++i) {
        broker.publish("t", std::string(trouble == "delays" ? 100'000 : 10, 'm'));
        consumer.fin(consumer.message().value().id);
      }
      broker.run_for(3'000);
      diagnosis::Examination examination;
      examination.add("b", bytes_of(broker.http("GET", "/v1/observe").body));
      const std::vector<diagnosis::Finding> found = examination.findings({});
      EXPECT_EQ(std::ranges::count(found, "feature_level_low", &diagnosis::Finding::code),
                level == 1 && trouble != "none" ? 1 : 0)
          << trouble << " at level " << level;
    }
}

TEST_F(Incidents, ABacklogGrowsOrStalls) {
  subscribe(1);
  answer = [](const std::string& id) { return "FIN " + id + "\n"; };
  each_second = [&] { publish(0, "orders", 5); };
  pass(85);
  EXPECT_EQ(findings(), "backlog_growing orders/billing: rustqueuectl topics orders\n");
  consumer->send("RDY 0\n");
  pass(63);
  EXPECT_EQ(findings(), "backlog_stalled orders/billing: rustqueuectl clients orders billing\n");
}

TEST_F(Incidents, DelaysThatComeDueFasterThanTheyAreFinishedAreAGrowingBacklog) {
  subscribe(1);
  answer = [](const std::string& id) { return "FIN " + id + "\n"; };
  for (int i = 0; i < 500; ++i) post(1, "/pub?topic=orders&defer=" + std::to_string(1 + i * 250), "later");
  pass(100);
  EXPECT_EQ(findings(), "backlog_growing orders/billing: rustqueuectl topics orders\n");
}

TEST_F(Incidents, AMisspeltTopicIsReportedAfterTheGracePeriod) {
  publish(1, "odrers", 4);
  EXPECT_EQ(findings(), "");
  pass(60);
  EXPECT_EQ(findings(), "no_channel odrers: rustqueuectl peek odrers\n");
}

TEST_F(Incidents, OwnersDifferInAPauseOrAChannel) {
  post(2, "/channel/pause?topic=orders&channel=billing");
  EXPECT_EQ(findings(), "owners_differ orders/billing: rustqueuectl channel pause orders billing\n");
  EXPECT_EQ(why(), "partly_paused");
  post(2, "/channel/delete?topic=orders&channel=billing");
  publish(1, "orders", 1);
  EXPECT_EQ(findings(), "owners_differ orders/billing: rustqueuectl channel create orders billing\n");
}

TEST_F(Incidents, DrainingTheLastBrokerIsAnOutage) {
  for (int broker = 1; broker <= 3; ++broker) {
    post(broker, "/v1/drain", R"({"enabled":true})");
    EXPECT_EQ(findings().starts_with("publishes_refused cluster: rustqueuectl brokers\n"), broker == 3);
  }
}

TEST(Diagnosis, AnOutageComesFirstWhateverItsCauses) {
  const wire::Health well, draining{.publish_ready = false, .draining = true},
      full{.disk_pressure = true, .publish_ready = false}, failed{.storage_healthy = false, .publish_ready = false};
  const wire::Health* const states[] = {&well, &draining, &full, &failed, nullptr};
  for (const wire::Health* a : states) {
    for (const wire::Health* b : states) {
      const diagnosis::BrokerReport reports[] = {{"a", a}, {"b", b}};
      const auto found = diagnosis::diagnose(reports, {}, {});
      const bool outage = a != &well && b != &well;
      EXPECT_EQ(!found.empty() && found[0].code == "publishes_refused", outage && (a != nullptr || b != nullptr));
      EXPECT_TRUE(!outage || found.at(0).severity == diagnosis::kCritical);
    }
  }
  const diagnosis::BrokerReport lone[] = {{"a", &draining}};
  const diagnosis::Finding rollout = diagnosis::diagnose(lone, {}, {.kubernetes = true}).at(0);
  EXPECT_EQ(rollout.fix, "rustqueuectl status");
  EXPECT_NE(rollout.detail.find("every rollout"), std::string::npos) << rollout.detail;
}

TEST(Diagnosis, AFirstStartWithoutRoomForTheJournalIsNamed) {
  sim::BrokerHarness broker(1, [](broker::Config& config) { config.storage.feature_level = 3; });
  broker.disk().capacity = 100'000;
  ASSERT_TRUE(broker.start());
  diagnosis::Examination examination;
  examination.add("b", bytes_of(broker.http("GET", "/v1/observe").body));
  const std::vector<diagnosis::Finding> found = examination.findings({});
  const auto low = std::ranges::find(found, "feature_level_low", &diagnosis::Finding::code);
  ASSERT_NE(low, found.end());
  EXPECT_NE(low->detail.find("no room for the journal"), std::string::npos) << low->detail;
}

TEST(Diagnosis, ABrokerThatIsLeavingHasNoMaintenanceToEnd) {
  const wire::Health well, draining{.draining = true};
  const diagnosis::BrokerReport brokers[] = {{"q-0", &well}, {"q-1", &draining}};
  EXPECT_EQ(diagnosis::diagnose(brokers, {}, {.kubernetes = true}).at(0).fix, "rustqueuectl maintenance q-1 disable");
  const diagnosis::Finding leaving = diagnosis::diagnose(brokers, {}, {.kubernetes = true, .leaving = "q-1"}).at(0);
  EXPECT_EQ(leaving.fix, "rustqueuectl status");
  EXPECT_NE(leaving.detail.find("label its Node again"), std::string::npos) << leaving.detail;
}

TEST(Diagnosis, ADiscoveryThatAnswersNoBrokerIsAnOutage) {
  const wire::Health well, cut_off{.discovery_unreachable = true}, draining{.draining = true, .discovery_unreachable = true};
  const auto first = [](const wire::Health* a, const wire::Health* b) {
    const diagnosis::BrokerReport reports[] = {{"a", a}, {"b", b}};
    const diagnosis::Finding found = diagnosis::diagnose(reports, {}, {}).at(0);
    return fmt::format("{} {}", found.severity, found.code);
  };
  EXPECT_EQ(first(&draining, &cut_off), "critical discovery_unreachable");
  EXPECT_EQ(first(nullptr, &cut_off), "critical discovery_unreachable");
  EXPECT_EQ(first(&well, &draining), "warning discovery_unreachable");
}

TEST(SilentBroker, ItsFindingNamesItsNode) {
  const diagnosis::BrokerReport report{.name = "q-1", .error = "timed out", .node = "worker-2"};
  EXPECT_EQ(diagnosis::diagnose({&report, 1}, {}, {}).at(0).detail, "it is not responding on Node worker-2: timed out");
}

TEST(Diagnosis, NoCauseOfABrokerHidesAnother) {
  for (unsigned causes = 0; causes < 32; ++causes) {
    wire::Health ill;
    std::multiset<std::string_view> expected;
    const auto has = [&](unsigned bit, std::string_view code) {
      if ((causes & bit) != 0) expected.insert(code);
      return (causes & bit) != 0;
    };
    ill.disk_pressure = has(1, "disk_pressure");
    ill.fences_ready = !has(2, "broker_fences_stale");
    ill.bootstrap_extension_ended = has(4, "bootstrap_extension_ended");
    ill.frozen = has(8, "broker_frozen");
    ill.draining = ill.frozen || has(16, "broker_draining");
    ill.consume_ready = ill.fences_ready && !ill.frozen;
    ill.publish_ready = ill.consume_ready && !ill.disk_pressure && !ill.draining;
    const wire::Health well;
    const diagnosis::BrokerReport reports[] = {{"a", &ill}, {"b", &well}};
    std::multiset<std::string_view> found;
    for (const diagnosis::Finding& finding : diagnosis::diagnose(reports, {}, {})) found.insert(finding.code);
    EXPECT_EQ(found, expected) << causes;
  }
}

TEST_F(Incidents, AFrozenBrokerIsReportedAndASilentOneMakesTheChannelUnknown) {
  post(3, "/v1/drain", R"({"enabled":true,"freeze_deliveries":true})");
  EXPECT_EQ(findings(), "broker_frozen b3:4151: rustqueuectl drain b3:4151 disable\n");
  EXPECT_EQ(why(), "empty");
  brokers[2]->kill();
  EXPECT_EQ(why(), "unknown");
}

TEST(Diagnosis, AnOwnerThatStillWaitsToInheritDoesNotDiffer) {
  const std::vector<TopicCounts> fresh{{{.name = "live", .policy_pending = true, .pause_pending = true}}},
      old{{{.name = "live", .paused = true, .policy = {true, 30}}}};
  const wire::Part parts[] = {{"a", &fresh}, {"b", &old}, {"c", &fresh}};
  EXPECT_TRUE(diagnosis::diagnose({}, wire::merge_by_topic(parts), {}).empty());
}

TEST(Diagnosis, OwnersWithDifferentPoliciesAreNamedAndTheFixKeepsTheLongestTtl) {
  const std::vector<TopicCounts> reliable{{{.name = "live"}}}, brief{{{.name = "live", .policy = {true, 30}}}},
      longer{{{.name = "live", .policy = {true, 60}}}};
  const wire::Part parts[] = {{"a", &brief}, {"b", &reliable}, {"c", &longer}};
  const auto found = diagnosis::diagnose({}, wire::merge_by_topic(parts), {});
  ASSERT_EQ(found.size(), 1u);
  EXPECT_TRUE(found[0].detail.starts_with("it has a TTL of 30 s on a but no TTL on b")) << found[0].detail;
  EXPECT_EQ(found[0].last_resort, "rustqueuectl topic configure live --ttl 60s");
}

}  // namespace
}  // namespace rq::console
