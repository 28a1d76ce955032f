// The diagnosis judges each owner of a Channel, and ranks an outage or a loss first.
#include <array>
#include <random>

#include "core/diagnosis/text.h"
#include "sim/broker/harness.h"
#include "tests/console/incidents.h"

namespace rq::console {
namespace {

class Readers : public Incidents {
 protected:
  Readers() {
    each_second = [this] {
      for (const auto& reader : readers)
        while (const auto message = reader ? reader->message(0) : std::nullopt) reader->fin(message->id);
    };
  }
  void join(std::size_t broker, int ready, std::string_view identity = {}) {
    readers[broker] = std::make_unique<sim::Client>(*world, *disk, fmt::format("reader-{}", ++asked));
    ASSERT_TRUE(readers[broker]->connect(fmt::format("b{}:4150", broker + 1)));
    if (!identity.empty()) readers[broker]->identify(identity);
    readers[broker]->send(fmt::format("SUB orders billing\nRDY {}\n", ready));
  }
  bool says(std::string_view code, std::string_view words) const {
    const auto one = std::ranges::find(found, code, &diagnosis::Finding::code);
    return one != found.end() && one->detail.find(words) != std::string::npos;
  }

  std::array<std::unique_ptr<sim::Client>, 3> readers;
};

TEST_F(Readers, OwnersWithoutAConsumerAreNamedAfterTheGracePeriod) {
  join(0, 5);
  for (std::size_t i = 0; i < 3; ++i) publish(i, "orders", 4);
  EXPECT_EQ(findings(), "");
  pass(60);
  EXPECT_EQ(findings(), "owner_unread orders/billing: rustqueuectl clients orders billing\n");
  EXPECT_TRUE(says("owner_unread", "8 waiting messages on b2:4151 and b3:4151"));
  EXPECT_EQ(why(), "owner_unread");
  join(1, 5);
  join(2, 5);
  EXPECT_EQ(findings(), "");
}

// The first Broker's catalog is read at other times than the rest, as after any change of its Topics.
class CatalogsOfDifferentAges : public Readers {
 protected:
  void SetUp() override {
    Readers::SetUp();
    options.refresh_ns = 30 * kSecond;
    process->kill();
    boot();
    for (std::size_t i = 0; i < 3; ++i) publish(i, "orders", 4);
    pass(74);
    post(1, "/topic/create?topic=other");
  }
  int seconds_with(std::string_view code, int seconds) {
    int shown = 0;
    for (int i = 0; i < seconds; ++i) {
      pass(1);
      shown += get("/api/v1/snapshot").body.find(fmt::format(R"("code":"{}")", code)) != std::string::npos;
    }
    return shown;
  }
};

TEST_F(CatalogsOfDifferentAges, AWorkerThatJoinsEveryOwnerAtOnceIsNotAccused) {
  pass(4);
  for (std::size_t i = 0; i < 3; ++i) join(i, 5);
  EXPECT_EQ(seconds_with("owner_unread", 40), 0);
}

TEST_F(CatalogsOfDifferentAges, NorIsOneThatLeavesEveryOwnerAtOnce) {
  for (std::size_t i = 0; i < 3; ++i) join(i, 0);
  pass(34);
  for (auto& reader : readers) reader.reset();
  EXPECT_EQ(seconds_with("owner_unread", 40), 0);
}

TEST_F(CatalogsOfDifferentAges, NorOneThatRaisesItsRdyEverywhereAtOnce) {
  for (std::size_t i = 0; i < 3; ++i) join(i, 0);
  pass(34);
  for (const auto& reader : readers) reader->rdy(5);
  EXPECT_EQ(seconds_with("owner_unready", 40), 0);
}

TEST_F(CatalogsOfDifferentAges, AnOwnerThatIsLeftOutIsNamedOneRoundLaterAndStaysNamed) {
  pass(4);
  join(1, 5);
  pass(16);  // The other two are read 12 s later, and the first would be only after 26 s.
  EXPECT_EQ(seconds_with("owner_unread", 70), 70);
}

TEST_F(Readers, TooLittleRdyIsFoundLongBeforeTheGracePeriodEnds) {
  for (std::size_t i = 0; i < 3; ++i) join(i, i == 0 ? 1 : 0);
  pass(70);
  EXPECT_EQ(findings(), "");
  publish(2, "orders", 1);
  pass(3);
  EXPECT_EQ(findings(), "owner_unready orders/billing: rustqueuectl clients orders billing\n");
  EXPECT_TRUE(says("owner_unready", "on b3:4151,") && says("owner_unready", "max_in_flight to 3 or more"));
  EXPECT_EQ(why(), "owner_unready");
}

TEST_F(Readers, AConsumerThatMovesItsRdyOnQuicklyIsHealthy) {
  for (std::size_t i = 0; i < 3; ++i) {
    join(i, 0);
    publish(i, "orders", 40);
  }
  each_second = [this, finish = each_second, turn = std::size_t{0}]() mutable {
    readers[turn % 3]->rdy(0);
    readers[++turn % 3]->rdy(1);
    finish();
  };
  pass(70);
  EXPECT_EQ(findings(), "");
}

TEST_F(Readers, AConsumerThroughTheProxyIsNamedBeforeAMessageWaits) {
  join(1, 5, R"({"via_proxy":true})");
  EXPECT_EQ(findings(), "consumer_via_proxy orders/billing: rustqueuectl clients orders billing\n");
  EXPECT_TRUE(says("consumer_via_proxy", "1 consumer on b2:4151"));
}

TEST_F(Readers, ExactlyTheOwnersThatAreLeftOutAreNamedThroughCrashes) {
  enum Kind { absent, unready, working };
  std::array<Kind, 3> kinds{};
  std::mt19937 random(1);
  for (int round = 0; round < 30; ++round) {
    const std::size_t changed = random() % 3;
    brokers[changed]->kill();
    readers[changed].reset();
    brokers[changed]->boot();
    pass(3);
    kinds[changed] = static_cast<Kind>(random() % 3);
    if (kinds[changed] != absent) join(changed, kinds[changed] == working ? 5 : 0);
    for (std::size_t i = 0; i < 3; ++i) publish(i, "orders", 1);
    pass(65);
    const std::string said = findings();
    for (std::size_t i = 0; i < 3; ++i) {
      SCOPED_TRACE(fmt::format("round {}, Broker {}: {}", round, i + 1, said));
      EXPECT_EQ(says("owner_unread", options.brokers[i]), kinds[i] == absent && std::ranges::count(kinds, absent) < 3);
      EXPECT_EQ(says("owner_unready", options.brokers[i]), kinds[i] == unready && std::ranges::count(kinds, working) > 0);
    }
  }
}

TEST(OwnFinishes, TheKeyIsRecommendedOnlyWhereItWouldHelp) {
  struct Case {
    std::uint64_t ready, unsynced;
    std::int64_t handler_ms;
    bool recommended;
  };
  for (const Case one : {Case{1, 0, 1, true}, {1, 64, 1, false}, {200, 0, 1, false}, {1, 0, 100, false}}) {
    sim::BrokerHarness broker(1, [&](broker::Config& config) { config.queue.unsynced_finishes = one.unsynced; });
    broker.disk().faults.latency_ns_min = broker.disk().faults.latency_ns_max = 4 * kMillisecond;
    ASSERT_TRUE(broker.start());
    sim::Client& consumer = broker.consumer("t", "c", 0);
    std::string lines;
    for (int i = 0; i < 2'000; ++i) lines += "m\n";
    broker.http("POST", "/mpub?topic=t", lines);
    broker.run_for(3'000);
    consumer.rdy(one.ready);
    diagnosis::Examination examination;
    for (int reading = 0; reading < 2; ++reading) {
      for (int i = 0; i < 300; ++i) {
        const std::string id = consumer.message().value().id;
        broker.run_for(one.handler_ms);
        consumer.fin(id);
      }
      examination.add("b", bytes_of(broker.http("GET", "/v1/observe").body));
    }
    std::string codes;
    for (const diagnosis::Finding& finding : examination.findings({.grace_seconds = 2})) codes += finding.code;
    EXPECT_EQ(codes, one.recommended ? "consumers_wait_for_fsync" : "")
        << one.ready << " " << one.unsynced << " " << one.handler_ms;
  }
}

// Two Brokers' reports, two hours after the epoch.
class Harm : public testing::Test {
 protected:
  static constexpr std::uint64_t kNowMs = 7'200'000;

  static TopicCounts limited(std::string name, std::uint64_t percent) {
    return {{.name = std::move(name), .declared = wire::DeclaredFigures{"*", 100, percent}}};
  }
  std::string said() {
    const wire::Part parts[] = {{"a", &topics[0]}, {"b", &topics[1]}};
    const diagnosis::BrokerReport reports[] = {{"a", &health[0], {}, kNowMs}, {"b", &health[1], {}, kNowMs}};
    found = diagnosis::diagnose(reports, wire::merge_by_topic(parts), {});
    std::string out;
    for (const diagnosis::Finding& one : found) out += fmt::format("{} {};", one.severity, one.code);
    return out;
  }

  std::array<std::vector<TopicCounts>, 2> topics;
  std::array<wire::Health, 2> health;
  std::vector<diagnosis::Finding> found;
};

TEST_F(Harm, AFullTopicIsCriticalOnceNoBrokerTakesIt) {
  topics[0] = {{{.name = "misspelt", .unrouted_depth = 3, .oldest_unrouted_ms = 0}}, limited("t", 100)};
  EXPECT_EQ(said(), "warning topic_full;warning no_channel;");
  health[1] = {.publish_ready = false, .draining = true};
  EXPECT_EQ(said(), "critical topic_full;warning broker_draining;warning no_channel;");
  health[1] = {};
  topics[1] = {limited("t", 100)};
  EXPECT_EQ(said(), "critical topic_full;warning no_channel;");
  EXPECT_NE(found[0].detail.find("full on 2 of 2 Brokers"), std::string::npos) << found[0].detail;
}

TEST_F(Harm, WarningsDoNotCrowdOutAnOutage) {
  for (int i = 10; i < 40; ++i) topics[0].push_back(limited(fmt::format("t{}", i), 100));
  topics[1] = {topics[0].back()};
  EXPECT_TRUE(said().starts_with("critical topic_full;warning"));
}

TEST_F(Harm, ALossIsCriticalForAnHour) {
  topics[0] = {limited("t", 90)};
  wire::DeclaredFigures& figures = *topics[0][0].declared;
  figures.drop_oldest = true;
  EXPECT_EQ(said(), "warning topic_filling;");
  figures.dropped_messages = 180;
  figures.dropped_at_ms = kNowMs;
  EXPECT_EQ(said(), "critical topic_dropping;");
  EXPECT_EQ(found[0].count, 180u);
  figures.backlog_bytes = 0;
  figures.dropped_at_ms = health[1].evicted_at_ms = kNowMs - 3'599'000;
  EXPECT_EQ(said(), "critical messages_evicted;critical topic_dropping;");
  figures.dropped_at_ms = health[1].evicted_at_ms = kNowMs - 3'600'000;
  EXPECT_EQ(said(), "");
}

TEST_F(Harm, AnOwnerOnWhichNothingIsFinishedIsNamedUnlessItIsFrozen) {
  topics[0] = topics[1] = {
      {{.name = "t"}, {{.name = "c", .depth = 9, .waiting_seconds = 90, .client_count = 1, .rates = wire::ChannelRates{}}}}};
  topics[0][0].channels[0].last_finish_seconds = 0;
  EXPECT_EQ(said(), "warning backlog_stalled;");
  EXPECT_TRUE(found[0].detail.starts_with("it has 9 waiting messages on b,")) << found[0].detail;
  health[1].frozen = true;
  EXPECT_EQ(said(), "critical broker_frozen;");
}

TEST_F(Harm, AnOwnerWhoseConsumersFailIsNotHiddenByTheOthers) {
  topics[0] = topics[1] = {
      {{.name = "t"}, {{.name = "c", .depth = 9, .waiting_seconds = 90, .client_count = 1, .rates = wire::ChannelRates{}}}}};
  topics[0][0].channels[0].last_finish_seconds = 0;
  wire::ChannelCounts& failing = topics[1][0].channels[0];
  failing.in_flight_count = 1;
  EXPECT_EQ(said(), "");
  failing.timeouts_since_finish = 1;
  EXPECT_EQ(said(), "warning backlog_stalled;");
  failing.timeouts_since_finish = failing.in_flight_count = 9;
  EXPECT_EQ(said(), "warning consumers_hung;");
  failing.timeouts_since_finish = failing.in_flight_count = 0;
  failing.requeues_since_finish = failing.requeuing_seconds = 90;
  failing.rates->requeued = 1'000;
  EXPECT_EQ(said(), "warning backlog_stalled;");
}

TEST(Texts, PartsKeepTheirLanguageAndALongListIsCut) {
  const std::string_view names[] = {"a", "b", "c", "d", "e", "f", "g"};
  const diagnosis::Text text = diagnosis::say("{0} for {1}", "{1}：{0}", diagnosis::listed(names), diagnosis::period(180));
  EXPECT_EQ(text.en, "a, b, c, d, e and 2 more for 3 min");
  EXPECT_EQ(text.zh, "3 分钟：a、b、c、d、e 及另外 2 个");
}

}  // namespace
}  // namespace rq::console
