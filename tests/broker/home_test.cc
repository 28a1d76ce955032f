// What a Broker does with a Topic that has a home, there and elsewhere.
#include <algorithm>

#include "tests/broker/pull_fixture.h"
#include "tests/broker/tcp_support.h"

namespace rq::sim {
namespace {

class TopicHomes : public Pulling {
 protected:
  void declare(int home) {
    const std::string setting = "home = " + std::to_string(home) + "\n";
    h.config().queue.topics_file = "topics.toml";
    h.disk().put("topics.toml",
                 "[[topics]]\nname = 't'\nchannels = [{name = 'c'}]\n" + setting + "[[topics]]\nname = 'mail.*'\n" + setting);
    if (!h.running()) {
      ASSERT_TRUE(h.start());
    }
    h.run_for(3'000);
  }
  bool has(std::string_view topic) { return h.broker().engine().has_topic(topic); }
};

TEST_F(TopicHomes, AnotherBrokerNamesTheHomeAndCreatesNothing) {
  declare(7);
  for (const char* target : {"/pub?topic=t", "/mpub?topic=t", "/pub?topic=t&defer=10", "/pub?topic=mail.eu"}) {
    const HttpReply reply = h.http("POST", target, "m");
    EXPECT_EQ(reply.status, 429);
    EXPECT_EQ(reply.body, R"({"message":"E_THROTTLED","detail":"topic's home is Broker 7","subcode":"not_home","home":7})");
  }
  EXPECT_EQ(receive().status, 204);
  EXPECT_EQ(h.http("POST", "/v1/receive?topic=mail.eu&channel=c&wait=0").status, 204);
  EXPECT_FALSE(has("t") || has("mail.eu"));
  EXPECT_EQ(h.http("POST", "/pub?topic=other", "m").status, 200);
}

TEST_F(TopicHomes, AProxyGetsTheNodeIdAndAnyOtherClientGetsAdvice) {
  declare(7);
  Client &proxy = h.connect(), &direct = h.connect();
  proxy.send(broker::test::identify(R"({"via_proxy":true,"reads_subcodes":true})"));
  EXPECT_RESPONSE(proxy, "OK");
  proxy.pub("t", "m");
  EXPECT_ERROR(proxy, "[not_home=7] E_THROTTLED PUB topic's home is Broker 7");
  direct.pub("t", "m");
  EXPECT_ERROR(
      direct,
      "E_THROTTLED PUB topic's home is Broker 7; connect to it directly, or to a proxy without compression or mutual TLS");
  EXPECT_USABLE(proxy);
  EXPECT_USABLE(direct);
}

TEST_F(TopicHomes, TheRefusalIsNeitherLoggedNorRecorded) {
  declare(7);
  const std::size_t lines = h.log.size();
  for (int i = 0; i < 90; ++i, h.run_for(1'000)) {
    ASSERT_EQ(h.http("POST", "/pub?topic=t", "m").status, 429);
    ASSERT_TRUE(h.publish("t", "m").starts_with("E_THROTTLED"));
  }
  EXPECT_EQ(std::count_if(h.log.begin() + static_cast<std::ptrdiff_t>(lines), h.log.end(),
                          [](const std::string& line) { return line.starts_with("warn"); }),
            0);
  EXPECT_FALSE(shows("/v1/observe", "home is Broker"));
}

TEST_F(TopicHomes, AFormerHomeDeliversItsBacklogAndMayThenDeleteTheTopic) {
  declare(1);
  EXPECT_TRUE(has("t"));
  EXPECT_EQ(h.publish("t", "job"), "OK");
  EXPECT_EQ(h.http("POST", "/topic/delete?topic=t").status, 409);
  declare(2);
  EXPECT_EQ(h.http("POST", "/pub?topic=t", "m").status, 429);
  const HttpReply message = receive();
  EXPECT_EQ(message.body, "job");
  EXPECT_EQ(answer("finish", message).status, 200);
  EXPECT_EQ(h.http("POST", "/topic/delete?topic=t").status, 200);
  h.run_for(12'000);
  EXPECT_FALSE(has("t"));
}

TEST_F(TopicHomes, AHomeStopsInFiveSecondsWithItsLeasesAndRepeatsItsNsqJobs) {
  h.config().in_pod = true;
  for (const int home : {1, 2}) {
    declare(home);
    const std::string topic = "nsq" + std::to_string(home);
    h.consumer(topic, "c");
    EXPECT_EQ(h.publish(topic, "held"), "OK");
    if (home == 1) publish_many(2);
    const HttpReply message = receive();
    const Instant began = h.now();
    ASSERT_TRUE(h.stop());
    EXPECT_NEAR(static_cast<double>(h.now() - began) / kMillisecond, home == 1 ? 5'000 : 30'000, 400);
    ASSERT_TRUE(h.start());
    EXPECT_EQ(answer("finish", message).status, 200);
    EXPECT_EQ(h.http("POST", "/v1/receive?topic=" + topic + "&channel=c&wait=0").body, "held");
  }
}

}  // namespace
}  // namespace rq::sim
