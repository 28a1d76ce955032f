// Where a Channel starts on a Topic that drops, and after it has lost its checkpoint.
#include "sim/broker/damage_site.h"
#include "tests/declared/declared_broker.h"

namespace rq::sim {
namespace {

const std::string kDropping = "[[topics]]\nname = 't'\nmax_backlog_bytes = 8000\noverflow = 'drop_oldest'\n";

// 29 messages fit the limit, and 25 what a drop leaves. Channel "c" finishes all but the delayed message 0.
struct WideWindow : DeclaredBroker {
  WideWindow(std::uint64_t level, int messages)
      : DeclaredBroker(kDropping, level, [](broker::Config& config) {
          config.queue.bootstrap_retention_seconds = 900;
          config.storage.message_index_cache_bytes = 70'000;
          config.node.discovery_urls = {"http://127.0.0.1:4161"};  // The test answers in its place.
        }) {
    if (level == 3) post("/pub?topic=t&defer=3000000", "0");
    for (int number = 1; number <= messages; ++number) {
      publish("t", number, number);
      consume("t", "c");
    }
  }
  void list_elsewhere() {
    h.broker().engine().follow_owners({true, h.now(), {{"t", {"c", "new"}, {}}}}, {h.now(), h.process().host()->clock.wall()});
    h.process().poke();
    h.run_for(1'000);
  }
};

TEST(LaterChannel, AWindowBeyondTheLimitIsShortenedAndCostsTheOthersNothing) {
  for (const std::uint64_t level : {1, 3})
    for (const std::string_view way : {"created", "declared", "provisional"}) {
      SCOPED_TRACE(std::string(way) + " at level " + std::to_string(level));
      WideWindow b(level, 60);
      if (way == "created") b.post("/channel/create?topic=t&channel=new");
      if (way == "declared") b.rewrite(kDropping + "channels = ['new']");
      if (way == "provisional") b.list_elsewhere();
      b.publish("t", 61, 63);
      EXPECT_EQ(b.consume("t", "new"), "36-63");
      EXPECT_EQ(b.topic("t").declared->dropped_messages, level == 3 ? 36u : 35u);
      EXPECT_EQ(b.logged("warn topic_overflow"), 1u);
      b.h.process().wall_offset_ns += 3'600 * kSecond;
      EXPECT_EQ(b.consume("t", "c"), level == 3 ? "0,61-63" : "61-63");
    }
}

TEST(LaterChannel, AWindowThatJustFitsStaysWhole) {
  for (const std::uint64_t level : {1, 3}) {
    WideWindow b(level, 29);
    EXPECT_EQ(b.consume("t", "new"), "1-29");
    EXPECT_EQ(b.topic("t").declared->dropped_messages, 0u);
  }
}

TEST(LaterChannel, WhatIsBacklogAnywayIsNeverCut) {
  DeclaredBroker b("", 3, [](broker::Config& config) { config.queue.bootstrap_retention_seconds = 900; });
  b.publish("t", 1, 60);
  b.rewrite(kDropping);
  b.post("/channel/create?topic=t&channel=first");
  for (const char* channel : {"second", "first"}) EXPECT_EQ(b.consume("t", channel), "1-60");
}

bool verifies(DeclaredBroker& b) { return DamageSite(data_files(b.h.disk()), {}).verify().ok; }

TEST(LostCheckpoint, ItFailsTheVerificationAndTheChannelKeepsItsBacklog) {
  for (const auto& [declared, clean] : {std::pair{true, false}, {true, true}, {false, false}, {false, true}}) {
    DeclaredBroker b(declared ? "[[topics]]\nname = 't'\nchannels = ['c', 'd']" : "", 3);
    for (const std::string channel : {"c", "d"}) b.h.consumer("t", channel, 0).close();
    b.publish("t", 1, 20);
    b.consume("t", "c");
    Client& slow = b.h.consumer("t", "d");
    slow.fin(slow.message().value().id);
    b.h.run_for(3'000);
    slow.close();
    clean ? void(b.h.stop()) : b.h.kill();
    EXPECT_TRUE(verifies(b));
    b.h.disk().remove("data/topics/74/channels/64.checkpoint");
    EXPECT_FALSE(verifies(b));
    // Each start is killed one step later than the one before, until one has created the Channel.
    for (int steps = 1; !b.h.disk().exists("data/topics/74/channels/64.checkpoint"); ++steps) {
      int left = steps;
      b.h.disk().on_step = [&] { --left; };
      b.h.boot();
      ASSERT_TRUE(b.h.run_until([&] { return left <= 0; }));
      b.h.disk().on_step = nullptr;
      b.h.kill();
    }
    ASSERT_TRUE(b.h.start());
    b.h.run_for(20'000);
    EXPECT_GE(b.logged("storage_damage"), 1u);
    EXPECT_EQ(b.consume("t", "d"), "1-20");
    b.h.run_for(20'000);
    EXPECT_EQ(b.topic("t").message_count, 0u);
  }
}

TEST(LostCheckpoint, TheOnlyChannelReturnsWithoutATopicsFileAndCanThenBeDeleted) {
  DeclaredBroker b("", 1, [](broker::Config& config) { config.queue.topics_file.reset(); });
  b.h.consumer("t", "c", 0).close();
  b.publish("t", 1, 20);
  ASSERT_TRUE(b.h.stop());
  b.h.disk().remove("data/topics/74/channels/63.checkpoint");
  ASSERT_TRUE(b.h.start());
  b.h.run_for(20'000);
  EXPECT_EQ(b.channels("t"), Bodies{"c"});
  EXPECT_EQ(b.consume("t", "c"), "1-20");
  EXPECT_EQ(b.post("/channel/delete?topic=t&channel=c"), "200");
  b.h.run_for(20'000);
  ASSERT_TRUE(b.h.restart());
  b.h.run_for(20'000);
  EXPECT_EQ(b.channels("t"), Bodies{});
}

TEST(LostCheckpoint, AnInterruptedCreationOrDeletionIsNoDamage) {
  for (const char* request : {"/channel/create?topic=t&channel=d", "/channel/delete?topic=t&channel=c"})
    for (const bool power_loss : {false, true})
      for (int steps = 1, left = 0; left <= 0; ++steps) {
        DeclaredBroker b("");
        b.publish("t", 1, 2);
        b.consume("t", "c");
        left = steps;
        b.h.disk().on_step = [&] { --left; };
        Client& client = b.h.client();
        client.connect(b.h.http_address(), "");
        client.send(http_request("POST", request, "", {}));
        b.h.run_until([&] { return left <= 0; }, 500);
        b.h.disk().on_step = nullptr;
        for (int start = 0; start < 2; ++start) {
          power_loss ? b.h.power_loss() : b.h.kill();
          EXPECT_TRUE(verifies(b)) << request << " " << steps;
          ASSERT_TRUE(b.h.start());
        }
        EXPECT_EQ(b.logged("storage_damage"), 0u) << request << " " << steps;
      }
}

}  // namespace
}  // namespace rq::sim
