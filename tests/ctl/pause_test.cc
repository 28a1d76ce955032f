// When a pause returns, it holds on every Broker, also on those that lacked the Topic and follow no discovery.
#include "sim/plants/planted.h"
#include "tests/ctl/cluster.h"

namespace rq::ctl::test {
namespace {

class PauseEverywhere : public Cluster {
 protected:
  void add_brokers() {
    for (const char* name : {"rustqueue-0", "rustqueue-1", "rustqueue-2"}) add_broker(name);
    for (const char* channel : {"c", "d", "e"}) subscribe(*brokers[0], "t", channel);
  }
  // The Channels from which the second Broker delivers a new job.
  std::string delivering() {
    publish(*brokers[1], "t", 1);
    std::string names;
    for (const char* channel : {"c", "d", "e"}) {
      sim::Client reader(world, world.make_disk("reader"), "reader-" + std::to_string(++processes));
      EXPECT_TRUE(reader.connect(brokers[1]->process().ip() + ":4150"));
      reader.sub("t", channel);
      reader.rdy(1);
      if (reader.wait_frames(2)) names += channel;
    }
    return names;
  }
  bool has_topic(std::size_t broker) { return brokers[broker]->broker().engine().has_topic("t"); }

  sim::Planted bugs;
};

TEST_F(PauseEverywhere, ATopicIsPausedWithAllItsChannels) {
  add_brokers();
  const Result result = run("topic pause t");
  EXPECT_EQ(result.out + result.err, "paused Topic t on 3 of 3 Brokers\n");
  for (const char* channel : {"c", "d", "e"}) EXPECT_TRUE(brokers[1]->broker().engine().has_channel("t", channel));
  EXPECT_EQ(delivering(), "");
  EXPECT_EQ(run("topic unpause t").status, 0);
  EXPECT_EQ(delivering(), "cde");
}

TEST_F(PauseEverywhere, ANewOwnerGetsTheTtlAndTheOtherPausesToo) {
  add_brokers();
  ASSERT_EQ(run("topic configure t --ttl 1h --yes --broker rustqueue-0").status, 0);
  ASSERT_EQ(run("channel pause t d --broker rustqueue-0").status, 0);
  EXPECT_EQ(run("channel pause t c").status, 0);
  EXPECT_EQ(delivering(), "e");
  EXPECT_EQ(brokers[1]->broker().engine().policy_of("t"), DeliveryPolicy::of_ttl(3'600));
}

TEST_F(PauseEverywhere, CreatingAPausedChannelOnAFurtherBrokerPausesItThere) {
  add_brokers();
  ASSERT_EQ(run("channel pause t d --broker rustqueue-0").status, 0);
  EXPECT_EQ(run("channel create t d").status, 0);
  EXPECT_EQ(delivering(), "ce");
}

TEST_F(PauseEverywhere, NoTopicIsCreatedAwayFromItsHome) {
  topics_file = "[[topics]]\nname = 't'\nhome = 1\nchannels = ['c']";
  for (const char* name : {"rustqueue-0", "rustqueue-1"}) add_broker(name);
  world.run_for(kSecond);
  EXPECT_EQ(run("channel pause t c").status, 0);
  EXPECT_TRUE(has_topic(0) && !has_topic(1));
}

TEST_F(PauseEverywhere, SkippingTheOtherBrokersIsCaught) {
  bugs.set({"ctl_pauses_only_owners"});
  add_brokers();
  EXPECT_EQ(run("channel pause t c").status, 0);
  EXPECT_EQ(delivering(), "cde");
}

}  // namespace
}  // namespace rq::ctl::test
