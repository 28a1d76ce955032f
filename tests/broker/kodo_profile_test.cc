// The Broker with the settings that the operator renders under the Kodo profile.
#include <gtest/gtest.h>

#include <boost/json/parse.hpp>

#include "tests/broker/http_test_support.h"

namespace rq::sim {
namespace {

class KodoProfile : public testing::Test {
 protected:
  static void configure(broker::Config& config) {
    config.storage.feature_level = 2;
    config.storage.max_segment_bytes = 268'435'456;
    config.queue.bootstrap_retention_seconds = 180;
    config.queue.max_message_bytes = 104'857'600;
    config.limits.max_body_bytes = 134'217'728;
    config.limits.node_publish_inflight_bytes = 1'073'741'824;
    config.limits.connection_publish_inflight_bytes = 167'772'160;
    config.limits.node_delivery_inflight_bytes = 536'870'912;
    config.limits.connection_delivery_inflight_bytes = 134'217'728;
    config.limits.disconnect_on_retriable_publish_error = false;
    config.security.admin_token_file = config.security.publish_token_file = "admin-token";
  }
  void SetUp() override {
    h.disk().put("admin-token", "secret");
    ASSERT_TRUE(h.start());
  }
  HttpReply as_admin(std::string_view target, std::string_view body = "") {
    return h.http("POST", target, body, {{"Authorization", "Bearer secret"}, {"Content-Type", "application/json"}});
  }
  boost::json::value topics(const std::string& query) {
    return boost::json::parse(h.http("GET", "/stats?format=json&include_clients=false&" + query).body).at("topics");
  }
  // The counters from which Kodo derives rates: of the Topic, then of the Channel.
  std::vector<std::int64_t> counters() {
    const boost::json::value topic = topics("topic=t&channel=c").at(0), channel = topic.at("channels").at(0);
    return {topic.at("message_count").as_int64(), channel.at("message_count").as_int64(), channel.at("requeue_count").as_int64(),
            channel.at("timeout_count").as_int64()};
  }

  BrokerHarness h{1, configure};
};

TEST_F(KodoProfile, HttpPublishesNeedTheAdminTokenAndTcpPublishesNone) {
  for (const char* target : {"/pub?topic=t", "/mpub?topic=t"}) {
    const HttpReply refused = h.http("POST", target, "x");
    EXPECT_EQ(refused.status, 401);
    EXPECT_EQ(refused.body, R"({"message":"E_UNAUTHORIZED","detail":"publish authorization required"})");
    EXPECT_EQ(as_admin(target, "x").status, 200);
  }
  EXPECT_EQ(h.publish("t", "x"), "OK");
  for (const char* open : {"/stats", "/metrics"}) EXPECT_EQ(h.http("GET", open).status, 200) << open;
  const HttpReply deletion = h.http("POST", "/channel/delete?topic=t&channel=c");
  EXPECT_EQ(deletion.status, 401);
  EXPECT_EQ(deletion.body.find("CHANNEL_NOT_FOUND"), std::string::npos);
}

TEST_F(KodoProfile, ARejectionIsAFrameOnAConnectionThatStaysOpen) {
  ASSERT_EQ(as_admin("/v1/drain", R"({"enabled":true})").status, 200);
  Client& gateway = h.connect();
  gateway.pub("t", std::string(1 << 20, 'x'));
  EXPECT_TRUE(gateway.answer().is_error("E_DRAINING"));
  ASSERT_EQ(as_admin("/v1/drain", R"({"enabled":false})").status, 200);
  gateway.pub("t", "x");
  EXPECT_EQ(gateway.answer().payload, "OK");
}

TEST_F(KodoProfile, CountersSurviveAnEmptyAndAPowerLoss) {
  Client& consumer = h.consumer("t", "c", 2, R"({"msg_timeout":1000})");
  for (int i = 0; i < 2; ++i) ASSERT_EQ(h.publish("t", "x"), "OK");
  consumer.req(consumer.message().value().id, 60'000);
  consumer.rdy(0);
  h.run_for(3'000);  // the other message times out
  const std::vector<std::int64_t> expected = {2, 2, 1, 1};
  EXPECT_EQ(counters(), expected);
  h.power_loss();
  ASSERT_TRUE(h.start());
  EXPECT_EQ(counters(), expected);
  ASSERT_EQ(as_admin("/channel/empty?topic=t&channel=c").status, 200);
  EXPECT_EQ(counters(), expected);
  h.power_loss();
  ASSERT_TRUE(h.start());
  EXPECT_EQ(counters(), expected);
}

TEST_F(KodoProfile, StatisticsFilterExactlyAndCountClientsThatTheyOmit) {
  h.consumer("t", "c");
  EXPECT_TRUE(topics("topic=other").as_array().empty());
  EXPECT_TRUE(topics("topic=t&channel=other").as_array().empty());  // as in nsqd
  const boost::json::value channel = topics("topic=t&channel=c").at(0).at("channels").at(0);
  EXPECT_EQ(channel.at("client_count").as_int64(), 1);
  EXPECT_TRUE(channel.at("clients").as_array().empty());
}

TEST_F(KodoProfile, ALaterChannelStartsThreeMinutesBack) {
  h.consumer("t", "first", 0);
  ASSERT_EQ(h.publish("t", "x"), "OK");
  h.run_for(170'000);
  EXPECT_TRUE(h.consumer("t", "later").wait_messages(1));
}

}  // namespace
}  // namespace rq::sim
