// A pause is in force on a new owner when its command returns, or the command says that it may not be.
#include "core/discovery/discovery.h"
#include "sim/plants/planted.h"
#include "tests/ctl/cluster.h"

namespace rq::ctl::test {
namespace {

class PauseSpread : public Cluster {
 protected:
  PauseSpread() {
    discovery_urls = {lookup.process().ip() + ":4161"};
    for (const char* name : {"rustqueue-0", "rustqueue-1"})
      options.brokers.insert(options.brokers.end(), add_broker(name).process().ip() + ":4151");
    lookup.boot();
  }

  // Counts the pauses that gave no warning and did not hold. Discovery is down in every third round.
  int broken_pauses() {
    int broken = 0;
    for (int round = 0; round < 12; ++round) {
      const std::string topic = "t" + std::to_string(round);
      subscribe(*brokers[0], topic, "c");
      world.run_for(6 * kSecond + kMillisecond * 170 * round);
      if (round % 3 == 2) lookup.kill();
      const Result result = run(round % 2 == 0 ? "topic pause " + topic : "channel pause " + topic + " c");
      EXPECT_EQ(result.status, 0) << result.err;
      const bool warned = has(result.err, "could not confirm the pause on rustqueue-1");
      EXPECT_TRUE(!warned || !lookup.running()) << result.err;
      publish(*brokers[1], topic, 1);
      sim::Client reader(world, world.make_disk(topic), topic);
      EXPECT_TRUE(reader.connect(brokers[1]->process().ip() + ":4150"));
      reader.sub(topic, "c");
      reader.rdy(1);
      if (reader.wait_frames(2) && !warned) ++broken;
      lookup.boot();
    }
    return broken;
  }

  sim::Planted bugs;
  discovery::Options options;
  sim::ProgramProcess lookup{world, "discovery", world.make_disk("discovery"),
                             [this](io::Host& host, io::Turn&) { return std::make_unique<discovery::Discovery>(host, options); }};
};

TEST_F(PauseSpread, ANewOwnerDeliversNothingOnceTheCommandHasReturned) { EXPECT_EQ(broken_pauses(), 0); }

TEST_F(PauseSpread, TrustInAStaleAnswerIsCaught) {
  bugs.set({"ctl_trusts_a_stale_answer"});
  EXPECT_GT(broken_pauses(), 0);
}

TEST_F(PauseSpread, ABrokerThatFollowsNobodyIsNamed) {
  discovery_urls.clear();
  add_broker("rustqueue-2");
  publish(*brokers[0], "t", 1);
  EXPECT_TRUE(has(run("topic pause t").err, "on rustqueue-2 (not following discovery"));
}

}  // namespace
}  // namespace rq::ctl::test
