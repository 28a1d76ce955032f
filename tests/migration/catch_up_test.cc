// Going back to nsqd after an import, and then forward again.
#include "sim/plants/planted.h"
#include "tests/migration/nsqd_world.h"

namespace rq::migration {
namespace {

TEST(CatchUp, PublishesNewerMessagesOnceAndBringsNoDeletedNameBack) {
  NsqdWorld w;
  for (const char* queue : {"t:c", "t:deleted", "t:revived", "gone:c"}) w.put_queue(queue, numbered(1, 2));
  ASSERT_TRUE(w.start());
  ASSERT_EQ(w.publish("t", "own"), "OK");
  for (const char* target :
       {"/channel/delete?topic=t&channel=deleted", "/channel/delete?topic=t&channel=revived", "/topic/delete?topic=gone"})
    w.post(target);
  ASSERT_TRUE(w.stop());

  w.put_names(R"({"name":"t","paused":true},{"name":"new","channels":[{"name":"held","paused":true},{"name":"idle"}]})");
  for (const char* queue : {"t:c", "t:revived"}) w.put_queue(queue, numbered(1, 4), 1);
  w.put_queue("new", numbered(5, 5));
  const auto before = w.nsqd_files();
  ASSERT_TRUE(w.start()) << w.last_exit_reason();
  w.power_loss();
  ASSERT_TRUE(w.start());
  EXPECT_EQ(w.logged("state=catching_up"), 1u);
  EXPECT_FALSE(w.broker().engine().has_topic("gone") || w.broker().engine().has_channel("t", "deleted"));
  EXPECT_EQ(w.bodies("t", "c"), (Bodies{"1", "2", "own", "3", "4"}));
  EXPECT_EQ(w.bodies("t", "revived"), (Bodies{"3", "4"}));
  EXPECT_EQ(w.bodies("new", "idle"), Bodies{"5"});
  EXPECT_TRUE(w.bodies("new", "held").empty());
  w.post("/channel/unpause?topic=new&channel=held");
  EXPECT_EQ(w.bodies("new", "held"), Bodies{"5"});
  EXPECT_EQ(w.nsqd_files(), before);
}

TEST(CatchUp, NoticesAQueueThatWasFilledAgainToTheSameSize) {
  NsqdWorld w;
  w.put_queue("t:c", numbered(1, 2));
  ASSERT_EQ(w.import_alone(), "");
  w.put_queue("t:c", numbered(3, 4));
  ASSERT_TRUE(w.start());
  EXPECT_EQ(w.bodies("t", "c"), bodies_of(numbered(1, 4)));
}

TEST(CatchUp, ATimestampFromTheFutureHidesNoLaterMessage) {
  NsqdWorld w;
  w.put_queue("t:c", {{INT64_MAX, 1, "future"}});
  ASSERT_TRUE(w.start());
  const std::int64_t now_ns = w.process().host()->clock.wall().ns;
  ASSERT_TRUE(w.stop());
  w.put_queue("t:c", numbered(1, 1, now_ns));
  ASSERT_TRUE(w.start());
  EXPECT_EQ(w.bodies("t", "c"), (Bodies{"future", "1"}));
}

TEST(CatchUp, PublishesMoreThanOneBatch) {
  NsqdWorld w;
  ASSERT_EQ(w.import_alone(), "");
  w.put_queue("t:c", numbered(1, 9'000));
  ASSERT_TRUE(w.start());
  EXPECT_TRUE(says(w.http("GET", "/stats?format=json").body, R"("channel_name":"c","depth":9000,)"));
}

TEST(CatchUp, RefusesClientsUntilItHasEndedAndIsCutShortAfterTheGracePeriod) {
  NsqdWorld w;
  w.config().shutdown.grace_seconds = 1;
  ASSERT_EQ(w.import_alone(), "");
  for (const char* queue : {"a:c", "b:c", "c:c"}) w.put_queue(queue, numbered(1, 3));
  w.disk().faults.latency_ns_min = w.disk().faults.latency_ns_max = 150 * kMillisecond;
  w.boot();
  ASSERT_TRUE(
      w.run_until([&] { return w.logged("state=catching_up") > 0 && w.broker().engine().has_channel("b", "c"); }, 60'000));
  EXPECT_EQ(w.http("GET", "/ping").status, 200);
  EXPECT_EQ(w.http("POST", "/topic/delete?topic=a").status, 503);
  EXPECT_TRUE(w.stop()) << w.last_exit_reason();
  EXPECT_EQ(w.logged("nsqd_files_kept"), 0u);
  w.disk().faults = {};
  ASSERT_TRUE(w.start());
  EXPECT_EQ(w.bodies("c", "c"), bodies_of(numbered(1, 3)));
}

TEST(CatchUp, AStopWaitsForItsEndAndNotForTheWholeGracePeriod) {
  NsqdWorld w;
  w.config().shutdown.grace_seconds = 20;
  ASSERT_EQ(w.import_alone(), "");
  for (const char* queue : {"a:c", "b:c"}) w.put_queue(queue, numbered(1, 3));
  w.boot();
  ASSERT_TRUE(w.run_until([&] { return w.logged("state=catching_up") > 0 && w.broker().engine().has_topic("a"); }, 60'000));
  const Instant asked = w.world().now();
  EXPECT_TRUE(w.stop()) << w.last_exit_reason();
  EXPECT_LT(w.world().now() - asked, 5 * kSecond);
}

// Stops the Broker at every third millisecond of a start that catches up, and counts the stops that double or lose a message.
int stops_that_double(const std::set<std::string>& plants) {
  int doubling = 0;
  bool served = false;
  for (int stop_at_ms = 1; !served && stop_at_ms < 1'000; stop_at_ms += 3) {
    SCOPED_TRACE(stop_at_ms);
    const sim::Planted bugs(plants);
    NsqdWorld w;
    EXPECT_EQ(w.import_alone(), "");
    for (const char* queue : {"a:c", "b:c"}) w.put_queue(queue, numbered(1, 3));
    w.disk().faults.latency_ns_min = w.disk().faults.latency_ns_max = kMillisecond;
    w.boot();
    w.run_for(stop_at_ms);
    served = w.logged("serving") > 0;
    EXPECT_TRUE(w.stop()) << w.last_exit_reason();
    w.disk().faults = {};
    EXPECT_TRUE(w.start());
    if (w.bodies("a", "c") != bodies_of(numbered(1, 3)) || w.bodies("b", "c") != bodies_of(numbered(1, 3))) ++doubling;
  }
  EXPECT_TRUE(served);
  return doubling;
}

TEST(CatchUp, AStopAtAnyMomentDoublesNoMessage) {
  EXPECT_EQ(stops_that_double({}), 0);
  EXPECT_GT(stops_that_double({"stop_cuts_the_catch_up"}), 0);
}

TEST(CatchUp, TheFilesOfNsqdMayBeDeletedOrDamagedAfterTheImport) {
  NsqdWorld w;
  w.put_queue("t:c", numbered(1, 2));
  ASSERT_EQ(w.import_alone(), "");
  w.put_names("{");
  ASSERT_TRUE(w.start() && w.stop());
  EXPECT_EQ(w.logged("Only queues with messages are read"), 1u);
  for (const auto& [path, content] : w.nsqd_files()) w.disk().remove(path);
  w.log.clear();
  ASSERT_TRUE(w.start());
  EXPECT_EQ(w.bodies("t", "c"), bodies_of(numbered(1, 2)));
  EXPECT_EQ(w.logged("nsqd_"), 0u);
}

TEST(CatchUp, ABrokerWithDataStartsWithoutTheDirectoryOfNsqd) {
  NsqdWorld w;
  w.put_queue("t:c", numbered(1, 2));
  ASSERT_EQ(w.import_alone(), "");
  w.config().storage.nsqd_data_path = "unmounted";
  ASSERT_TRUE(w.start()) << w.last_exit_reason();
  EXPECT_EQ(w.logged("unmounted does not exist"), 1u);
  EXPECT_EQ(w.bodies("t", "c"), bodies_of(numbered(1, 2)));
}

// Whether the message that the first start could not publish arrives once the obstacle is gone.
bool arrives_after_obstacle(int obstacle, std::set<std::string> plants) {
  SCOPED_TRACE(obstacle);
  const sim::Planted bugs(std::move(plants));
  NsqdWorld w;
  w.put_queue("t:c", numbered(1, 1));
  EXPECT_EQ(w.import_alone(), "");
  w.log.clear();
  const std::string body(100'000, 'x');
  w.put_queue("t:c", numbered(1, 2));
  w.put_queue("u:c", {{kYesterdayNs + 3, 3, body}});
  const broker::Config usual = w.config();
  if (obstacle == 0) w.config().queue.max_topics = 1;
  if (obstacle == 1) w.config().queue.max_message_bytes = 1'000;
  if (obstacle == 2) w.disk().capacity = w.disk().used() + w.bounds.spare_bytes + 50'000;
  if (obstacle == 3) w.disk().spoil("nsq/u:c.diskqueue.000000.dat", 5'000);
  EXPECT_TRUE(w.start()) << w.last_exit_reason();
  EXPECT_EQ(w.bodies("t", "c"), (Bodies{"1", "2"}));
  EXPECT_EQ(w.logged("newer messages of Topic u stay in nsqd's files"), 1u);
  EXPECT_EQ(w.logged("nsqd_files_kept"), 0u) << "this start must not advise deleting them";
  EXPECT_TRUE(says(w.http("GET", "/v1/health").body, "nsqd_import_incomplete"));
  EXPECT_TRUE(w.stop());
  w.config() = usual;
  w.disk().capacity = 1ull << 40;
  w.disk().remove("nsq/u:c.diskqueue.000000.dat");
  w.put_queue("u:c", {{kYesterdayNs + 3, 3, body}});
  EXPECT_TRUE(w.start());
  EXPECT_EQ(w.bodies("t", "c"), (Bodies{"1", "2"}));
  EXPECT_EQ(w.http("GET", "/v1/health").status, 200);
  return w.bodies("u", "c") == Bodies{body};
}

TEST(CatchUp, WhatCouldNotBePublishedComesAtTheNextStart) {
  for (int obstacle = 0; obstacle < 4; ++obstacle) EXPECT_TRUE(arrives_after_obstacle(obstacle, {})) << obstacle;
  EXPECT_FALSE(arrives_after_obstacle(0, {"import_forgets_a_refusal"}));
}

TEST(CatchUp, AMessageAboveTheLimitHoldsNothingBackAndRepeatsNothing) {
  NsqdWorld w;
  ASSERT_EQ(w.import_alone(), "");
  std::vector<Stored> records = numbered(1, 3);
  records[1].body.resize(2'000, 'x');
  records[2].timestamp_ns = INT64_MAX;
  w.put_queue("t:c", records);
  w.put_names(R"({"name":"t","channels":[{"name":"c","paused":true},{"name":"deleted"}]})");
  w.config().queue.max_message_bytes = 1'000;
  ASSERT_TRUE(w.start());
  w.post("/channel/unpause?topic=t&channel=c");
  w.post("/channel/delete?topic=t&channel=deleted");
  ASSERT_TRUE(w.stop() && w.start());
  EXPECT_EQ(w.bodies("t", "c"), (Bodies{"1", "3"}));
  EXPECT_FALSE(w.broker().engine().has_channel("t", "deleted"));

  // nsqd has run once more. It has delivered the message from the future, and accepted another one.
  records[2] = {w.process().host()->clock.wall().ns, 4, "4"};
  ASSERT_TRUE(w.stop());
  records.push_back({records[2].timestamp_ns + 1, 5, "5"});
  w.put_queue("t:c", records);
  w.config().queue.max_message_bytes = 2'000;
  ASSERT_TRUE(w.start());
  EXPECT_EQ(w.bodies("t", "c"), (Bodies{"1", records[1].body, "3", "4", "5"}));
  EXPECT_TRUE(w.files("nsqd-import.progress", true).empty());
}

// Cuts the power at every fifth millisecond of a catch-up whose batches have one message. Returns the most repeats.
std::size_t repeats_after_a_power_loss(const std::set<std::string>& plants) {
  std::vector<Stored> records = numbered(1, 4);
  for (Stored& record : records) record.body.resize(70'000, 'x');
  std::size_t most = 0;
  bool served = false;
  for (int cut_at_ms = 1; !served && cut_at_ms < 2'000; cut_at_ms += 5) {
    const sim::Planted bugs(plants);
    NsqdWorld w(cut_at_ms);
    w.config().storage.entry_cache_bytes = 1;
    EXPECT_EQ(w.import_alone(), "");
    for (const char* queue : {"a:c", "b:c"}) w.put_queue(queue, records);
    w.disk().faults.latency_ns_min = w.disk().faults.latency_ns_max = kMillisecond;
    w.boot();
    w.run_for(cut_at_ms);
    served = w.logged("serving") > 0;
    w.power_loss();
    w.disk().faults = {};
    EXPECT_TRUE(w.start()) << w.last_exit_reason();
    const Bodies a = w.bodies("a", "c"), b = w.bodies("b", "c");
    EXPECT_TRUE(std::ranges::includes(a, bodies_of(records)) && std::ranges::includes(b, bodies_of(records))) << cut_at_ms;
    most = std::max(most, a.size() + b.size() - 2 * records.size());
  }
  EXPECT_TRUE(served);
  return most;
}

TEST(CatchUp, APowerLossRepeatsAtMostOneBatch) {
  EXPECT_EQ(repeats_after_a_power_loss({}), 1u);
  EXPECT_GT(repeats_after_a_power_loss({"catch_up_forgets_its_progress"}), 1u);
}

}  // namespace
}  // namespace rq::migration
