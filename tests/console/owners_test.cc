// Management of a Topic that several Brokers own, as every Topic does that is published through the proxy.
#include "tests/console/management_stage.h"

namespace rq::console {
namespace {

class ManagingOwners : public Managing {
 protected:
  void SetUp() override {
    begin_managed(3);
    boot_managed();
    for (std::size_t i = 0; i < 3; ++i) {
      publish(i, "orders", 2);
      make_channel(i, "orders", "billing");
    }
    world->run_for(8 * kSecond);
  }
  // One figure for each Broker, "-" where it lacks the Topic: the depth of its first Channel, or its TTL.
  std::string on_each(std::string_view topic, std::string_view figure) {
    std::string out;
    for (int i = 1; i <= 3; ++i) {
      const auto topics = wire::read_topic_stats(bytes_of(ask(fmt::format("b{}:4151", i), "GET", "/v1/stats").body)).value();
      const auto found = std::ranges::find(topics, topic, &TopicCounts::name);
      out += found == topics.end() ? "-"
             : figure == "depth"   ? std::to_string(found->channels.at(0).depth)
                                   : std::to_string(found->policy.ttl_seconds);
      out += i < 3 ? " " : "";
    }
    return out;
  }
};

TEST_F(ManagingOwners, ATopicIsConfiguredEmptiedAndDeletedOnAllOfThem) {
  const std::string hour = R"("delivery_mode":"TTL_DISCARD","message_ttl_seconds":3600)";
  ASSERT_EQ(change("configure orders", hour), "202");
  world->run_for(5 * kSecond);
  EXPECT_EQ(on_each("orders", "ttl"), "3600 3600 3600");
  ASSERT_EQ(change("empty orders"), "202");
  world->run_for(5 * kSecond);
  EXPECT_EQ(on_each("orders", "depth"), "0 0 0");
  ASSERT_EQ(change("delete orders"), "202");
  world->run_for(5 * kSecond);
  EXPECT_EQ(on_each("orders", "depth"), "- - -");
  ASSERT_EQ(change("create live", hour), "202");
  world->run_for(5 * kSecond);
  EXPECT_EQ(on_each("live", "ttl"), "3600 3600 3600");
}

TEST_F(ManagingOwners, ATtlAlsoReachesTheBrokersThatLackTheTopic) {
  publish(1, "prices", 2);
  make_channel(1, "prices", "archive");
  world->run_for(8 * kSecond);
  ASSERT_EQ(change("configure prices", R"("delivery_mode":"RELIABLE")"), "202");
  world->run_for(5 * kSecond);
  EXPECT_EQ(on_each("prices", "ttl"), "- 0 -");
  ASSERT_EQ(change("configure prices", R"("delivery_mode":"TTL_DISCARD","message_ttl_seconds":3600)"), "202");
  world->run_for(8 * kSecond);
  EXPECT_EQ(on_each("prices", "ttl"), "3600 3600 3600");
  EXPECT_EQ(phase("prices"), "ACTIVE");
}

TEST_F(ManagingOwners, AnEmptyThatResumesAfterACrashRemovesAllOlderMessagesAndNoNewerOnes) {
  const sim::HttpReply offered = preview("empty orders/billing");
  publish(2, "orders", 1);  // after the latest round, but before the order
  ASSERT_EQ(result(apply("empty orders/billing", text(offered, "action_token"), "billing")), "202");
  process->kill();
  ASSERT_EQ(phase("orders/billing"), "APPLYING");
  for (std::size_t i = 0; i < 3; ++i) publish(i, "orders", 5);
  process->boot();
  world->run_for(10 * kSecond);
  EXPECT_EQ(phase("orders/billing"), "ACTIVE");
  EXPECT_EQ(on_each("orders", "depth"), "5 5 5");
}

// The Console once created a Channel in a Topic whose deletion it had recorded without hearing so.
TEST_F(ManagingOwners, AChangeWhoseRecordingWasNotConfirmedStillExcludesOthers) {
  const sim::HttpReply offered = preview("delete orders");
  api->faults.lag_ns_max = 3'600 * kSecond;
  api->on_ask = [&](std::string_view, std::string_view method, const sim::ApiRequest&, const kube::Json&) {
    api->faults.lose_answer = method == "PATCH" ? 1'024 : 0;
  };
  api->faults.lose_answer = 1'024;
  ASSERT_EQ(result(apply("delete orders", text(offered, "action_token"), "orders")), "503 E_MANAGEMENT_UNAVAILABLE");
  ASSERT_EQ(phase("orders"), "APPLYING");
  world->run_for(100 * kMillisecond);
  EXPECT_NE(change("create orders/audit"), "202");
}

}  // namespace
}  // namespace rq::console
