// An empty or a purge that is resumed on a Broker whose tail the original command could not read.
#include "core/ctl/change/cutoff.h"
#include "tests/ctl/cluster.h"

namespace rq::ctl::test {
namespace {

class Resumed : public ThreeBrokers {
 protected:
  static constexpr std::int64_t kHourNs = 3'600 * kSecond;

  Resumed() { tokens.admin = "the admin"; }

  // Runs a command that fails on some Broker, and returns the one that resumes it.
  std::string resume_after(const std::string& line) {
    world.run_for(kSecond);
    const Result result = run(line);
    EXPECT_EQ(result.status, 1) << result.err;
    const std::size_t at = result.err.rfind(": rustqueuectl ") + 15;
    std::string resume = result.err.substr(at, result.err.find('\n', at) - at);
    std::erase(resume, '\'');
    return resume;
  }
  std::string bodies(const std::string& listing) {
    std::string out = must(listing + " orders billing --all --raw");
    std::erase(out, '\n');
    return out;
  }
};

TEST_F(Resumed, APurgeSparesTheLettersOfABrokerThatWasDownAndOfANewOne) {
  publish_everywhere("orders.billing.DLQ", 2, "o");
  brokers[1]->kill();
  const std::string resume = resume_after("dead-letters purge orders billing --yes");
  restart(*brokers[1]);
  add_broker("rustqueue-3");
  must("channel create orders billing");
  publish_everywhere("orders.billing.DLQ", 1, "n");
  for (int i = 0; i < 2; ++i) {
    must(resume);
    EXPECT_EQ(bodies("dead-letters list"), "nnnn");
  }
}

TEST_F(Resumed, AnEmptyTakesAllOfABrokerThatHasNothingNewer) {
  publish_everywhere("orders", 2, "o");
  brokers[1]->kill();
  const std::string resume = resume_after("topic empty orders --yes");
  restart(*brokers[1]);
  must(resume);
  EXPECT_EQ(depth("orders billing") + depth("orders shipping"), 0);
}

TEST_F(Resumed, TwoSlowBrokersThatReturnOneAfterTheOtherKeepTheirNewerMessages) {
  for (const std::size_t slow : {1, 2}) brokers[slow]->process().wall_offset_ns = -kHourNs;
  publish_everywhere("orders", 2, "o");
  for (const std::size_t slow : {1, 2}) brokers[slow]->kill();
  std::string resume = resume_after("channel empty orders billing --yes");
  restart(*brokers[1]);
  publish(*brokers[1], "orders", 1, "n");
  resume = resume_after(resume);
  restart(*brokers[2]);
  publish(*brokers[2], "orders", 1, "n");
  must(resume);
  EXPECT_EQ(bodies("peek"), "nn");
}

TEST_F(Resumed, ABrokerWhoseClockHasJumpedAheadKeepsItsNewerMessages) {
  publish_everywhere("orders", 1, "o");
  brokers[1]->kill();
  const std::string resume = resume_after("channel empty orders billing --yes");
  restart(*brokers[1]);
  publish(*brokers[1], "orders", 1, "n");
  brokers[1]->process().wall_offset_ns = kHourNs;
  EXPECT_TRUE(has(run(resume).err, "rustqueue-1: its clock is ahead"));
  EXPECT_EQ(bodies("peek"), "n");
}

TEST_F(Resumed, WithoutAnotherClockToCompareWithABrokerIsLeftAlone) {
  publish_everywhere("orders", 1, "o");
  brokers[1]->kill();
  const std::string resume = resume_after("channel empty orders billing --yes");
  restart(*brokers[1]);
  for (const std::size_t other : {0, 2}) brokers[other]->kill();
  EXPECT_TRUE(has(run(resume).err, "rustqueue-1: none of the Brokers in --up-to has responded"));
  EXPECT_EQ(depth("orders billing --broker 1"), 1);
}

TEST_F(Resumed, WithoutATimeABrokerWithoutATailIsLeftAlone) {
  publish_everywhere("orders", 1, "o");
  brokers[1]->kill();
  const std::string resume = resume_after("channel empty orders billing --yes");
  restart(*brokers[1]);
  const Result result = run(resume.substr(0, resume.find(",time=")));
  EXPECT_EQ(result.status, 1);
  EXPECT_TRUE(has(result.err, "rustqueue-1: --up-to has neither its tail nor a time")) << result.err;
  EXPECT_EQ(bodies("peek"), "o");
}

TEST_F(Resumed, AnEmptyThatWaitsSparesWhatArrivesMeanwhile) {
  publish_everywhere("orders", 2, "o");
  world.run_for(kSecond);
  out_of_reach = {"rustqueue-1"};
  meanwhile = [&](sim::ProgramProcess&, const Result&) {
    world.run_for(20 * kSecond);
    publish(*brokers[1], "orders", 1, "n");
    world.heal();
  };
  must("channel empty orders billing --yes --wait --direct");
  EXPECT_EQ(bodies("peek"), "n");
}

TEST(Cutoff, NoSkewMovesItPastTheBeginningEvenIfTheCommandIsResumedOnAnotherMachine) {
  constexpr std::int64_t kBegan = 1'000'000;
  constexpr std::int64_t kOffsets[] = {-5'000, 0, 7'000};  // from the true time
  for (const std::int64_t first : kOffsets)
    for (const std::int64_t second : kOffsets)
      for (const std::int64_t witness : kOffsets)
        for (const std::int64_t broker : kOffsets) {
          const Skew then{witness - first, witness - first}, now{witness - second, witness - second};
          const std::int64_t agreed = agreed_time_ms(kBegan + first, {&then, 1});
          EXPECT_LE(cutoff_ms(agreed, {broker - second, broker - second}, {&now, 1}), kBegan + broker)
              << first << " " << second << " " << witness << " " << broker;
        }
}

TEST(Cutoff, TheSearchStepsBackOverHoles) {
  TailSearch search({"orders"}, 5'000);
  search.take(boost::json::parse(R"({"end":10,"messages":[]})"));
  for (const char* from : {"from=9&", "from=8&"}) {
    EXPECT_TRUE(has(search.request().target, from)) << search.request().target;
    search.take(boost::json::parse(R"({"end":11,"messages":[{"id":"0001000000000020","timestamp_ns":6000000000}]})"));
  }
  search.take(boost::json::parse(R"({"end":11,"messages":[{"id":"0001000000000007","timestamp_ns":4999999999}]})"));
  EXPECT_TRUE(search.done());
  EXPECT_EQ(search.id(), 0x0001000000000007U);
}

}  // namespace
}  // namespace rq::ctl::test
