// A rejection is as durable as a requeue.
#include <fmt/format.h>

#include "tests/declared/declared_broker.h"

namespace rq::sim {
namespace {

constexpr const char* kFreeze = R"({"enabled":true,"freeze_deliveries":true})";

std::string with_max_deliveries(int most) {
  return fmt::format("[[topics]]\nname = 't'\nchannels = [{{name = 'c', max_deliveries = {}}}]", most);
}

// The parameter is the feature level.
class Rejection : public testing::TestWithParam<std::uint64_t>, public DeclaredBroker {
 protected:
  Rejection() : DeclaredBroker(with_max_deliveries(5), GetParam(), [](broker::Config& c) { c.queue.http_consumers = true; }) {
    publish("t", 1, 1);
  }

  HttpReply receive() { return h.http("POST", "/v1/receive?topic=t&channel=c&wait=0"); }
  // A frozen Broker moves nothing, so only the Channel knows of the rejection.
  void reject_while_frozen() {
    const std::string receipt = receive().header("x-rustqueue-receipt");
    post("/v1/drain", kFreeze);
    ASSERT_EQ(post("/v1/reject?topic=t&channel=c&receipt=" + receipt), "200");
  }
  void send_rej_while_frozen(int delay_ms) {
    Client& consumer = h.consumer("t", "c", 1, R"({"feature_negotiation":true,"reject":true})");
    const std::string id = consumer.message().value().id;
    post("/v1/drain", kFreeze);
    consumer.send(fmt::format("REJ {} {}\n", id, delay_ms));
    h.run_for(500);
  }
  void start_again() {
    ASSERT_TRUE(h.start());
    post("/v1/drain", R"({"enabled":false})");
  }
  Bodies causes() {
    h.run_for(2'000);
    Bodies out;
    const boost::json::value page = json_of(h.http("GET", "/v1/dead-letters?topic=t&channel=c&body_bytes=0"));
    for (const boost::json::value& letter : page.at("messages").as_array()) out.emplace_back(letter.at("cause").as_string());
    return out;
  }
};
INSTANTIATE_TEST_SUITE_P(Levels, Rejection, testing::Values(1, 3));

TEST_P(Rejection, SurvivesACleanStop) {
  reject_while_frozen();
  ASSERT_TRUE(h.stop());
  start_again();
  EXPECT_EQ(receive().status, 204);
  EXPECT_EQ(causes(), Bodies{"rejected"});
}

TEST_P(Rejection, SurvivesAPowerLoss) {
  reject_while_frozen();
  h.power_loss();
  start_again();
  EXPECT_EQ(receive().status, 204);
  EXPECT_EQ(causes(), Bodies{"rejected"});
}

TEST_P(Rejection, ARejDoesNotWaitForItsDelayAfterARestart) {
  send_rej_while_frozen(600'000);
  h.power_loss();
  start_again();
  EXPECT_EQ(causes(), Bodies{"rejected"});
}

TEST_P(Rejection, KeepsItsDelayIfTheChannelHasNoDeadLettersAfterARestart) {
  send_rej_while_frozen(60'000);
  h.kill();
  h.disk().put("topics.toml", with_max_deliveries(0));
  start_again();
  h.run_for(55'000);
  EXPECT_EQ(receive().status, 204);
  h.run_for(5'000);
  EXPECT_EQ(receive().header("x-rustqueue-attempts"), "2");
}

TEST_P(Rejection, WithoutDeadLettersItStaysARequeueWhenALimitComesLater) {
  rewrite(with_max_deliveries(0));
  send_rej_while_frozen(0);
  h.kill();
  h.disk().put("topics.toml", with_max_deliveries(5));
  start_again();
  EXPECT_EQ(causes(), Bodies{});
  EXPECT_EQ(receive().header("x-rustqueue-attempts"), "2");
}

TEST_P(Rejection, ARevivalEndsItAlsoAcrossARestart) {
  h.config().queue.max_topics = 1;  // The dead-letter Topic cannot be created.
  ASSERT_TRUE(h.restart());
  ASSERT_EQ(post("/v1/reject?topic=t&channel=c&receipt=" + receive().header("x-rustqueue-receipt")), "200");
  ASSERT_TRUE(h.restart());
  h.run_for(2'000);
  EXPECT_EQ(receive().status, 204);
  ASSERT_EQ(post("/v1/dead-letters/redrive?topic=t&channel=c"), "200");
  ASSERT_TRUE(h.restart());
  EXPECT_EQ(receive().header("x-rustqueue-attempts"), "1");
}

TEST_P(Rejection, WithoutDeadLettersItBacksOffUpToTenMinutes) {
  rewrite(with_max_deliveries(0));
  HttpReply job = receive();
  for (const int seconds : {1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 600, 600}) {
    ASSERT_EQ(post("/v1/reject?topic=t&channel=c&receipt=" + job.header("x-rustqueue-receipt")), "200");
    h.run_for(seconds * 1'000 - 200);
    ASSERT_EQ(receive().status, 204) << seconds;
    h.run_for(200);
    job = receive();
    ASSERT_EQ(job.status, 200) << seconds;
  }
}

TEST_P(Rejection, ItsBackoffStaysWithinTheLongestDelay) {
  h.config().queue.max_defer_ms = 300;
  h.disk().put("topics.toml", with_max_deliveries(0));
  ASSERT_TRUE(h.restart());
  ASSERT_EQ(post("/v1/reject?topic=t&channel=c&receipt=" + receive().header("x-rustqueue-receipt")), "200");
  EXPECT_EQ(receive().status, 204);
  h.run_for(300);
  EXPECT_EQ(receive().status, 200);
}

}  // namespace
}  // namespace rq::sim
