// When a message becomes a dead letter, and what its Broker remembers of that.
#include "core/base/hex.h"
#include "core/storage/format/origin_records.h"
#include "tests/declared/declared_broker.h"

namespace rq::sim {
namespace {

constexpr const char* kOrigins = "data/dead-letters.origins";

// A consumer holds the only delivery that a message gets, and wants no more.
struct LastDelivery : DeclaredBroker {
  explicit LastDelivery(const char* bug = nullptr, const BrokerHarness::Tweak& tweak = {})
      : DeclaredBroker("[[topics]]\nname = 't'\nchannels = [{name = 'c', max_deliveries = 1}, 'idle']", 3, tweak) {
    if (bug != nullptr) plant(bug);
    deliver();
  }
  void deliver() {
    id = h.http("POST", "/pub?topic=t", "x").header("x-rustqueue-message-id");
    consumer = &h.consumer("t", "c", 1, R"({"msg_timeout":5000})");
    EXPECT_EQ(consumer->message().value().id, id);
    consumer->rdy(0);
  }
  void requeue() { consumer->req(id, 270'000); }
  std::string fate_after(std::int64_t ms) {
    h.run_for(ms);
    const wire::Fate fate = wire::read_whereabouts(h.http("GET", "/v1/find?topic=t&id=" + id).body).value().channels.at(0);
    return fate.state + (fate.cause.empty() ? "" : " " + fate.cause + " " + std::to_string(fate.attempts));
  }
  std::string id;
  Client* consumer = nullptr;
};

TEST(Letters, ALastDeliveryMovesAtOnceHoweverItEndsAlsoInAPause) {
  for (const std::string_view end : {"REQ", "timeout", "disconnect"}) {
    LastDelivery b;
    b.post("/channel/pause?topic=t&channel=c");
    if (end == "REQ") b.requeue();
    if (end == "disconnect") b.consumer->close();
    EXPECT_EQ(b.fate_after(end == "timeout" ? 6'000 : 1'000), "dead_letter attempts 1") << end;
  }
  LastDelivery planted("spent_messages_wait");
  planted.requeue();
  EXPECT_EQ(planted.fate_after(1'000), "deferred");
}

TEST(Letters, AFrozenBrokerMovesNothingAndItsNextStartDoes) {
  LastDelivery b;
  b.post("/v1/drain", R"({"enabled":true,"freeze_deliveries":true})");
  b.requeue();
  EXPECT_EQ(b.fate_after(3'000), "deferred");
  EXPECT_TRUE(json_of(b.h.http("GET", "/v1/drain")).at("quiesced").as_bool());
  ASSERT_TRUE(b.h.restart());
  EXPECT_EQ(b.fate_after(1'000), "dead_letter attempts 1");
}

TEST(Letters, ARefusedMoveIsTriedAgainWithoutAConsumer) {
  LastDelivery b(nullptr, [](broker::Config& c) { c.queue.max_topics = 2; });
  b.post("/topic/create?topic=in-the-way");
  b.requeue();
  EXPECT_EQ(b.fate_after(2'000), "deferred");
  b.post("/topic/delete?topic=in-the-way");
  EXPECT_EQ(b.fate_after(5'000), "dead_letter attempts 1");
}

TEST(Letters, AHigherLimitOffersARefusedMessageAgainAfterItsDelay) {
  LastDelivery b(nullptr, [](broker::Config& c) { c.queue.max_topics = 1; });
  b.requeue();
  b.h.run_for(2'000);
  b.rewrite("[[topics]]\nname = 't'\nchannels = [{name = 'c', max_deliveries = 2}, 'idle']");
  EXPECT_EQ(b.topic("t").channels.at(0).dead_letters_refused, "");
  EXPECT_EQ(b.fate_after(260'000), "deferred");
  EXPECT_EQ(b.fate_after(10'000), "waiting");
}

TEST(Letters, UnderDiskPressureRedrivesUseHalfOfTheFreeSpaceUnlessThatCouldEvict) {
  for (const bool evicts : {false, true}) {
    DeclaredBroker b("[[topics]]\nname = 't'\nchannels = ['c']", 3, [&](broker::Config& c) {
      c.storage.max_segment_bytes = 100 << 20;
      c.storage.min_free_bytes = 8 << 20;
      c.storage.protective_eviction_enabled = evicts;
    });
    for (int i = 0; i < 40; ++i) ASSERT_EQ(b.h.publish("t.c.DLQ", std::string(100'000, 'x')), "OK");
    b.h.run_for(2'000);
    b.h.disk().capacity = b.h.disk().used() + 4'100'000;
    b.h.run_for(2'000);
    ASSERT_TRUE(b.h.broker().disk_pressure());
    const std::string redrive = "/v1/dead-letters/redrive?topic=t&channel=c";
    EXPECT_EQ(b.post(redrive), evicts ? "429 E_THROTTLED" : "200");
    b.h.run_for(2'000);
    EXPECT_EQ(b.post(redrive), "429 E_THROTTLED");
    EXPECT_EQ(b.topic("t").channels.at(0).depth, evicts ? 0u : 20u);
  }
}

TEST(Letters, OnAFullVolumeASegmentMovesOnlyIfItLeavesHalfOfTheReserve) {
  for (const std::uint64_t count : {90u, 130u}) {
    DeclaredBroker b("[[topics]]\nname = 't'\nchannels = [{name = 'c', max_deliveries = 1}]", 1, [](broker::Config& c) {
      c.storage.max_segment_bytes = 100 << 20;
      c.storage.max_reserve_bytes = 2 << 20;
    });
    for (std::uint64_t i = 0; i < count; ++i) ASSERT_EQ(b.h.publish("t", std::string(10'000, 'x')), "OK");
    b.h.run_for(2'000);
    b.h.disk().capacity = b.h.disk().used() + 100'000;
    b.h.run_for(2'000);
    Client& consumer = b.h.consumer("t", "c", 200);
    while (const std::optional<Message> message = consumer.message(1'000)) consumer.req(message->id, 0);
    b.h.run_for(60'000);
    const bool fits = count < 100;
    EXPECT_EQ(b.topic("t").channels.at(0).dead_letters_pending, fits ? 0 : count);
    EXPECT_EQ(b.topic("t").channels.at(0).dead_letters_refused, fits ? "" : "storage");
    EXPECT_EQ(b.h.broker().engine().metrics().dead_letter_messages, fits ? count : 0);
    EXPECT_GT(b.h.broker().engine().reserve_held(), 800'000u);
    EXPECT_EQ(b.post("/v1/dead-letters/purge?topic=t&channel=c&with_refused=true"), "200");
    b.h.run_for(120'000);
    EXPECT_EQ(b.topic("t").message_count, 0u);
    EXPECT_EQ(b.logged("reserve_used_up"), 0u);
  }
}

TEST(Letters, APowerLossInAMoveNeverMakesTheMessageLookFinished) {
  std::set<std::string> fates;
  for (int steps = 1; steps < 45; ++steps) {
    LastDelivery b;
    b.requeue();
    b.h.run_for(1'000);
    b.deliver();
    b.requeue();
    b.lose_power_in("/ping", steps);
    fates.insert(b.fate_after(1'000));
  }
  EXPECT_TRUE(fates.contains("dead_letter attempts 1"));
  EXPECT_FALSE(fates.contains("finished") || fates.contains("deferred") || fates.contains("letter_removed attempts 1"));
}

TEST(Letters, ADamagedOrUnwritableFileCostsOnlyTheAnswer) {
  LastDelivery b;
  b.requeue();
  b.h.run_for(1'000);
  ASSERT_TRUE(b.h.stop());
  b.h.disk().put(kOrigins, std::string(50, 'x'));
  forget_letter_log(b.h);
  ASSERT_TRUE(b.h.start());
  EXPECT_EQ(b.fate_after(0), "finished_or_letter");
  b.h.disk().put(std::string(kOrigins) + ".tmp/in-the-way", "x");
  b.deliver();
  b.requeue();
  EXPECT_EQ(b.fate_after(30'000), "dead_letter attempts 1");
  EXPECT_EQ(b.logged("warn retention_file_failed"), 2u);
  EXPECT_TRUE(b.h.stop());
}

TEST(Letters, TheFileKeepsTheNewestOriginsAndNoneOfIdsToCome) {
  LastDelivery b;
  b.consumer->fin(b.id);
  ASSERT_TRUE(b.h.stop());
  std::string file;
  for (std::uint64_t letter = 1; letter <= 100'000; ++letter) storage::put_origin(file, {.letter_id = letter});
  storage::put_origin(file, {.letter_id = UINT64_MAX});
  b.h.disk().put(kOrigins, file);
  ASSERT_TRUE(b.h.start() && b.h.stop());
  const auto kept = storage::decode_origins(bytes_of(b.h.disk().content(kOrigins)));
  ASSERT_EQ(kept.size(), 65'536u);
  EXPECT_EQ(kept.back().letter_id, 100'000u);
}

TEST(Letters, AnOriginHasItsLayoutAndAnyFlippedBitLosesOnlyItsRecord) {
  const storage::LetterOrigin first{1, 2, 3, 4, 5, 1}, second{.letter_id = 9};
  std::string file;
  for (const storage::LetterOrigin& origin : {first, second}) storage::put_origin(file, origin);
  EXPECT_EQ(to_hex(file.substr(0, 32)), "0000000000000001000000000000000200000000000000030000000400050001");
  EXPECT_EQ(storage::decode_origins(bytes_of(file + "torn")), (std::vector{first, second}));
  for (std::size_t bit = 0; bit < 8 * storage::kOriginBytes; ++bit) {
    std::string damaged = file;
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ 1 << bit % 8);
    EXPECT_EQ(storage::decode_origins(bytes_of(damaged)), std::vector{second});
  }
}

TEST(FailedJobs, ADeclaredChannelHasNoneBeforeItsTopicExists) {
  DeclaredBroker b("[[topics]]\nname = 'jobs.*'\nchannels = ['worker']", 4,
                   [](broker::Config& config) { config.queue.http_consumers = true; });
  const HttpReply unused = b.h.http("POST", "/v1/dead-letters/list?topic=jobs.never&channel=worker");
  EXPECT_TRUE(unused.status == 200 && unused.body.contains(R"("total":0)")) << unused.body;
  EXPECT_EQ(b.h.http("POST", "/v1/dead-letters/list?topic=jobs.never&channel=wroker").status, 404);
}

}  // namespace
}  // namespace rq::sim
