// Where the Broker takes a late FIN of an NSQ library for a discard.
#include "core/queue/channel/library_discards.h"
#include "tests/declared/declared_broker.h"

namespace rq::sim {
namespace {

// A go-nsq worker holds the fifth delivery of the only message.
struct FifthDelivery : DeclaredBroker {
  explicit FifthDelivery(std::string_view file = "", const BrokerHarness::Tweak& tweak = {})
      : DeclaredBroker(file, 3, [&](broker::Config& config) {
          config.queue.max_delivery_attempts = 16;
          config.security.open_bodies = true;
          if (tweak) tweak(config);
        }) {
    worker = &h.consumer("t", "c", 1, R"({"user_agent":"go-nsq/1.1.0","msg_timeout":5000})");
    publish("t", 1, 1);
    id = worker->message().value().id;
    for (int attempt = 1; attempt < 5; ++attempt) fail();
  }
  void fail() {
    worker->req(id, 0);
    EXPECT_TRUE(worker->message());
  }
  std::uint64_t letters_after_fin() {
    worker->fin(id);
    h.run_for(2'000);
    EXPECT_EQ(topic("t").channels.at(0).depth, 0u);
    return topic("t.c.DLQ").message_count;
  }
  std::string id;
  Client* worker = nullptr;
};

TEST(Discards, TheSixthDeliveryLeavesALetterThatNamesTheSetting) {
  EXPECT_EQ(FifthDelivery().letters_after_fin(), 0u);
  FifthDelivery b;
  b.fail();
  EXPECT_EQ(b.letters_after_fin(), 1u);
  EXPECT_NE(b.h.http("GET", "/v1/dead-letters?topic=t&channel=c").body.find(queue::LibraryDiscards::kError), std::string::npos);
  EXPECT_TRUE(b.worker->frames().empty());
}

TEST(Discards, ALateRequeueOrTouchEndsThat) {
  for (const bool touches : {false, true}) {
    FifthDelivery b;
    b.fail();
    touches ? b.worker->touch(b.id) : b.fail();
    EXPECT_EQ(b.letters_after_fin(), 0u) << touches;
  }
}

TEST(Discards, TheRequeueOfAFifthAttemptThatHasTimedOutDoesNot) {
  FifthDelivery b;
  ASSERT_EQ(b.worker->message().value().attempts, 6);
  b.fail();
  EXPECT_EQ(b.letters_after_fin(), 1u);
}

TEST(Discards, AnotherConnectionOfTheSameLibraryDoesNot) {
  FifthDelivery b;
  b.fail();
  b.fail();
  b.worker->close();
  b.worker = &b.h.consumer("t", "c", 1, R"({"user_agent":"go-nsq/1.1.0"})");
  ASSERT_EQ(b.worker->message().value().attempts, 8);
  EXPECT_EQ(b.letters_after_fin(), 1u);
}

std::string limited_to(std::string_view deliveries) {
  return "[[topics]]\nname = 't'\nchannels = [{name = 'c', max_deliveries = " + std::string(deliveries) + "}]";
}

std::uint64_t letters_of_a_discard(std::string_view file, const BrokerHarness::Tweak& tweak = {}) {
  FifthDelivery b(file, tweak);
  b.fail();
  return b.letters_after_fin();
}

TEST(Discards, NoLimitOnDeliveriesTurnsThemOff) {
  for (const char* deliveries : {"0", "6", "155"}) EXPECT_EQ(letters_of_a_discard(limited_to(deliveries)), 1u) << deliveries;
  EXPECT_EQ(letters_of_a_discard("", [](broker::Config& config) { config.queue.max_delivery_attempts = 0; }), 1u);
}

TEST(Discards, ATopicWithATtlAndTheDefaultsOfNsqdTakeTheFin) {
  const auto like_nsqd = [](broker::Config& config) {
    config.queue.max_delivery_attempts = 0;
    config.given_options = {{"log_level", "info"}};
  };
  EXPECT_EQ(letters_of_a_discard("[[topics]]\nname = 't'\nttl_seconds = 3600"), 0u);
  EXPECT_EQ(letters_of_a_discard("", like_nsqd), 0u);
  EXPECT_EQ(letters_of_a_discard(limited_to("10"), like_nsqd), 1u);
}

// The only Topic that the Broker may have is taken, so the dead letter has to wait.
TEST(Discards, OneThatWaitsForItsMoveIsNotDeliveredAfterARestart) {
  FifthDelivery b(limited_to("0"), [](broker::Config& config) { config.queue.max_topics = 1; });
  b.fail();
  b.worker->fin(b.id);
  b.h.run_for(2'000);
  ASSERT_TRUE(b.h.restart());
  Client& next = b.h.consumer("t", "c", 1, R"({"user_agent":"billing"})");
  b.h.run_for(2'000);
  EXPECT_TRUE(next.messages().empty());
  EXPECT_EQ(b.topic("t").channels.at(0).depth, 1u);
  b.h.config().queue.max_topics = 2;
  ASSERT_TRUE(b.h.restart());
  b.h.run_for(2'000);
  EXPECT_EQ(b.topic("t.c.DLQ").message_count, 1u);
}

}  // namespace
}  // namespace rq::sim
