// End-to-end latency: the estimate against sorted samples, its window, and what /stats shows.
#include <rapidcheck/gtest.h>

#include "core/broker/node/latency_text.h"
#include "core/config/values.h"
#include "tests/broker/http_test_support.h"
#include "tests/broker/tcp_support.h"

namespace rq::broker::test {
namespace {

RC_GTEST_PROP(LatencySamples, AQuantileIsWithinOnePartIn64OfTheSampleOfItsRank, ()) {
  auto values = *rc::gen::nonEmpty(rc::gen::container<std::vector<std::uint64_t>>(rc::gen::arbitrary<std::uint64_t>()));
  queue::LatencySamples one, other;
  for (const std::uint64_t value : values) (value % 2 == 0 ? one : other).add(value);
  one.add(other);
  std::sort(values.begin(), values.end());
  const std::uint64_t percent = *rc::gen::resize(rc::kNominalSize, rc::gen::inRange<std::uint64_t>(1, 101));
  const queue::LatencyFigures figures = one.figures(std::vector{percent * queue::kWholeQuantile / 100, queue::kWholeQuantile});
  const std::uint64_t exact = values[(values.size() * percent + 99) / 100 - 1], estimate = figures.value_ns(0);
  RC_ASSERT(std::max(exact, estimate) - std::min(exact, estimate) <= exact / 64);
  RC_ASSERT(figures.value_ns(1) == values.back());
  RC_ASSERT(figures.count == values.size());
}

TEST(LatencyWindow, CoversTheCurrentHalfAndTheOneBefore) {
  queue::LatencyWindow window(20);
  for (const std::int64_t at : {0, 9, 10, 25}) window.add(1'000, {Instant{at}, WallTime{0}});
  for (const auto& [at, count] : {std::pair(29, 2u), std::pair(30, 1u), std::pair(40, 0u)})
    EXPECT_EQ(window.recent(Instant{at}).figures({}).count, count) << at;
  EXPECT_EQ(window.recent(Instant{25}).figures(std::vector{queue::kWholeQuantile}).value_ns(0), 0u) << "of the future";
}

TEST(LatencyText, FollowsNsqd) {
  const std::vector<std::uint64_t> quantiles = parse_quantiles({"0.999", "1.0", ".5", "0.25"});
  EXPECT_EQ(latency_column(quantiles, {4, {622'600'000, 1'249'000'000, 1'000, 1'001}}), "622.6ms, 1.2s, 1000.0ns, 1.0us");
  EXPECT_EQ(latency_json_elements(std::span(quantiles).first(2), {}), R"({"quantile":0.999,"value":0},{"quantile":1,"value":0})");
  EXPECT_EQ(quantile_percent(quantiles[0]), 100u);
  for (const char* bad : {"", "0", "1.01", "-0.5", "nan", "99", "0.5x"}) EXPECT_EQ(parse_quantile(bad), std::nullopt) << bad;
}

TEST(Latency, RunsFromTheTimestampToTheFinAndATopicMergesItsChannels) {
  BrokerHarness h(1, [](Config& config) {
    config.metrics.latency_quantiles = {"1", "0.5"};
    config.metrics.latency_window_ms = 60'000;
  });
  ASSERT_TRUE(h.start());
  Client &fast = h.consumer("t", "fast", 10), &slow = h.consumer("t", "slow", 10);
  for (int i = 0; i < 5; ++i) ASSERT_EQ(h.publish("t", "x"), "OK");
  for (Client* consumer : {&fast, &slow}) {
    h.run_for(2'000);
    for (int i = 0; i < 5; ++i) consumer->fin(consumer->message().value().id);
  }
  slow.fin("0000000000000000");
  h.run_for(100);
  // The count and the whole seconds of each quantile.
  const auto figures = [](const boost::json::object& row) {
    const boost::json::value& latency = row.at("e2e_processing_latency");
    std::vector<std::int64_t> out = {latency.at("count").as_int64()};
    for (const auto& each : latency.at("percentiles").as_array())
      out.push_back((each.at("value").as_int64() + kSecond / 10) / kSecond);
    return out;
  };
  using Figures = std::vector<std::int64_t>;
  const auto document = [&] { return sim::json_of(h.http("GET", "/stats?format=json&channel=slow")); };
  EXPECT_EQ(figures(sim::first_channel(document())), (Figures{5, 4, 4}));
  EXPECT_EQ(figures(sim::first_topic(document())), (Figures{10, 4, 2}));
  ASSERT_EQ(h.http("POST", "/channel/delete?topic=t&channel=fast").status, 200);
  EXPECT_EQ(figures(sim::first_topic(document())), (Figures{5, 4, 4}));
  h.run_for(60'000);
  EXPECT_EQ(figures(sim::first_channel(document())), (Figures{0, 0, 0}));
}

}  // namespace
}  // namespace rq::broker::test
