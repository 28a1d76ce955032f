// What keeps a key's jobs in order, how a blocked key is released, and each key's rate. The Broker simulation judges the same
// promises under faults.
#include <boost/json/parse.hpp>

#include "tests/declared/keyed_broker.h"

namespace rq::sim {
namespace {

using testing::AssertionResult;

AssertionResult is_about(std::int64_t seconds, std::int64_t wanted) {
  return AssertionResult(std::abs(seconds - wanted) <= 1) << seconds << " s instead of " << wanted;
}

void fail_times(KeyedBroker& b, const std::string& body, int times) {
  for (int attempt = 1; attempt <= times; ++attempt) {
    ASSERT_EQ(b.start(), body);
    b.end(body, attempt < times ? "requeue?defer=0" : "requeue?defer=600000", "error " + std::to_string(attempt));
  }
}

boost::json::value blocked_keys(KeyedBroker& b) {
  return boost::json::parse(b.h.http("GET", "/v1/blocked-keys?topic=t&channel=c").body);
}

TEST(KeyOrder, KeysWithTheSame24BitsDoNotBlockEachOther) {
  KeyedBroker b;
  for (int number = 1; number <= 8; ++number) b.add("&key=ooexii", DeclaredBroker::body(number));
  b.add("&key=qxcdxd", "other");
  ASSERT_TRUE(b.h.restart());
  EXPECT_EQ(b.start(), DeclaredBroker::body(1) + " other");
}

TEST(KeyOrder, AJobThatIsTakenFromItsWorkerPausesItsKeyForOneLease) {
  for (const std::string how : {"/topic/cancel?topic=t&id=", "/v1/dead-letters/move?topic=t&channel=c&id="}) {
    KeyedBroker b;
    const std::string id = b.add("&key=a", "a1\na2");
    ASSERT_EQ(b.receive("&lease=20000").size(), 1u);
    b.h.run_for(15'000);
    const bool was_taken = b.h.http("POST", how + id).status == 200;
    b.add("&key=b", "b1");
    EXPECT_EQ(b.start(), "b1");
    b.end("b1");
    EXPECT_TRUE(is_about(b.seconds_until(was_taken ? "a2" : "a1"), was_taken ? 20 : 5)) << how;
  }
}

TEST(KeyOrder, AJobThatExpiresAtAnHttpWorkerPausesItsKeyForNoLongerThanTheTtl) {
  KeyedBroker b;
  b.rewrite("[[topics]]\nname = 't'\nhome = 1\nttl_seconds = 10\nchannels = [{ name = 'c', max_running_per_key = 1 }]");
  b.add("&key=a", "slow");
  EXPECT_EQ(b.start(), "slow");
  b.h.run_for(12'000);
  b.add("&key=a", "next");
  EXPECT_TRUE(is_about(b.seconds_until("next"), 8));
}

TEST(KeyOrder, ACleanRestartPausesNoKeyWhoseJobNobodyHas) {
  for (const char* answer : {"requeue?defer=0", "requeue?defer=200", "requeue?attempt=false", ""}) {
    KeyedBroker b;
    b.add("&key=a", "a1\na2");
    const std::vector<PulledJob> jobs = b.receive("&lease=1000");
    b.running["a1"] = jobs.at(0);
    if (*answer != 0) b.end("a1", answer);
    for (int restart = 0; restart < 2; ++restart) {
      b.h.run_for(2'000);
      ASSERT_TRUE(b.h.stop() && b.h.start());
    }
    EXPECT_EQ(b.start(), "a1") << answer;
  }
}

TEST(KeyOrder, ACleanRestartKeepsThePauseOfARecentCrash) {
  KeyedBroker b;
  b.add("&key=a", "a1\na2");
  EXPECT_EQ(b.start(), "a1");
  b.end("a1", "requeue?attempt=false");
  EXPECT_EQ(b.start(), "a1");
  ASSERT_TRUE(b.h.restart() && b.h.stop() && b.h.start());
  EXPECT_TRUE(is_about(b.seconds_until("a1"), 60));
}

TEST(KeyOrder, AnNsqWorkerThatDisconnectsPausesItsKey) {
  KeyedBroker b;
  b.add("&key=a", "a1\na2");
  Client& consumer = b.h.consumer("t", "c", 5);
  ASSERT_EQ(consumer.message().value().body, "a1");
  consumer.close();
  EXPECT_TRUE(is_about(b.seconds_until("a1"), 60));
}

TEST(KeyOrder, AfterACrashAStartedJobKeepsItsSlotFromAnOlderDelayedOne) {
  KeyedBroker b;
  b.add("&key=a&defer=3000", "late");
  b.add("&key=a", "a1");
  EXPECT_EQ(b.start(), "a1");
  b.h.power_loss();
  b.h.run_for(5'000);
  ASSERT_TRUE(b.h.start());
  b.add("&key=b", "b1");
  EXPECT_EQ(b.start(), "b1");
  b.end("b1");
  EXPECT_TRUE(is_about(b.seconds_until("a1"), 60));
  b.end("a1");
  EXPECT_EQ(b.start(), "late");
}

TEST(KeyOrder, OnlyAChosenLimitMakesADeadLetterOfAJobWithAKey) {
  KeyedBroker b;
  b.add("&key=a", "bad\nnext");
  fail_times(b, "bad", 40);
  b.add("", "plain");
  fail_times(b, "plain", 15);
  b.h.run_for(1'000);
  EXPECT_EQ(b.channel().depth, 2u);

  KeyedBroker declared(", max_running_per_key = 1, max_deliveries = 3");
  KeyedBroker configured(", max_running_per_key = 1", 4, [](broker::Config& config) { config.queue.max_delivery_attempts = 4; });
  for (KeyedBroker* each : {&declared, &configured}) {
    each->add("&key=a", "bad\nnext");
    fail_times(*each, "bad", 3);
    EXPECT_EQ(each->seconds_until("next"), 0);
  }
}

TEST(KeyOrder, DoctorDoesNotAdviseBreakingIt) {
  KeyedBroker b;
  b.add("&key=a", repeated("job", 300));
  for (int second = 0; second < 150; ++second) {
    ASSERT_EQ(b.start(), "job");
    b.h.run_for(1'000);
    if (second < 149) b.end("job");
  }
  EXPECT_TRUE(b.doctor_says("backlog_limited", "keeps them in order"));
  EXPECT_FALSE(b.doctor_says("backlog_limited", "raise"));
}

// --- blocked keys

TEST(BlockedKeys, AreListedWithTheLargestBacklogFirst) {
  KeyedBroker b;
  b.add("&key=small", "s1\ns2");
  fail_times(b, "s1", 1);
  const std::string id = b.add("&key=large", "l1\nl2\nl3\nl4");
  fail_times(b, "l1", 3);
  b.add("&key=healthy", "h1\nh2");
  EXPECT_EQ(b.start(), "h1");
  const boost::json::value list = blocked_keys(b);
  ASSERT_EQ(list.at("blocked"), 2);
  const boost::json::value& job = list.at("jobs").at(0);
  EXPECT_EQ(boost::json::array({job.at("key"), job.at("id"), job.at("attempts"), job.at("waiting"), job.at("error")}),
            boost::json::array({"large", id, 3, 3, "error 3"}));
  EXPECT_EQ(list.at("jobs").at(1).at("key"), "small");
}

TEST(BlockedKeys, ShowNeitherKeysNorErrorsWhereBodiesAreWithheld) {
  KeyedBroker b(", max_running_per_key = 1", 4, [](broker::Config& config) { config.security.open_bodies = false; });
  b.add("&key=secret", "a1\na2");
  fail_times(b, "a1", 1);
  const boost::json::object job = blocked_keys(b).at("jobs").at(0).as_object();
  EXPECT_TRUE(job.contains("id") && !job.contains("key") && !job.contains("error"));
}

TEST(BlockedKeys, ARetryEndsTheDelayForGoodAndASkippedJobKeepsItsError) {
  KeyedBroker b;
  const std::string id = b.add("&key=a", "a1"), waiting = b.add("&key=a", "a2");
  const std::string retry = "/v1/blocked-keys/retry?topic=t&channel=c&id=";
  fail_times(b, "a1", 2);
  EXPECT_EQ(b.h.http("POST", retry + waiting).status, 404);
  EXPECT_EQ(b.h.http("POST", retry + "x").status, 400);
  EXPECT_EQ(b.h.http("POST", retry + id).status, 200);
  b.h.power_loss();
  ASSERT_TRUE(b.h.start());
  EXPECT_LE(b.seconds_until("a1"), 60);
  b.end("a1", "requeue?defer=600000&pause_key=true", "the last error");
  const std::string skip = "/v1/dead-letters/move?topic=t&channel=c&blocking=true&id=";
  EXPECT_EQ(b.h.http("POST", skip + waiting).status, 404);
  EXPECT_EQ(b.h.http("POST", skip + id).status, 200);
  EXPECT_EQ(b.start(), "a2");
  EXPECT_TRUE(b.h.http("GET", "/v1/dead-letters?topic=t&channel=c").body.contains("the last error"));
}

// --- rate_per_key and pause_key

TEST(KeyRates, SpaceEachKeysStartsAndRetriesWhileOtherKeysGoAhead) {
  KeyedBroker b(", rate_per_key = '6/m'");
  b.add("&key=a", "a1\na2");
  b.add("&key=b", "b1");
  b.add("", "x\ny");
  EXPECT_EQ(b.start(), "a1 x b1 y");
  EXPECT_EQ(b.channel().limited_by, "rate_per_key");
  for (const char* body : {"x", "y", "b1"}) b.end(body);
  b.end("a1", "requeue?defer=0");
  EXPECT_TRUE(is_about(b.seconds_until("a1"), 10));
  b.add("&key=b", "b2");
  EXPECT_EQ(b.start(), "b2");
  b.end("b2");
  b.add("&key=b", "b3");  // Its key has no job, but remembers its pace.
  EXPECT_EQ(b.start(), "");
}

TEST(KeyRates, APauseHoldsBackEveryJobOfTheKey) {
  for (const std::string attempt : {"true", "false"}) {
    KeyedBroker b(", max_running_per_key = 5");
    b.add("&key=a", "a1");
    EXPECT_EQ(b.start(), "a1");
    EXPECT_EQ(b.h.http("POST", "/v1/requeue?pause_key=true&topic=t&channel=c&receipt=" + b.running["a1"].receipt).status, 400);
    b.end("a1", "requeue?defer=30000&pause_key=true&attempt=" + attempt);
    b.add("&key=a", "a2");
    b.add("&key=b", "b1");
    EXPECT_EQ(b.start(), "b1");
    b.h.run_for(28'000);
    EXPECT_EQ(b.start(), "");
    b.h.run_for(2'000);
    EXPECT_EQ(b.start(), "a1 a2");
  }
}

TEST(KeyRates, APauseIsAPlainRequeueWithoutALimitForEachKey) {
  KeyedBroker b("");
  b.add("&key=a", "a1");
  EXPECT_EQ(b.start(), "a1");
  b.end("a1", "requeue?defer=30000&pause_key=true");
  b.add("&key=a", "a2");
  EXPECT_EQ(b.start(), "a2");
}

// --- the budget

TEST(KeyBudget, DueJobsWithManyKeysNeitherStopTheirChannelNorRefuseOtherDelays) {
  KeyedBroker b(", max_running_per_key = 1", 4, [](broker::Config& config) { config.limits.node_gap_bytes = 60'000; });
  for (int number = 1; number <= 400; ++number) b.add("&defer=20000&key=" + std::to_string(number), std::to_string(number));
  b.h.run_for(25'000);
  EXPECT_EQ(b.h.http("POST", "/pub?topic=other&defer=5000", "job").status, 200);
  EXPECT_EQ(b.consume("t", "c"), "1-400");
}

// What starts once requeued jobs have used up the budget for gaps, and a younger key has the turn.
std::string start_at_the_gap_limit(const char* bug = nullptr) {
  KeyedBroker b(", max_running_per_key = 1", 4, [](broker::Config& config) { config.limits.node_gap_bytes = 20'000; });
  if (bug != nullptr) b.plant(bug);
  b.add("&key=a", "a1\na2");
  b.add("&key=b", "b1\nb2");
  for (int number = 0; number < 100; ++number) b.add("", std::to_string(number));
  b.start();
  for (int number = 0; number < 100; ++number) b.end(std::to_string(number), "requeue?defer=600000");
  b.end("b1");
  b.end("a1");
  return b.start();
}

TEST(KeyBudget, AtTheGapLimitTheOldestJobGetsTheTurn) {
  EXPECT_EQ(start_at_the_gap_limit(), "a2");
  EXPECT_EQ(start_at_the_gap_limit("never_pass_a_turn"), "");
}

TEST(KeyBudget, AgedJobsOfOneKeyBecomeDeadLettersTogether) {
  KeyedBroker b(", max_running_per_key = 1", 4, [](broker::Config& config) { config.queue.message_retention_seconds = 5; });
  b.add("&key=a", repeated("old", 2'000));
  b.h.run_for(10'000);
  b.add("&key=a", "fresh");
  EXPECT_EQ(b.seconds_until("fresh"), 0);
}

}  // namespace
}  // namespace rq::sim
