// The hand-over of a leaving Broker's Topics and Channels, as a function of the registries.
#include "core/operator/pass/hand_over.h"

#include <gtest/gtest.h>

namespace rq::op {
namespace {

class HandOverSteps : public testing::Test {
 protected:
  HandOverSteps() {
    for (std::uint32_t i = 0; i < 3; ++i) {
      Pod& pod = seen.brokers.emplace_back();
      pod.name = "q-" + std::to_string(i);
      pod.ordinal = i;
      seen.answers[pod.name].registry.emplace().tail = "0003000000000009";
    }
  }
  wire::Registry& registry(const std::string& pod) { return *seen.answers.at(pod).registry; }
  void give(const std::string& pod, std::string topic, std::vector<std::string> channels, std::uint64_t ttl = 0,
            bool paused = false) {
    registry(pod).topics.push_back({std::move(topic), paused, std::move(channels), 0, DeliveryPolicy::of_ttl(ttl)});
  }
  // One line for each step, or what it waits for.
  std::string next() const {
    const HandOver rest = hand_over(seen, seen.brokers.back());
    std::string text;
    for (const Step& step : rest.steps) text += step.command.pod + " " + step.command.target + "\n";
    EXPECT_TRUE(text.empty() || !rest.waiting.empty());
    return text.empty() ? rest.waiting : text;
  }

  const Json queue;
  Observation seen{queue};
};

TEST_F(HandOverSteps, WhatNobodyElseListsIsCreatedBeforeAnythingIsDeleted) {
  give("q-2", "a", {"only", "shared", "tmp#ephemeral"});
  give("q-2", "b", {"c"}, 30, true);
  give("q-2", "c#ephemeral", {"c"});
  give("q-1", "a", {"shared"});
  EXPECT_EQ(next(),
            "q-1 /channel/create?topic=a&channel=only\n"
            "q-0 /v1/topics/policy?topic=b&create=true&delivery_mode=TTL_DISCARD&message_ttl_seconds=30\n"
            "q-0 /topic/pause?topic=b\n"
            "q-0 /channel/create?topic=b&channel=c\n");
}

TEST_F(HandOverSteps, APauseGoesToAnOwnerThatHasNotDecidedOnIt) {
  give("q-2", "a", {"held", "only", "resumed"}, 0, true);
  registry("q-2").topics[0].paused_channels = {"held", "only", "resumed"};
  give("q-1", "a", {"held", "resumed"});
  registry("q-1").topics[0].pause_pending = true;
  registry("q-1").topics[0].pause_pending_channels = {"held"};
  EXPECT_EQ(next(),
            "q-1 /topic/pause?topic=a\n"
            "q-1 /channel/pause?topic=a&channel=held\n"
            "q-1 /channel/create?topic=a&channel=only\n"
            "q-1 /channel/pause?topic=a&channel=only\n");
}

TEST_F(HandOverSteps, ChannelsThatOthersListAreDeletedWithTheTailAndThenTheBrokerMayGo) {
  give("q-2", "a", {"c"});
  give("q-1", "a", {"c"});
  seen.answers.erase("q-0");
  EXPECT_EQ(next(), "q-2 /channel/delete?topic=a&channel=c&if_tail=0003000000000009\n");
  registry("q-2").topics[0].channels.clear();
  EXPECT_EQ(next(), "");
}

TEST_F(HandOverSteps, ABrokerWithoutTheFencesIsPassedOverAndWhatItListsStillCounts) {
  give("q-2", "a", {"listed", "only"}, 30);
  give("q-2", "b", {"listed"});
  give("q-0", "a", {"listed"}, 30);
  give("q-0", "b", {"listed"});
  seen.answers.at("q-0").health = wire::Readiness{"no fences", true, false};
  EXPECT_EQ(next(),
            "q-1 /v1/topics/policy?topic=a&create=true&delivery_mode=TTL_DISCARD&message_ttl_seconds=30\n"
            "q-1 /channel/create?topic=a&channel=only\n");
  seen.answers.erase("q-1");
  EXPECT_TRUE(next().starts_with("q-0 cannot take over Topic a from q-2: ")) << next();
}

TEST_F(HandOverSteps, ItWaitsForAnEmptyRegistryAndForSomebodyToTakeOver) {
  give("q-2", "a", {"c"});
  registry("q-2").stored_messages = 1;
  EXPECT_EQ(next(), "reading the Topics and Channels of q-2");
  registry("q-2").stored_messages = 0;
  seen.answers.erase("q-0");
  seen.answers.erase("q-1");
  EXPECT_EQ(next(), "no remaining Broker responds to take over the Topics of q-2");
}

}  // namespace
}  // namespace rq::op
