// Settings that the flags of nsqd need: the HTTPS listener, limits that hold independently, and the close after a publish error.
#include "tests/broker/tcp_support.h"

namespace rq::broker::test {
namespace {

constexpr const char* kHttpsAddress = "127.0.0.1:4152";

void with_https(Config& config) {
  config.security.tls.present = true;
  config.network.https_address = kHttpsAddress;
}

int https_status(BrokerHarness& h, std::string_view method, std::string_view target) {
  Client& client = h.client();
  if (!client.connect(kHttpsAddress, "")) return 0;
  client.start_tls();
  client.send(sim::http_request(method, target, method == "POST" ? "x" : "", {}));
  const auto reply = [&] {
    return sim::parse_reply(client.raw().substr(std::min(client.raw().find("HTTP/"), client.raw().size())), false);
  };
  return h.run_until([&] { return reply().has_value(); }) ? reply()->status : 0;
}

TEST(Https, ServesTheSameRoutesAndCanBeTheOnlyWayIn) {
  BrokerHarness h(1, with_https);
  ASSERT_TRUE(h.start());
  EXPECT_EQ(https_status(h, "POST", "/pub?topic=t"), 200);
  EXPECT_EQ(topic_stat(h, "t", "message_count"), 1);

  h.config().security.tls.required_for_http = true;
  ASSERT_TRUE(h.restart());
  for (const char* target : {"/ping", "/pub?topic=t", "/topic/delete?topic=t", "/v1/health", "/nothing"}) {
    const sim::HttpReply reply = h.http("POST", target, "x");
    EXPECT_EQ(reply.status, 403) << target;
    EXPECT_EQ(reply.body, R"({"message": "TLS_REQUIRED", "https_port": 4152})");
  }
  EXPECT_EQ(https_status(h, "POST", "/topic/pause?topic=t"), 200);

  h.config().network.http_address = kNoListener;
  ASSERT_TRUE(h.restart());
  EXPECT_FALSE(h.client().connect("127.0.0.1:4151", ""));
  EXPECT_EQ(https_status(h, "GET", "/ping"), 200);
}

TEST(Https, AHandshakeThatFailsOrNeverEndsCostsOnlyItsConnection) {
  BrokerHarness h(1, with_https);
  ASSERT_TRUE(h.start());
  Client &plain = h.client(), &silent = h.client(), &late = h.client();
  ASSERT_TRUE(plain.connect(kHttpsAddress, "GET /ping HTTP/1.1\r\n\r\n"));
  ASSERT_TRUE(silent.connect(kHttpsAddress, ""));
  EXPECT_TRUE(plain.wait_closed());
  EXPECT_EQ(plain.raw().find("200"), std::string::npos);
  EXPECT_TRUE(silent.wait_closed(31'000));
  h.run_for(100);
  EXPECT_EQ(h.broker().http_server().connections(), 0u);
  ASSERT_TRUE(late.connect(kHttpsAddress, ""));
  h.run_for(100);
  EXPECT_TRUE(h.stop(1'000));
}

TEST(Https, APortThatIsTakenRefusesTheStart) {
  BrokerHarness h(1, with_https);
  h.config().network.https_address = h.http_address();
  EXPECT_NE(h.start_expecting_refusal().find("cannot listen on 127.0.0.1:4151"), std::string::npos);
}

TEST(IndependentLimits, EachHoldsWhereItApplies) {
  BrokerHarness h(1, [](Config& config) {
    config.limits.independent = true;
    config.limits.max_body_bytes = 100;
    config.queue.message_timeout_ms = 10'000;
    config.queue.max_message_timeout_ms = 1'000;
  });
  EXPECT_EQ(validate(h.config()), std::nullopt);
  ASSERT_TRUE(h.start());
  EXPECT_EQ(h.publish("t", std::string(5'000, 'x')), "OK");
  EXPECT_EQ(h.http("POST", "/mpub?topic=t", std::string(101, 'x')).status, 413);
  ASSERT_TRUE(h.restart());  // The body now comes from the disk.
  Client& consumer = h.consumer("t", "c");
  ASSERT_TRUE(consumer.message());
  EXPECT_FALSE(consumer.message(9'000)) << "the maximum does not shorten the first lease";
  EXPECT_TRUE(consumer.message(2'000));
}

TEST(CloseAfterPublishError, EndsTheConnectionOfAClientAndNotThatOfAProxy) {
  BrokerHarness h(1, [](Config& config) { config.limits.close_after_publish_error = true; });
  ASSERT_TRUE(h.start());
  ASSERT_EQ(h.http("POST", "/v1/drain", R"({"enabled":true})", {{"Content-Type", "application/json"}}).status, 200);
  for (const bool proxy : {false, true}) {
    Client& producer = h.connect();
    producer.identify(proxy ? R"({"via_proxy":true})" : "{}");
    ASSERT_EQ(producer.answer().payload, "OK");
    producer.pub("t", "x");
    EXPECT_TRUE(producer.answer().payload.starts_with("E_DRAINING"));
    EXPECT_EQ(producer.wait_closed(2'000), !proxy);
  }
}

}  // namespace
}  // namespace rq::broker::test
