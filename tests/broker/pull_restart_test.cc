// The jobs of HTTP workers through restarts of their Broker.
#include <algorithm>

#include "core/base/hex.h"
#include "core/storage/format/lease_records.h"
#include "tests/broker/pull_fixture.h"

namespace rq::sim {
namespace {

constexpr const char* kLeaseFile = "data/http-workers.leases";

class PullRestarts : public Pulling {
 protected:
  void restart_cleanly(std::int64_t away_ms = 0) {
    ASSERT_TRUE(h.stop());
    h.run_for(away_ms);
    ASSERT_TRUE(h.start());
  }
  std::int64_t ms_since(Instant since) const { return (h.now() - since) / kMillisecond; }
  // How long the Broker takes to stop.
  std::int64_t stop_ms() {
    const Instant began = h.now();
    EXPECT_TRUE(h.stop());
    return ms_since(began);
  }
  void expect_redelivery_only(const HttpReply& message) {
    EXPECT_EQ(result_of(answer("finish", message)), "unknown");
    EXPECT_EQ(receive().header("x-rustqueue-message-id"), message.header("x-rustqueue-message-id"));
  }
  bool logged(std::string_view text) const {
    return std::ranges::any_of(h.log, [&](const std::string& line) { return line.find(text) != std::string::npos; });
  }
};

TEST_F(PullRestarts, ABatchOnItsLastAttemptKeepsItsReceiptsThroughTwoRestarts) {
  h.config().queue.max_delivery_attempts = 2;  // one delivery
  h.config().limits.max_rdy_count = 1;
  start();
  publish_many(100);
  boost::json::array jobs = receive_batch(100, "&lease=2000");
  EXPECT_EQ(answer_all("finish", {jobs.back()}).status, 200);
  const boost::json::value finished = jobs.back();
  jobs.pop_back();
  restart_cleanly(600'000);
  EXPECT_EQ(answer_all("extend", {jobs[0], finished}).body,
            R"({"results":[{"status":200,"lease_ms":2000},{"status":410,"reason":"unknown"}]})");
  restart_cleanly();
  h.run_for(20'000);
  EXPECT_TRUE(shows("/metrics", "rustqueue_http_leases 99\n"));
  EXPECT_EQ(answer_all("finish", jobs).body.find("410"), std::string::npos);
  EXPECT_EQ(receive().status, 204);
  EXPECT_FALSE(h.broker().engine().has_topic("t.c.DLQ"));
}

TEST_F(PullRestarts, ADeadWorkersJobComesBackAfterItsLeaseAndBothAdditions) {
  h.config().shutdown.grace_seconds = 10;
  start();
  h.publish("t", "job");
  const Instant received = h.now();
  const HttpReply message = receive("&lease=8000");
  restart_cleanly(100'000);
  HttpReply again;
  while (again.status != 200 && ms_since(received) < 200'000) again = receive("");
  EXPECT_NEAR(ms_since(received), 8'000 + 100'000 + 10'000 + 30'000, 1'000);
  EXPECT_EQ(again.header("x-rustqueue-attempts"), "2");
  EXPECT_EQ(result_of(answer("finish", message)), "expired");
}

TEST_F(PullRestarts, ARestartRaisesTheLimitOfALeaseTooButOnlyByItsAdditions) {
  h.config().queue.message_timeout_ms = h.config().queue.max_message_timeout_ms = 60'000;
  h.config().shutdown.grace_seconds = 0;
  start();
  h.publish("t", "job");
  const HttpReply message = receive();
  h.run_for(59'000);
  restart_cleanly();
  h.run_for(10'000);
  EXPECT_NEAR(std::stoi(answer("extend", message).body), 21'000, 500);
}

TEST_F(PullRestarts, ARestoredLeaseEndsWithACancellationAndCanBeGivenBack) {
  start();
  publish_many(2);
  const HttpReply cancelled = receive(), returned = receive();
  restart_cleanly();
  h.http("POST", "/topic/cancel?topic=t&id=" + cancelled.header("x-rustqueue-message-id"));
  EXPECT_EQ(result_of(answer("finish", cancelled)), "removed");
  EXPECT_EQ(answer("requeue", returned, "&attempt=false").status, 200);
  EXPECT_EQ(receive().header("x-rustqueue-attempts"), "1");
}

TEST_F(PullRestarts, ACrashAfterARestoreRedelivers) {
  start();
  h.publish("t", "job");
  const HttpReply message = receive();
  ASSERT_TRUE(h.stop());
  const std::string saved = h.disk().content(kLeaseFile);
  ASSERT_TRUE(h.start());
  h.power_loss();
  h.disk().put(kLeaseFile, saved);
  ASSERT_TRUE(h.start());
  expect_redelivery_only(message);
}

TEST_F(PullRestarts, AFileThatAnOlderReleaseHasLeftBehindIsStale) {
  start();
  h.publish("t", "job");
  const HttpReply message = receive();
  ASSERT_TRUE(h.stop());
  const std::string saved = h.disk().content(kLeaseFile);
  h.config().queue.http_consumers = false;
  ASSERT_TRUE(h.start());
  ASSERT_TRUE(h.stop());
  h.disk().put(kLeaseFile, saved);
  h.config().queue.http_consumers = true;
  ASSERT_TRUE(h.start());
  EXPECT_TRUE(logged("has run since"));
  expect_redelivery_only(message);
}

TEST_F(PullRestarts, ADamagedFileOnlyWarns) {
  start();
  h.publish("t", "job");
  const HttpReply message = receive();
  ASSERT_TRUE(h.stop());
  std::string saved = h.disk().content(kLeaseFile);
  saved[saved.size() / 2] ^= 1;
  h.disk().put(kLeaseFile, saved);
  ASSERT_TRUE(h.start());
  EXPECT_TRUE(logged("lease_file_failed"));
  expect_redelivery_only(message);
}

TEST_F(PullRestarts, AFileThatCannotBeWrittenOnlyWarns) {
  start();
  h.publish("t", "job");
  const HttpReply message = receive();
  h.disk().put(std::string(kLeaseFile) + "/in-the-way", "");
  restart_cleanly();
  EXPECT_TRUE(logged("lease_file_failed"));
  expect_redelivery_only(message);
}

TEST_F(PullRestarts, AStoppingBrokerTakesOnlyReceiptsAndEndsWithTheLastOne) {
  start();
  publish_many(2);
  const HttpReply message = receive("&lease=1000");
  h.broker().request_stop();
  h.process().poke();
  h.run_for(2'000);
  for (const HttpReply& refused : {receive(), h.http("POST", "/pub?topic=t", "job"), h.http("GET", "/v1/health")})
    EXPECT_NE(refused.body.find("E_DRAINING"), std::string::npos) << refused.body;
  EXPECT_EQ(answer("extend", message).status, 200);
  h.run_for(2'000);
  EXPECT_EQ(answer("finish", message).status, 200);
  h.run_for(200);
  EXPECT_EQ(h.last_exit(), 0);
}

TEST_F(PullRestarts, AStopWaitsFiveSecondsForAJobOrInAPodUntilItIsAsOldAsTheGracePeriod) {
  start();
  EXPECT_LT(stop_ms(), 200);
  ASSERT_TRUE(h.start());
  h.publish("t", "job");
  const HttpReply message = receive();
  EXPECT_NEAR(stop_ms(), 5'000, 200);
  h.config().in_pod = true;
  ASSERT_TRUE(h.start());
  h.run_for(10'000);
  EXPECT_NEAR(stop_ms(), 15'000, 400);
  ASSERT_TRUE(h.start());
  EXPECT_LT(stop_ms(), 200);
  ASSERT_TRUE(h.start());
  EXPECT_EQ(answer("finish", message).status, 200);
}

TEST_F(PullRestarts, ClientsThatHaveStalledDoNotDelaySavingTheLeases) {
  start();
  h.publish("t", "job");
  const HttpReply message = receive();
  h.publish("t", std::string(1'000'000, 'x'));
  Client &reader = h.client(), &sender = h.client();
  reader.connect(h.http_address(), "");
  reader.stop_reading(true);
  reader.send(http_request("POST", "/v1/receive?topic=t&channel=c", "", {}));
  sender.connect(h.http_address(), "");
  sender.send("POST /pub?topic=t HTTP/1.1\r\nHost: h\r\nContent-Length: 100\r\n\r\nhalf");
  h.run_for(100);
  EXPECT_NEAR(stop_ms(), 6'000, 200);
  EXPECT_TRUE(logged("grace_expired tcp=0 http=2"));
  ASSERT_TRUE(h.start());
  EXPECT_EQ(answer("finish", message).status, 200);
  EXPECT_EQ(receive().body.size(), 1'000'000u);
}

TEST_F(PullRestarts, AStartThatIsRefusedForItsTokenFileKeepsTheLeases) {
  start();
  h.publish("t", "job");
  const HttpReply message = receive();
  ASSERT_TRUE(h.stop());
  h.config().security.registry_token_file = "registry.token";
  h.disk().put("registry.token", "");
  EXPECT_EQ(h.start_expecting_refusal(), "token file registry.token cannot be read or is empty");
  h.disk().put("registry.token", "secret");
  ASSERT_TRUE(h.start());
  EXPECT_EQ(answer("finish", message).status, 200);
}

TEST_F(PullRestarts, AShortLeaseOutlastsAStopThatWaitsForAnNsqConsumer) {
  start();
  publish_many(2);
  const HttpReply message = receive("&lease=1000");
  h.consumer("t", "c");
  h.run_for(100);
  const std::int64_t took_ms = stop_ms();
  EXPECT_GT(took_ms, 29'000);
  EXPECT_LT(took_ms, 30'200);
  ASSERT_TRUE(h.start());
  EXPECT_EQ(answer("finish", message).status, 200);
}

TEST(LeaseFile, HasTheDocumentedLayout) {
  const storage::LeaseFile file{7, {{"t", "c", "a:1", "", 2, 3, 4, 5, {{6, 8, 9, 10, -1, 11}}}}};
  const std::string bytes = storage::encode_leases(file);
  EXPECT_EQ(to_hex(std::string_view(bytes).substr(0, bytes.size() - 4)),
            "52514c31"
            "0000000000000007"
            "0174"
            "0163"
            "03613a31"
            "00"
            "0000000000000002"
            "0000000000000003"
            "0000000000000004"
            "0000000000000005"
            "0001"
            "0000000000000006"
            "0000000000000008"
            "0009"
            "000000000000000a"
            "ffffffffffffffff"
            "000000000000000b");
  EXPECT_EQ(storage::decode_leases(bytes_of(bytes)), file);
}

}  // namespace
}  // namespace rq::sim
