// The ends of a delivery that NSQ's commands lack: its consumer rejects the message, gives it back, or goes away.
#include <gtest/gtest.h>

#include <algorithm>

#include "sim/broker/harness.h"

namespace rq::sim {
namespace {

class WorkerAnswers : public testing::TestWithParam<std::uint64_t> {
 protected:
  WorkerAnswers() { EXPECT_TRUE(h.start()); }

  Client& holder(const std::string& wishes = "") {
    Client& client = h.consumer("t", "c", 1, R"({"feature_negotiation":true)" + wishes + "}");
    EXPECT_EQ(h.publish("t", "job"), "OK");
    id = client.message().value().id;
    return client;
  }
  bool shows(std::string_view part, std::string_view route = "/stats?format=json&topic=t") {
    return h.http("GET", route).body.find(part) != std::string::npos;
  }

  BrokerHarness h{1, [](broker::Config& config) {
                    config.storage.feature_level = GetParam();
                    config.storage.journal_bytes = 256 << 10;
                    config.limits.connection_delivery_inflight_bytes = 100 << 20;
                  }};
  std::string id;
};
INSTANTIATE_TEST_SUITE_P(Levels, WorkerAnswers, testing::Values(1, 3));

TEST_P(WorkerAnswers, RejectingMustBeNegotiated) {
  Client& client = holder();
  client.send("REJ " + id + " 0\n");
  EXPECT_TRUE(client.wait_closed());
  EXPECT_NE(client.raw().find("E_INVALID invalid command REJ"), std::string::npos);
  EXPECT_EQ(client.raw().find("reject"), std::string::npos);
}

TEST_P(WorkerAnswers, ARejectionIsStoredWithACauseThatOlderVersionsKeep) {
  Client& client = holder(R"(,"reject":true)");
  client.send("REJ " + id + " 0\nREJ " + id + " 0\n");
  EXPECT_FALSE(client.message(3'000));
  EXPECT_NE(client.raw().find("E_REJ_FAILED"), std::string::npos);
  EXPECT_EQ(std::ranges::count(h.log, R"(warn dead_letters moved=1 since_start=1 channels="t/c")"), 1);
  EXPECT_EQ(h.disk().content("data/dead-letters.origins").substr(28, 4), std::string("\0\1\0\0", 4));
  ASSERT_TRUE(h.restart());
  EXPECT_TRUE(shows(R"("cause":"rejected")", "/v1/dead-letters?topic=t&channel=c"));
}

TEST_P(WorkerAnswers, WithoutDeadLettersARejectionIsARequeue) {
  h.config().queue.max_delivery_attempts = 0;
  ASSERT_TRUE(h.restart());
  Client& client = holder(R"(,"reject":true)");
  client.send("REJ " + id + " 5000\n");
  EXPECT_FALSE(client.message(4'900));
  EXPECT_EQ(client.message(200).value().attempts, 2);
}

TEST_P(WorkerAnswers, GivingBackMustBeNegotiated) {
  Client& client = holder();
  client.send("RET " + id + " 0\n");
  EXPECT_TRUE(client.wait_closed());
  EXPECT_TRUE(client.raw().contains("E_INVALID invalid command RET"));
  EXPECT_FALSE(client.raw().contains("give_back"));
}

TEST_P(WorkerAnswers, GivingBackUsesNoAttemptEvenIfItWasTheLast) {
  h.config().queue.max_delivery_attempts = 2;  // That allows one delivery.
  ASSERT_TRUE(h.restart());
  Client& client = holder(R"(,"reject":true)");
  EXPECT_TRUE(client.raw().contains(R"("give_back":true)"));
  client.send("RET " + id + " 0\n");
  EXPECT_EQ(client.message().value().attempts, 1);
  client.send("RET " + id + " 5000\nRET " + id + " 0\n");
  EXPECT_FALSE(client.message(4'900));
  EXPECT_TRUE(client.raw().contains("E_RET_FAILED RET " + id));
  EXPECT_EQ(client.message(200).value().attempts, 1);
  client.send("RET " + id + " 5000\n");
  h.run_for(100);
  h.power_loss();
  ASSERT_TRUE(h.start());
  Client& next = h.consumer("t", "c", 1);
  EXPECT_FALSE(next.message(3'000));
  EXPECT_EQ(next.message(3'000).value().attempts, 1);
}

TEST_P(WorkerAnswers, ACloseAndMissedHeartbeatsAreStoredAsTimeouts) {
  holder().close();
  Client& silent = holder(R"(,"heartbeat_interval":1000)");
  silent.answer_heartbeats(false);
  ASSERT_TRUE(silent.wait_closed());
  h.run_for(11'000);
  EXPECT_TRUE(shows(R"("timed_out":2)") && shows(R"("timeouts_since_finish":0)"));
  h.power_loss();
  ASSERT_TRUE(h.start());
  EXPECT_TRUE(shows(R"("timeout_count":2)"));
}

TEST_P(WorkerAnswers, AStopAndAdministrationCountNoTimeout) {
  holder();
  ASSERT_TRUE(h.stop() && h.start());
  Client& client = holder();
  ASSERT_EQ(h.http("POST", "/channel/empty?topic=t&channel=c").status, 200);
  client.close();
  h.run_for(11'000);
  EXPECT_TRUE(shows(R"("timeout_count":0)"));
}

}  // namespace
}  // namespace rq::sim
