// When failed publishes and subscriptions count as a series, and what a flood of names does to the table.
#include "core/access/request_failures.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace rq::access {
namespace {

class FailedRequests : public testing::Test {
 protected:
  void fail_for(const Request& request, int seconds, bool denied = false) {
    for (int passed = 0; passed <= seconds; passed += 5) {
      if (passed > 0) now = now + 5 * kSecond;
      table.failed(request, "E_SOMETHING", denied ? Cause::denied : Cause::other, now);
    }
  }
  std::string reported() {
    table.expire(now);
    std::string out;
    for (const wire::FailingRequests& one : table.report(now))
      out += fmt::format("{} {}/{} {};", one.operation, one.topic, one.channel, one.user);
    return out;
  }

  const Request orders{.topic = "orders", .user = "shop"};
  RequestFailures table;
  Instant now = Instant{} + 1'000 * kSecond;
};

TEST_F(FailedRequests, CountAfterThreeThatSpanTwoMinutes) {
  fail_for(orders, 115);
  EXPECT_EQ(reported(), "");
  fail_for(orders, 5);
  EXPECT_EQ(reported(), "publish orders/ ;");

  const Request rare{Request::Operation::subscribe, "mails", "sender"};
  table.succeeded(orders);
  for (const char* expected : {"", "", "subscribe mails/sender ;"}) {
    now = now + 200 * kSecond;
    fail_for(rare, 0);
    EXPECT_EQ(reported(), expected);
  }
}

TEST_F(FailedRequests, EndWithAMatchingSuccessOrAfterFiveQuietMinutes) {
  fail_for(orders, 120);
  table.succeeded({.topic = "other"});
  table.succeeded({Request::Operation::subscribe, "orders"});
  now = now + 299 * kSecond;
  EXPECT_EQ(reported(), "publish orders/ ;");
  now = now + kSecond;
  EXPECT_EQ(reported(), "");
  EXPECT_TRUE(table.idle());
}

TEST_F(FailedRequests, AWatchEndsOnlyASeriesOfWatches) {
  const Request receive{Request::Operation::subscribe, "mails", "sender"};
  Request watch = receive;
  watch.is_watch = true;
  fail_for(watch, 120);
  table.succeeded(watch);
  EXPECT_EQ(reported(), "");
  fail_for(receive, 120);
  fail_for(watch, 0);
  table.succeeded(watch);
  EXPECT_EQ(reported(), "subscribe mails/sender ;");
  table.succeeded(receive);
  EXPECT_EQ(reported(), "");
}

TEST_F(FailedRequests, TheCauseDecidesAndNotTheText) {
  table.failed(orders, "E_SOMETHING", Cause::covered, now);
  EXPECT_TRUE(table.idle());
  table.failed(orders, "E_DRAINING", Cause::other, now);
  EXPECT_EQ(table.size(), 1u);
}

TEST_F(FailedRequests, ADenialEndsOnlyWithASuccessOfTheSameUser) {
  fail_for(orders, 120, true);
  table.succeeded({.topic = "orders", .user = "other"});
  EXPECT_EQ(reported(), "publish orders/ shop;");
  table.succeeded(orders);
  EXPECT_EQ(reported(), "");
}

TEST_F(FailedRequests, AMillionBadNamesNeitherGrowTheTableNorHideASeriesThatBeginsAmongThem) {
  for (int name = 0; name < 1'000'000; ++name) {
    now = now + 200 * kMicrosecond;
    for (int attempt = 0; attempt < 2; ++attempt)
      table.failed({.topic = fmt::format("bad {}", name)}, "E_BAD_TOPIC", Cause::other, now);
    if (name % 25'000 == 10'000) table.failed(orders, "E_UNAUTHORIZED", Cause::denied, now);
  }
  EXPECT_EQ(table.size(), RequestFailures::kSeriesMax);
  EXPECT_EQ(reported(), "publish orders/ shop;");
  now = now + RequestFailures::kMemoryNs;
  table.expire(now);
  EXPECT_TRUE(table.idle());
}

TEST_F(FailedRequests, TheClientsTextIsShortenedAndLosesItsControlCharacters) {
  const std::string name = "<b>\x1b[2J\n" + std::string(1'000, 'x');
  fail_for({.topic = name}, 120);
  table.failed({.topic = name}, "E_BAD_TOPIC " + name, Cause::other, now);
  const wire::FailingRequests one = table.report(now).at(0);
  EXPECT_TRUE(one.topic.starts_with(R"("<b>\x1b[2J\nxx)")) << one.topic;
  EXPECT_TRUE(one.error.starts_with(R"(E_BAD_TOPIC <b>\x1b[2J\nxx)")) << one.error;
  EXPECT_LT(one.topic.size() + one.error.size(), 400u);
}

}  // namespace
}  // namespace rq::access
