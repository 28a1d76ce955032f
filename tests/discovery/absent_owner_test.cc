// A Broker keeps the jobs of a Channel whose only owner is away, until that owner returns or is removed.
#include "core/diagnosis/examination.h"
#include "core/queue/node/channels_elsewhere.h"
#include "tests/discovery/owners_stage.h"

namespace rq::sim {
namespace {

class AbsentOwner : public OtherOwners {
 protected:
  AbsentOwner() {
    create(0, "nightly");
    run(5);
    brokers[0]->kill();
    run(10);
  }
  void restart_discovery() {
    lookup->kill();
    lookup->boot();
    run(5);
  }
  std::string doctor() {
    diagnosis::Examination examination;
    examination.add("b", bytes_of(get(1, "/v1/observe")));
    std::string codes;
    for (const diagnosis::Finding& finding : examination.findings({})) codes += std::string(finding.code) + " ";
    return codes;
  }
};

TEST_F(AbsentOwner, ItsJobsOutlastTheExtensionAndRestartsOfTheBrokerAndOfDiscovery) {
  brokers[2]->kill();
  restart_discovery();
  restart(1);
  publish_and_finish(1);
  run(3'700);
  publish_and_finish(1);
  EXPECT_TRUE(has(doctor(), "owner_absent "));
  restart(1);
  run(30);
  EXPECT_EQ(channels(1), "live=0 nightly?=2");
  for (const int broker : {0, 2}) brokers[broker]->boot();
  run(10);
  EXPECT_FALSE(has(doctor(), "owner_absent "));
  EXPECT_TRUE(consume(1, "nightly").wait_messages(2));
}

TEST_F(AbsentOwner, ABrokerThatHasNeverHeardFromItLearnsOfItsChannelsFromDiscovery) {
  brokers[1]->kill();
  brokers[1]->process().disk().remove("data/owners.json");
  brokers[1]->boot();
  run(5);
  publish_and_finish(1);
  run(400);
  EXPECT_EQ(channels(1), "live=0 nightly?=1") << "a memory proves no Channel, so it stays provisional";
}

TEST_F(AbsentOwner, ItsRemovalFreesTheJobs) {
  publish_and_finish(1);
  run(60);
  lookup->kill();
  discovery::Options options;
  options.address = "127.0.0.1:4161";
  options.brokers = {address_of(1), address_of(2)};
  ProgramProcess smaller(h.world(), "smaller", h.disk(),
                         [&](io::Host& host, io::Turn&) { return std::make_unique<discovery::Discovery>(host, options); });
  smaller.boot();
  run(30);
  EXPECT_EQ(channels(1), "live=0");
  EXPECT_EQ(topic(1).at("message_count"), 0);
  EXPECT_EQ(brokers[1]->process().disk().content("data/owners.json"), R"({"topics":{}})");
  smaller.kill();
}

TEST_F(AbsentOwner, ADeletionHoldsUntilTheOwnerReturns) {
  publish_and_finish(1);
  post(1, "/channel/delete?topic=t&channel=nightly");
  run(30);
  restart(1);
  run(30);
  EXPECT_EQ(channels(1), "live=0");
  brokers[0]->boot();
  run(10);
  EXPECT_TRUE(has(channels(1), "nightly?"));
}

TEST_F(AbsentOwner, ADeletedTopicComesBackWithoutItsChannels) {
  publish_and_finish(1);
  post(1, "/topic/delete?topic=t");
  publish_and_finish(1);
  run(30);
  EXPECT_EQ(channels(1), "live=0");
}

TEST_F(AbsentOwner, ItsChannelIsNoTypoAndAnUnknownOneMayBeRetried) {
  brokers[1]->process().disk().put("topics.toml",
                                   "[[topics]]\nname = 't'\nhome = 2\nchannels = [{ name = 'c', max_running = 1 }]");
  brokers[1]->config.queue.topics_file = "topics.toml";
  brokers[1]->config.queue.http_consumers = true;
  restart(1);
  const auto receive = [this](const std::string& channel) {
    return ask(address_of(1), "POST", "/v1/receive?wait=0&topic=t&channel=" + channel).status;
  };
  EXPECT_EQ(receive("nightly"), 204);
  EXPECT_EQ(receive("nighty"), 429);
  brokers[0]->boot();
  run(10);
  EXPECT_EQ(receive("nighty"), 409);
}

TEST_F(AbsentOwner, ADamagedFileOnlyWarns) {
  brokers[1]->kill();
  brokers[1]->process().disk().put("data/owners.json", R"({"topics":{"t":{"channels":{"../x":{}}}}})");
  brokers[1]->boot();
  run(5);
  publish_and_finish(1);
  EXPECT_EQ(channels(1), "live=0 nightly?=1");
}

TEST(ChannelsElsewhere, ItsMemoryIsBoundedAndOnlyACompleteAnswerClearsIt) {
  using queue::ChannelsElsewhere;
  std::vector<std::string> names;
  for (std::size_t i = 0; i <= ChannelsElsewhere::kNamesMax; ++i) names.push_back(std::to_string(100'000 + i));
  std::vector<ChannelsElsewhere::Listing> listed;
  for (const std::string& name : names) listed.push_back({name, "c"});
  ChannelsElsewhere memory;
  EXPECT_TRUE(memory.take(listed, false, {}));
  EXPECT_FALSE(memory.take(listed, false, {})) << "an unchanged list writes no file";
  EXPECT_TRUE(memory.take({}, false, {}));
  EXPECT_EQ(memory.entries().size(), ChannelsElsewhere::kNamesMax);
  EXPECT_TRUE(memory.take(std::span(listed).first(1), true, {}));
  EXPECT_EQ(memory.entries().size(), 1u);
}

}  // namespace
}  // namespace rq::sim
