// The diagnosis names the delays, the requeues or the Channel of nsqlookupd that hold a Channel or a Topic.
#include <gtest/gtest.h>

#include "core/diagnosis/examination.h"
#include "sim/broker/harness.h"
#include "sim/broker/lookup_server.h"
#include "sim/kit/web_server.h"

namespace rq::console {
namespace {

class Holds : public testing::Test {
 protected:
  std::string findings() {
    diagnosis::Examination examination;
    examination.add("b", bytes_of(h.http("GET", "/v1/observe").body));
    std::string text;
    for (const diagnosis::Finding& each : examination.findings({})) text += std::string(each.code) + ": " + each.detail + "\n";
    return text;
  }
  void expect_finding(std::string_view code, std::string_view words) {
    const std::string text = findings();
    EXPECT_TRUE(text.starts_with(code) && text.find(words) != text.npos && text.find('\n') == text.size() - 1) << text;
  }
  void pass_one(sim::Client& consumer) {
    h.publish("t", "ordinary");
    if (const auto message = consumer.message(100)) consumer.fin(message->id);
  }
  void age() {
    h.process().wall_offset_ns += 120 * kSecond;
    h.run_for(16'000);
  }

  sim::BrokerHarness h{1, [](broker::Config& config) {
                         config.limits.node_gap_bytes = 10'000;
                         config.queue.ephemeral_channels_consume = true;
                       }};
};

TEST_F(Holds, DelaysAreNamedFromHalfOfTheLimitOnGaps) {
  ASSERT_TRUE(h.start());
  sim::Client& consumer = h.consumer("t", "c", 10);
  const auto delay = [&](int count) {
    for (int i = 0; i < count; ++i) {
      h.http("POST", "/pub?topic=t&defer=3600000", "later");
      pass_one(consumer);
    }
  };
  delay(110);
  EXPECT_EQ(findings(), "");
  delay(20);
  expect_finding("gaps_filling", "delayed publishes cause 130 and requeues 0; publish long delays");
  expect_finding("gaps_filling", "refuses delays from 90 % on");
  delay(130);
  age();
  expect_finding("channel_blocked", "publish long delays");
}

TEST_F(Holds, RequeuesAreToldFromDelays) {
  ASSERT_TRUE(h.start());
  sim::Client& consumer = h.consumer("t", "c", 10);
  for (int i = 0; i < 20; ++i) {
    h.publish("t", "fails");
    consumer.req(consumer.message().value().id, 3'600'000);
    pass_one(consumer);
  }
  expect_finding("gaps_filling", "cause 0 and requeues 20; fix the handler");
}

TEST_F(Holds, ASmallerHolderIsToldWhoHasMostOfTheBudget) {
  ASSERT_TRUE(h.start());
  for (const char* topic : {"large", "small"}) {
    sim::Client& consumer = h.consumer(topic, "c", 1);
    for (int i = 0; i < 40; ++i) h.publish(topic, "fails");
    while (const auto message = consumer.message(100)) consumer.req(message->id, 3'600'000);
  }
  const std::string text = findings();
  EXPECT_NE(text.find("the most gaps there belong to large/c, where delayed publishes cause 0 and requeues 31"), text.npos)
      << text;
  EXPECT_EQ(text.find("belong to small/c"), text.npos);
}

TEST_F(Holds, ADelayHoldsATopicWithOnlyEphemeralChannels) {
  ASSERT_TRUE(h.start());
  sim::Client& consumer = h.consumer("t", "c#ephemeral", 10);
  h.http("POST", "/pub?topic=t&defer=3600000", "later");
  pass_one(consumer);
  age();
  expect_finding("topic_held", "c#ephemeral has 1 deferred message");
  h.http("POST", "/topic/empty?topic=t");
  pass_one(consumer);
  age();
  EXPECT_EQ(findings(), "");
}

TEST_F(Holds, SoDoesAChannelThatOnlyNsqlookupdKnows) {
  sim::SimDisk& disk = h.world().make_disk("lookup");
  sim::LookupServer lookupd{h.world(), disk, "lookup", "127.0.0.1:4160", 4161};
  sim::WebServer http{h.world(), disk, "lookup-http", "127.0.0.1:4161"};
  const char* answer = "no JSON";
  http.answer = [&](const std::string&) { return sim::WebServer::document(answer); };
  lookupd.start();
  http.start();
  ASSERT_TRUE(h.start());
  h.http("POST", "/topic/create?topic=t");
  h.config().network.nsqlookupd_tcp_addresses = {"127.0.0.1:4160"};
  ASSERT_TRUE(h.restart());
  pass_one(h.consumer("t", "c#ephemeral", 10));
  age();
  expect_finding("topic_held", "nsqlookupd has not said");
  answer = R"({"channels":["old"]})";
  age();
  expect_finding("topic_held", "POST /channel/delete?topic=t&channel=old");
  answer = R"({"channels":[]})";
  age();
  EXPECT_EQ(findings(), "");
}

}  // namespace
}  // namespace rq::console
