// A TTL that the topics file has set ends with its line.
#include "tests/declared/declared_broker.h"

namespace rq::sim {
namespace {

std::string entry_with(std::string_view line) { return "[[topics]]\nname = 't'\nchannels = ['c']\n" + std::string(line); }
constexpr const char* kSetByHand = "/v1/topics/policy?topic=t&delivery_mode=TTL_DISCARD&message_ttl_seconds=60";

TEST(DeclaredTtl, ItEndsWithItsLineItsEntryOrTheLastEntry) {
  for (const std::string& later : {entry_with(""), std::string("[[topics]]\nname = 'other'"), std::string("topics = []")}) {
    DeclaredBroker b(entry_with("ttl_seconds = 60"));
    b.publish("t", 1, 3);
    b.rewrite(later);
    EXPECT_EQ(b.topic("t").policy, DeliveryPolicy{}) << later;
    b.h.run_for(120'000);
    EXPECT_EQ(b.consume("t", "c"), "1-3") << later;
  }
}

TEST(DeclaredTtl, AStartExpiresNothingUnderATtlThatTheFileHasLiftedOrLengthened) {
  for (const char* line : {"", "ttl_seconds = 0", "ttl_seconds = '1h'"}) {
    DeclaredBroker b(entry_with("ttl_seconds = 60"));
    b.publish("t", 1, 3);
    b.h.kill();
    b.h.disk().put("topics.toml", entry_with(line));
    b.h.run_for(120'000);
    ASSERT_TRUE(b.h.start());
    EXPECT_EQ(b.consume("t", "c"), "1-3") << line;
    b.h.run_for(3'000);
    EXPECT_FALSE(b.h.disk().content("data/topics/74/manifest").contains(R"("message_ttl_seconds":60)")) << line;
  }
}

TEST(DeclaredTtl, OneThatWasSetByHandStaysUnlessTheFileHasDeclaredItSince) {
  DeclaredBroker b(entry_with(""));
  b.publish("t", 1, 1);
  ASSERT_EQ(b.post(kSetByHand), "200");
  b.rewrite("topics = []");
  ASSERT_TRUE(b.h.restart());
  EXPECT_EQ(b.topic("t").policy, DeliveryPolicy::of_ttl(60));
  b.rewrite(entry_with("ttl_seconds = 60"));
  b.rewrite(entry_with(""));
  EXPECT_EQ(b.topic("t").policy, DeliveryPolicy{});
}

}  // namespace
}  // namespace rq::sim
