// A Topic's max_lease_seconds, and what a dead letter says about its last lease.
#include <fmt/format.h>

#include "tests/declared/declared_broker.h"

namespace rq::sim {
namespace {

constexpr std::int64_t kMinuteMs = 60'000;

std::string topic_with(std::string_view settings) {
  return fmt::format("[[topics]]\nname = 't'\nchannels = [{{name = 'c', max_deliveries = 1}}]\n{}", settings);
}

// The Topic has one job, which gets one delivery.
struct LongJob : DeclaredBroker {
  explicit LongJob(std::string_view settings)
      : DeclaredBroker(topic_with(settings), 3,
                       [](broker::Config& c) { c.queue.http_consumers = c.security.open_bodies = true; }) {
    publish("t", 1, 1);
  }

  HttpReply receive(const std::string& more = "") {
    HttpReply job = h.http("POST", "/v1/receive?topic=t&channel=c&wait=0" + more);
    receipt = job.header("x-rustqueue-receipt");
    return job;
  }
  int send(std::string_view verb) {
    return h.http("POST", fmt::format("/v1/{}?topic=t&channel=c&receipt={}", verb, receipt)).status;
  }
  // It extends the lease twice a minute. False: the lease has ended.
  bool work_for(std::int64_t ms) {
    for (; ms > 0; ms -= kMinuteMs / 2) {
      h.run_for(kMinuteMs / 2);
      if (send("extend") != 200) return false;
    }
    return true;
  }
  Bodies errors() {
    h.run_for(1'000);
    Bodies out;
    const boost::json::value page = json_of(h.http("GET", "/v1/dead-letters?topic=t&channel=c"));
    for (const boost::json::value& letter : page.at("messages").as_array())
      out.emplace_back(letter.as_object().contains("error") ? std::string(letter.at("error").as_string()) : "none");
    return out;
  }

  std::string receipt;
};

TEST(LongestLease, AJobOfTwentyMinutesRunsOnce) {
  LongJob b("max_lease_seconds = '1h'");
  b.receive();
  ASSERT_TRUE(b.work_for(20 * kMinuteMs));
  EXPECT_EQ(b.send("finish"), 200);
  EXPECT_EQ(b.errors(), Bodies{});
  EXPECT_EQ(b.receive().status, 204);
}

TEST(LongestLease, OneLeaseCanLastForAllOfItAlsoIfTheBodyIsReadFromDisk) {
  LongJob b("max_lease_seconds = '1h'");
  ASSERT_TRUE(b.h.restart());
  EXPECT_NEAR(std::stod(b.receive("&lease=3600000").header("x-rustqueue-lease")), 3'600'000, 100);
  b.h.run_for(20 * kMinuteMs);
  EXPECT_EQ(b.send("finish"), 200);
}

TEST(LongestLease, ANewValueAppliesToARunningLease) {
  LongJob b("");
  b.receive();
  ASSERT_TRUE(b.work_for(14 * kMinuteMs));
  b.rewrite(topic_with("max_lease_seconds = '1h'"));
  ASSERT_TRUE(b.work_for(3 * kMinuteMs));
  b.rewrite(topic_with("max_lease_seconds = '18m'"));
  EXPECT_FALSE(b.work_for(kMinuteMs));
}

TEST(LongestLease, AShortOneAlsoBoundsTheDefaultLease) {
  LongJob b("max_lease_seconds = 5");
  EXPECT_EQ(b.receive().header("x-rustqueue-lease"), "5000");
}

TEST(LongestLease, ItBoundsTheParameterAlsoBeforeTheTopicExists) {
  LongJob b("[[topics]]\nname = 'video*'\nmax_lease_seconds = '2h'");
  EXPECT_EQ(b.post("/v1/receive?topic=videos&channel=c&wait=0&lease=7200000"), "204");
  for (const char* query : {"topic=videos&lease=7200001", "topic=t&lease=900001"}) {
    const HttpReply reply = b.h.http("POST", fmt::format("/v1/receive?channel=c&wait=0&{}", query));
    EXPECT_EQ(reply.status, 400);
    EXPECT_NE(reply.body.find("max_lease_seconds, or else queue.max_message_timeout_ms"), std::string::npos) << reply.body;
  }
}

TEST(LongestLease, TheStatisticsShowIt) {
  LongJob b("max_lease_seconds = '1h'");
  EXPECT_EQ(b.topic("t").declared.value().max_lease_seconds, 3'600u);
  b.rewrite(topic_with(""));
  EXPECT_FALSE(b.topic("t").declared.value().max_lease_seconds);
}

TEST(LongestLease, TheLargestValueDoesNotOverflow) {
  LongJob b("max_lease_seconds = 9223372036");
  b.receive(fmt::format("&lease={}", b.h.broker().engine().lease_ms_max("t")));
  EXPECT_TRUE(b.work_for(kMinuteMs));
}

TEST(LongestLease, NsqConsumersKeepTheBrokersLimit) {
  LongJob b("max_lease_seconds = 5");
  Client& consumer = b.h.consumer("t", "c");
  const std::string id = consumer.message().value().id;
  b.h.run_for(4'000);
  consumer.send("TOUCH " + id + "\n");
  b.h.run_for(10'000);
  EXPECT_EQ(b.errors(), Bodies{});
}

TEST(ExpiredLease, ItIsTheErrorOfItsDeadLetter) {
  LongJob b("");
  b.receive();
  ASSERT_TRUE(b.work_for(kMinuteMs));
  b.h.run_for(kMinuteMs);
  EXPECT_EQ(b.errors(), Bodies{"lease expired"});
  ASSERT_TRUE(b.h.restart());
  EXPECT_EQ(b.errors(), Bodies{"lease expired"});
}

TEST(ExpiredLease, ItNamesTheLimitThatItHasReached) {
  const std::pair<const char*, const char*> rows[] = {
      {"", "lease expired at its limit of 900 s (queue.max_message_timeout_ms)"},
      {"max_lease_seconds = '2m'", "lease expired at its limit of 120 s (the Topic's max_lease_seconds)"}};
  for (const auto& [settings, error] : rows) {
    LongJob b(settings);
    b.receive();
    EXPECT_FALSE(b.work_for(20 * kMinuteMs));
    EXPECT_EQ(b.errors(), Bodies{error});
  }
}

TEST(ExpiredLease, OnlyTheLastAttemptLeavesAnError) {
  LongJob b("");
  b.rewrite("[[topics]]\nname = 't'\nchannels = [{name = 'c', max_deliveries = 2}]");
  b.receive("&lease=1000");
  b.h.run_for(2'000);
  b.receive();
  ASSERT_EQ(b.send("requeue"), 200);
  EXPECT_EQ(b.errors(), Bodies{"none"});
}

}  // namespace
}  // namespace rq::sim
