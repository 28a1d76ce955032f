// A worker's typo can't create a Channel beside one that has a limit.
#include "tests/declared/declared_broker.h"

namespace rq::sim {
namespace {

std::string limited_by(std::string_view limit) {
  return "[[topics]]\nname = 'sms'\nhome = 1\nchannels = ['audit', { name = 'sender', " + std::string(limit) + " }]";
}
void pulls(broker::Config& config) { config.queue.http_consumers = true; }

std::string subscribe_to(DeclaredBroker& b, std::string_view channel) {
  Client& client = b.h.client();
  EXPECT_TRUE(client.connect(b.h.tcp_address()));
  client.sub("sms", channel);
  EXPECT_TRUE(client.wait_frames(1));
  return client.frames().at(0).payload;
}

TEST(DeclaredTypos, AReceiveAndASubAreRefusedWithTheDeclaredNames) {
  for (const char* limit : {"max_running = 1", "rate = '1/s'", "max_running_per_key = 1"}) {
    DeclaredBroker b(limited_by(limit), 4, pulls);
    const HttpReply reply = b.h.http("POST", "/v1/receive?topic=sms&channel=senders&wait=0");
    EXPECT_EQ(result_of(reply), "409 E_DECLARED") << limit;
    EXPECT_TRUE(reply.body.contains("can't create the Channel senders; use a declared one (audit, sender)")) << reply.body;
    EXPECT_TRUE(subscribe_to(b, "senders").starts_with("E_SUB_FAILED SUB failed Topic sms has a Channel with a limit"));
    b.h.run_for(1'000);
    EXPECT_EQ(b.channels("sms"), (Bodies{"audit", "sender"}));
  }
}

TEST(DeclaredTypos, ChannelsThatExistOrAreEphemeralOrHaveNoLimitedSiblingStillWork) {
  DeclaredBroker b(limited_by("max_deliveries = 3"), 4, pulls);
  EXPECT_EQ(subscribe_to(b, "older"), "OK");
  b.rewrite(limited_by("max_running = 1"));
  ASSERT_EQ(b.post("/channel/create?topic=sms&channel=meant"), "200");
  for (const char* channel : {"older", "meant", "sender", "tail#ephemeral"}) EXPECT_EQ(subscribe_to(b, channel), "OK") << channel;
}

}  // namespace
}  // namespace rq::sim
