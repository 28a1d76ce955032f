// A job that no consumer has finished is never reported as one that ran.
#include <fmt/format.h>

#include "core/storage/format/checkpoint.h"
#include "core/wire/cancellation.h"
#include "tests/declared/declared_broker.h"

namespace rq::sim {
namespace {

struct Jobs : DeclaredBroker {
  explicit Jobs(std::string_view settings = "channels = ['c', 'd']", std::uint64_t level = 3,
                const BrokerHarness::Tweak& more = {})
      : DeclaredBroker(fmt::format("[[topics]]\nname = 't'\n{}", settings), level, [&](broker::Config& config) {
          config.queue.bootstrap_retention_seconds = 3'600;
          config.queue.http_consumers = true;
          config.storage.max_segment_bytes = 100 << 20;
          if (more) more(config);
        }) {}

  std::string add(const std::string& text = "x", const std::string& query = "") {
    return h.http("POST", "/pub?topic=t" + query, text).header("x-rustqueue-message-id");
  }
  void work(const std::string& verb = "finish") {
    const std::string receipt = h.http("POST", "/v1/receive?topic=t&channel=c").header("x-rustqueue-receipt");
    ASSERT_EQ(post(fmt::format("/v1/{}?topic=t&channel=c&receipt={}", verb, receipt)), "200");
    h.run_for(verb == "reject" ? 1'000 : 0);
  }
  std::string state(const std::string& id) {
    const wire::Whereabouts found = wire::read_whereabouts(h.http("GET", "/v1/find?topic=t&channel=c&id=" + id).body).value();
    if (found.channels.empty()) return found.status;
    return found.channels[0].redriven_state.empty() ? found.channels[0].state : found.channels[0].redriven_state;
  }
  std::string cancel(const std::string& id, const std::string& query = "&channel=c") {
    return wire::read_cancellation(h.http("POST", "/topic/cancel?topic=t&id=" + id + query).body).value().results.at(0).result;
  }
  // The WAL is read after the power loss, and the checkpoint after the stop.
  void expect_through_restarts(const Bodies& ids, const Bodies& states) {
    for (int run = 0; run < 3; ++run) {
      Bodies said;
      for (const std::string& id : ids) said.push_back(state(id));
      EXPECT_EQ(said, states) << "run " << run;
      run == 0 ? h.power_loss() : void(h.stop());
      ASSERT_TRUE(h.start());
    }
  }
};

TEST(Discarded, AnEmptyingDiscardsOnlyWhatItsChannelHadNotFinished) {
  for (const std::uint64_t level : {1u, 3u}) {
    Jobs b("channels = ['c', 'd']", level);
    const Bodies ids{b.add(), b.add("x", "&defer=600000"), b.add(), b.add()};
    b.work();
    b.work();
    ASSERT_EQ(b.post("/channel/empty?topic=t&channel=c"), "200");
    b.expect_through_restarts(ids, {"finished", "discarded", "finished", "discarded"});
    EXPECT_EQ(b.cancel(ids[0]), "finished");
    EXPECT_EQ(b.cancel(ids[1]), "discarded");
    EXPECT_EQ(b.cancel(ids[3], ""), "cancelled") << "the other Channel still had it";
    EXPECT_EQ(b.cancel(ids[3], ""), "discarded");
  }
}

TEST(Discarded, ARewoundJobThatRunsIsFinished) {
  Jobs b;
  const Bodies ids{b.add(), b.add()};
  ASSERT_EQ(b.post("/channel/empty?topic=t&channel=c"), "200");
  ASSERT_EQ(b.cancel(ids[1]), "discarded");
  ASSERT_EQ(b.post("/v1/channels/rewind?topic=t&channel=c&since_ms=0"), "200");
  b.work();
  b.expect_through_restarts(ids, {"finished", "discarded"});
}

TEST(Discarded, AnExpiredJobIsDiscardedOrGone) {
  Jobs b("ttl_seconds = 5\nchannels = ['c']");
  const Bodies ids{b.add(), b.add()};
  b.work();
  b.h.run_for(3'000);
  b.add();  // It keeps the segment.
  b.h.run_for(2'500);
  EXPECT_EQ(b.state(ids[0]), "finished");
  EXPECT_EQ(b.state(ids[1]), "discarded");
  EXPECT_EQ(b.cancel(ids[1]), "discarded");
  b.h.run_for(120'000);
  EXPECT_EQ(b.state(ids[1]), "gone");
}

TEST(Discarded, ASizeLimitDiscardsWhatItDrops) {
  Jobs b("max_backlog_bytes = '8MiB'\noverflow = 'drop_oldest'\nkeep_finished_seconds = 3600\nchannels = ['c']");
  Bodies ids;
  for (int i = 0; i < 9; ++i) ids.push_back(b.add(std::string(1'000'000, 'x')));
  b.h.run_for(1'000);
  b.expect_through_restarts({ids.front(), ids.back()}, {"discarded", "waiting"});
}

TEST(Discarded, SoAreAPurgedRefusalAnEmptiedCopyAndWhatSamplingSkips) {
  Jobs refused("channels = ['c']", 3, [](broker::Config& config) { config.queue.max_topics = 1; });
  const std::string purged = refused.add();
  refused.work("reject");
  ASSERT_EQ(refused.post("/v1/dead-letters/purge?topic=t&channel=c&with_refused=true"), "200");
  refused.expect_through_restarts({purged}, {"discarded"});

  Jobs b;
  const std::string redriven = b.add();
  b.work("reject");
  ASSERT_EQ(b.post("/v1/dead-letters/redrive?topic=t&channel=c"), "200");
  ASSERT_EQ(b.post("/channel/empty?topic=t&channel=c"), "200");
  const std::string removed = b.add();
  b.work("reject");
  ASSERT_EQ(b.post("/v1/dead-letters/purge?topic=t&channel=c"), "200");
  const Bodies ids{redriven, removed, b.add(), b.add()};
  Client& consumer = b.h.consumer("t", "c", 2, R"({"sample_rate":1})");
  consumer.fin(consumer.message().value().id);
  b.h.run_for(1'000);
  b.expect_through_restarts(ids, {"discarded", "letter_removed", "finished", "discarded"});
  EXPECT_EQ(b.cancel(removed), "discarded");
}

TEST(Discarded, ATopicWithoutAChannelClaimsNoRun) {
  Jobs b("");
  const std::string emptied = b.add();
  ASSERT_EQ(b.post("/topic/empty?topic=t"), "200");
  b.expect_through_restarts({emptied}, {"discarded"});
  EXPECT_EQ(b.cancel(emptied, ""), "skipped");
  ASSERT_EQ(b.post("/channel/create?topic=t&channel=c"), "200");
  const std::string deleted = b.add();
  ASSERT_EQ(b.post("/channel/delete?topic=t&channel=c"), "200");
  b.expect_through_restarts({deleted}, {"finished_or_discarded"});
}

TEST(Discarded, AnUnknownNameIsAnErrorOnlyOnTheBrokerOfTheId) {
  Jobs b;
  const std::string id = b.add();
  const auto find = [&](const std::string& query) { return result_of(b.h.http("GET", "/v1/find?" + query)); };
  EXPECT_EQ(find("topic=tt&channel=c&id=" + id), "404 TOPIC_NOT_FOUND");
  EXPECT_EQ(find("topic=t&channel=cc&id=" + id), "404 CHANNEL_NOT_FOUND");
  EXPECT_EQ(find("topic=tt&channel=cc&id=0007000000000001"), "200");
}

TEST(Discarded, TooManyRangesBecomeDoubtfulAndSurviveACheckpoint) {
  storage::ChannelImage image;
  image.name = "c";
  image.ack_floor = 10'000;
  for (storage::Position run = 1; run <= storage::Discards::kRangesMax + 2; ++run) image.discards.add({3 * run, 3 * run + 1});
  EXPECT_EQ(image.discards.doubtful_through, 7u);
  EXPECT_EQ(image.discards.positions.front().first, 9u);
  EXPECT_EQ(storage::decode_checkpoint(bytes_of(storage::encode_checkpoint(image))).value().channel.discards, image.discards);
}

}  // namespace
}  // namespace rq::sim
