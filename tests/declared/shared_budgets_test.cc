// The Topic "hog" uses up each budget that Topics share, beside the healthy Topic "calm". letter_space_test.cc does so with the
// volume, and the simulation of gaps with their memory.
#include "core/storage/write/space_reserve.h"
#include "tests/declared/declared_broker.h"

namespace rq::sim {
namespace {

struct Neighbours : DeclaredBroker {
  explicit Neighbours(const BrokerHarness::Tweak& tweak, std::uint64_t level = 3)
      : DeclaredBroker("[[topics]]\nname = 'hog'\nchannels = ['c']\n[[topics]]\nname = 'calm'\nchannels = ['c']", level,
                       [&](broker::Config& c) {
                         c.storage.max_segment_bytes = 100 << 20;
                         if (tweak) tweak(c);
                       }) {
    h.world().net().fragment = false;
    h.run_for(2'000);
  }
  const queue::EngineMetrics& metrics() { return h.broker().engine().metrics(); }
  bool calm_flows() { return h.publish("calm", body(1)) == "OK" && consume("calm", "c") == "1"; }
  std::uint64_t depth(std::string_view name) { return topic(name).channels.at(0).depth; }
  void publish_many(const std::string& name, int thousands) {
    std::string lines;
    for (int i = 0; i < 1'000; ++i) lines += "x\n";
    for (int i = 0; i < thousands; ++i) ASSERT_EQ(h.http("POST", "/mpub?topic=" + name, lines).status, 200);
  }
  // Answers until nothing comes any more, and returns how many messages that were. It requeues one of so many, or none at 0.
  std::size_t work(std::string_view name, std::size_t requeue_every) {
    Client& consumer = h.consumer(name, "c", 1'000);
    std::size_t count = 0;
    while (consumer.wait_frames(1, 4'000)) {
      std::string answers;
      for (const Frame& frame : consumer.take_frames()) {
        const std::string id = message_of(frame).value().id;
        answers += requeue_every > 0 && count % requeue_every == 0 ? "REQ " + id + " 60000\n" : "FIN " + id + "\n";
        ++count;
      }
      consumer.send(answers);
    }
    consumer.close();
    return count;
  }
  void leave_free(std::uint64_t bytes) {
    h.disk().capacity = h.disk().used() + bytes;
    h.run_for(2'000);
  }
};

TEST(SharedBudgets, RequeuesOnAFullVolumePauseBeforeTheyUseUpTheReserveAndEndByThemselves) {
  for (const std::uint64_t level : {1u, 3u}) {
    Neighbours b([](broker::Config& c) { c.storage.max_reserve_bytes = 3 << 20; }, level);
    b.publish_many("hog", 70);
    b.publish_many("calm", 3);
    b.leave_free(0);
    EXPECT_GT(b.work("hog", 2), 25'000u);
    EXPECT_TRUE(b.doctor_says("channel_blocked", "a full volume lowers that limit"));
    EXPECT_EQ(b.work("calm", 0), 3'000u);
    ASSERT_TRUE(b.h.restart());
    b.work("hog", 2);
    b.h.run_for(60'000);
    b.work("hog", 0);
    EXPECT_EQ(b.depth("hog"), 0u);
    b.h.run_for(30'000);  // The index file of the finished segment is larger than the reserve.
    EXPECT_EQ(b.h.broker().engine().reserve_awaited(), 0u);
    b.leave_free(5 << 20);
    b.h.run_for(30'000);
    EXPECT_EQ(b.topic("hog").message_count, 0u);
  }
}

TEST(SharedBudgets, ACheckpointThatNoLongerFitsHoldsUpNoOtherChannelAndDoctorNamesTheSpace) {
  Neighbours b([](broker::Config& c) { c.storage.max_reserve_bytes = 1'300 << 10; }, 1);
  b.publish_many("hog", 40);
  b.publish_many("calm", 3);
  b.work("hog", 1);
  b.leave_free(0);
  b.h.run_for(60'000);
  EXPECT_LT(b.work("hog", 1), 40'000u);
  EXPECT_EQ(b.work("calm", 2), 3'000u);
  Client& stuck = b.h.consumer("hog", "c", 1);
  b.h.run_for(130'000);
  EXPECT_TRUE(b.doctor_says("disk_pressure", "its reserve is used up"));
  for (const diagnosis::Finding& finding : b.findings())
    EXPECT_FALSE(finding.code.starts_with("consumers_") && finding.subject == "hog/c") << finding.detail;
  stuck.close();
  b.h.disk().capacity += 2 * b.h.broker().engine().reserve_awaited();
  b.work("hog", 0);
  EXPECT_EQ(b.depth("hog"), 0u);
  EXPECT_FALSE(b.doctor_says("disk_pressure", "its reserve is used up"));
}

TEST(SharedBudgets, AFullJournalRefusesNobodyAndEmptiesItself) {
  Neighbours b({});
  Client& hog = b.h.connect();
  for (int i = 0; i < 400; ++i) hog.pub("hog", std::string(1'000, 'x'));
  ASSERT_TRUE(b.h.run_until([&] { return b.metrics().journal.own_file_syncs > 0; }));
  EXPECT_TRUE(b.calm_flows());
  EXPECT_EQ(b.depth("hog"), 400u);
  EXPECT_TRUE(b.h.run_until([&] { return b.metrics().journal.used_bytes == 0; }, 120'000));
  const std::uint64_t groups = b.metrics().journal.groups;
  EXPECT_TRUE(b.calm_flows());
  EXPECT_GT(b.metrics().journal.groups, groups);
}

TEST(SharedBudgets, SlotsThatAHungConsumerHoldsGoToOthersInTurnsAtItsTimeouts) {
  Neighbours b([](broker::Config& c) { c.limits.node_delivery_inflight_messages = 16; });
  b.publish_many("hog", 1);
  ASSERT_TRUE(b.h.consumer("hog", "c", 100).wait_messages(16));
  b.publish("calm", 1, 1);
  Client& calm = b.h.consumer("calm", "c", 1);
  EXPECT_FALSE(calm.message(50'000));
  EXPECT_TRUE(calm.message(75'000));
}

TEST(SharedBudgets, ConsumersThatDoNotReadLeaveBytesForSmallDeliveries) {
  Neighbours b(
      [](broker::Config& c) {
        c.queue.max_message_bytes = c.limits.connection_delivery_inflight_bytes = 1 << 20;
        c.limits.node_delivery_inflight_bytes = 8 << 20;
      },
      1);
  for (int i = 0; i < 5; ++i) {
    ASSERT_EQ(b.h.publish("hog", std::string(1 << 20, 'x')), "OK");
    Client& hog = b.h.consumer("hog", "c", 0);
    hog.stop_reading(true);
    hog.rdy(1);
  }
  ASSERT_TRUE(b.h.run_until([&] { return b.metrics().delivery_waiters > 0; }));
  EXPECT_TRUE(b.calm_flows());
  EXPECT_TRUE(b.h.run_until([&] { return b.metrics().delivery_bytes == 0; }, 300'000));
}

TEST(SharedBudgets, UnfinishedUploadsLeaveBytesForSmallPublishesAndTimeOut) {
  Neighbours b([](broker::Config& c) {
    c.queue.max_message_bytes = c.limits.max_body_bytes = 1 << 20;
    c.limits.connection_publish_inflight_bytes = c.limits.node_publish_inflight_bytes = 16 << 20;
  });
  for (int i = 0; i < 20; ++i) b.h.connect().send("PUB hog\n" + std::string("\0\x10\0\0", 4));
  b.h.run_for(100);
  EXPECT_TRUE(b.calm_flows());
  const std::string large(1 << 20, 'x');
  EXPECT_TRUE(b.h.publish("calm", large).starts_with("E_THROTTLED"));
  EXPECT_TRUE(b.h.run_until([&] { return b.h.broker().publish_bytes_in_flight() == 0; }, 120'000));
  EXPECT_EQ(b.h.http("POST", "/pub?topic=calm", large).status, 200);
}

TEST(SharedBudgets, MoreChannelsThanHandlesTakeTurnsWithOtherTopics) {
  for (const std::uint64_t level : {1u, 3u}) {
    Neighbours b({}, level);
    std::vector<Client*> hogs(40);
    for (std::size_t i = 0; i < hogs.size(); ++i) hogs[i] = &b.h.consumer("hog", std::to_string(i), 1);
    b.h.disk().handles_max = b.h.disk().handles_open() + 12;
    b.publish("hog", 1, 2);
    for (Client* hog : hogs) hog->fin(hog->message().value().id);
    ASSERT_TRUE(b.h.run_until([&] { return b.h.disk().handles_open() == b.h.disk().handles_max; }));
    ASSERT_TRUE(b.calm_flows()) << level;
    for (Client* hog : hogs) ASSERT_TRUE(hog->message(1'000)) << level;
    b.h.run_for(1'000);
    b.h.disk().handles_max = b.h.disk().handles_open();  // Connections have taken the rest.
    EXPECT_EQ(b.h.publish("new", "needs files of its own"), "OK");
  }
}

TEST(SharedBudgets, ATopicTakesOnePublishWorkerUntilItsPublishesAreAnswered) {
  for (const std::uint64_t workers : {1u, 2u}) {
    Neighbours b([&](broker::Config& c) { c.queue.max_publish_workers = workers; });
    b.h.disk().faults.latency_ns_min = b.h.disk().faults.latency_ns_max = 100 * kMillisecond;
    for (int i = 0; i < 5; ++i) b.h.connect().pub("hog", "x");
    EXPECT_EQ(b.h.http("POST", "/pub?topic=calm", "x").status, workers == 1 ? 429 : 200);
    b.h.run_for(2'000);
    EXPECT_EQ(b.h.publish("calm", "x"), "OK");
  }
}

TEST(SharedBudgets, AtTheLimitOnConnectionsOnlyNewOnesAreClosedUntilSilentOnesGo) {
  Neighbours b([](broker::Config& c) { c.limits.max_connections = 4; });
  Client& calm = b.h.consumer("calm", "c", 1);
  for (int i = 0; i < 3; ++i) b.h.consumer("hog", "c", 1).answer_heartbeats(false);
  Client& late = b.h.client();
  late.connect(b.h.tcp_address());
  EXPECT_TRUE(late.wait_closed(1'000));
  EXPECT_EQ(b.h.http("POST", "/pub?topic=calm", "x").status, 200);
  calm.fin(calm.message().value().id);
  b.h.run_for(95'000);
  EXPECT_EQ(b.h.publish("calm", "x"), "OK");
  EXPECT_TRUE(calm.message());
}

void expect_a_late_index_file_after_13000_messages(const BrokerHarness::Tweak& tweak) {
  Neighbours b(tweak);
  b.publish_many("hog", 13);
  b.h.disk().faults.latency_ns_min = b.h.disk().faults.latency_ns_max = 10 * kMillisecond;
  const std::string segment = "data/topics/686f67/segments/segment-000000000000000000";
  b.h.connect().pub("hog", "x");
  ASSERT_TRUE(b.h.run_until(
      [&] { return b.h.disk().exists(segment + "14.rqlog") && !b.h.disk().content(segment + "14.rqlog").empty(); }));
  EXPECT_FALSE(b.h.disk().exists(segment + "01.rqidx"));  // No publish has waited for it.
  EXPECT_TRUE(b.calm_flows());
  EXPECT_TRUE(b.h.disk().exists(segment + "01.rqidx"));
}

TEST(SharedBudgets, ALargeTailIsSealedBeforeItUsesUpTheIndexCache) {
  expect_a_late_index_file_after_13000_messages([](broker::Config& c) { c.storage.message_index_cache_bytes = 64 * 25'000; });
}

TEST(SharedBudgets, ALargeTailIsSealedBeforeItsIndexFileOutgrowsTheReserve) {
  expect_a_late_index_file_after_13000_messages(
      [](broker::Config& c) { c.storage.max_reserve_bytes = storage::SpaceReserve::kForOpening + 2'000'000; });
}

}  // namespace
}  // namespace rq::sim
