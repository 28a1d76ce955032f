// Each incident on three real Brokers gets its diagnosis, both from the Console and from an Examination as `doctor` makes it.
#include <fmt/format.h>

#include "core/diagnosis/examination.h"
#include "sim/broker/harness.h"
#include "tests/console/stage.h"

namespace rq::console {
namespace {

class Incidents : public Stage {
 protected:
  void SetUp() override {
    adapt = [](broker::Config& config, sim::SimDisk&) {
      config.queue.max_delivery_attempts = 5;
      config.queue.max_ack_gap = 8;
    };
    begin(3);
    options.refresh_ns = 4 * kSecond;
    boot();
    for (std::size_t i = 0; i < 3; ++i) {
      post(static_cast<int>(i) + 1, "/topic/create?topic=orders");
      make_channel(i, "orders", "billing");
    }
  }

  // A consumer on the first Broker. It answers a message with "FIN", with "REQ", or not at all.
  void subscribe(int ready) {
    consumer = std::make_unique<sim::Client>(*world, *disk, "consumer");
    ASSERT_TRUE(consumer->connect("b1:4150"));
    consumer->send(fmt::format("SUB orders billing\nRDY {}\n", ready));
  }
  void pass(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      if (each_second) each_second();
      world->run_for(kSecond);
      if (consumer) answer_messages();
    }
  }
  void answer_messages() {
    while (const auto message = consumer->message(0))
      if (answer) consumer->send(answer(message->id));
  }
  void post(int broker, std::string_view target, std::string_view body = {}) {
    const auto reply = ask(fmt::format("b{}:4151", broker), "POST", target, body, {{"Content-Type", "application/json"}});
    ASSERT_EQ(reply.status, 200) << reply.body;
  }

  // "code subject: command" for each finding, on which both have to agree.
  std::string findings() {
    diagnosis::Examination examination;
    for (int reading = 0; reading < 2; ++reading) {
      for (const std::string& broker : options.brokers) examination.add(broker, bytes_of(ask(broker, "GET", "/v1/observe").body));
      pass(5);
    }
    std::string doctor, console;
    for (const diagnosis::Finding& one : examination.findings({}))
      doctor += fmt::format("{} {}: {}\n", one.code, one.subject, one.fix);
    const kube::Json now = snapshot();
    for (const kube::Json& one : kube::list_at(now, {"anomalies"})) {
      const std::string_view fix = kube::text_at(one, {"fix"});
      EXPECT_TRUE(fix.ends_with(" --brokers b1:4151,b2:4151,b3:4151")) << fix;
      console += fmt::format("{} {}: {}\n", kube::text_at(one, {"code"}), kube::text_at(one, {"subject"}),
                             fix.substr(0, fix.find(" --brokers")));
    }
    EXPECT_EQ(console, doctor);
    return doctor;
  }
  std::string why() {
    return std::string(kube::text_at(boost::json::parse(get("/api/v1/clients?topic=orders&channel=billing").body), {"why"}));
  }

  std::unique_ptr<sim::Client> consumer;
  std::function<std::string(const std::string& id)> answer;
  std::function<void()> each_second;
};

TEST_F(Incidents, ABusyClusterHasNone) {
  subscribe(5);
  answer = [](const std::string& id) { return "FIN " + id + "\n"; };
  each_second = [&] { publish(0, "orders", 3); };
  pass(70);
  EXPECT_EQ(findings(), "");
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

TEST_F(Incidents, DeadLettersNameTheChannelThatFailed) {
  publish(0, "orders", 3);
  subscribe(5);
  answer = [](const std::string& id) { return "REQ " + id + " 0\n"; };
  pass(10);
  EXPECT_EQ(findings(), "dead_letters orders/billing: rustqueuectl dead-letters redrive orders billing\n");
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
  pass(3);
  EXPECT_EQ(findings(), "backlog_stalled orders/billing: rustqueuectl topics orders\n");
}

TEST_F(Incidents, AMisspeltTopicIsReportedAfterTheGracePeriod) {
  publish(1, "odrers", 4);
  EXPECT_EQ(findings(), "");
  pass(60);
  EXPECT_EQ(findings(), "no_channel odrers: rustqueuectl topic delete odrers\n");
}

TEST_F(Incidents, OwnersDifferInAPauseOrAChannel) {
  post(2, "/channel/pause?topic=orders&channel=billing");
  EXPECT_EQ(findings(), "owners_differ orders/billing: rustqueuectl channel pause orders billing\n");
  EXPECT_EQ(why(), "partly_paused");
  post(2, "/channel/delete?topic=orders&channel=billing");
  publish(1, "orders", 1);
  EXPECT_EQ(findings(), "owners_differ orders/billing: rustqueuectl channel create orders billing\n");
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
  EXPECT_EQ(found[0].fix, "rustqueuectl topic configure live --ttl 60s");
}

}  // namespace
}  // namespace rq::console
