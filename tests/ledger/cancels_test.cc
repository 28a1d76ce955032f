// Rule L18 of the ledger: cancels.
#include <gtest/gtest.h>

#include "ledger/ledger.h"

namespace rq::ledger {
namespace {

struct Cancels : ::testing::Test {
  Cancels() : ledger(settings()) {
    for (const char* channel : {"c", "d"})
      ledger.ready(consumers[channel] = ledger.subscribed("t", channel, 60 * kSecond, at(0)), 10);
    const std::string body = "body";
    const PublishRef publish = ledger.publish_sent("t", {&body, 1}, 0, at(1));
    ledger.publish_answered(publish, Answer::ok, at(2));
    message = ledger.first_message(publish);
  }
  static Settings settings() {
    Settings s;
    s.wall_is_steady = false;
    return s;
  }
  static Now at(std::int64_t seconds) { return {Instant{seconds * kSecond + 1}, WallTime{seconds * kSecond}}; }
  void cancel(std::string_view channel, const std::map<std::string, std::string>& states) {
    ledger.cancel_answered(ledger.cancel_sent(message, channel, at(3)), states, !states.empty(), at(4));
  }
  void deliver(const char* channel) { ledger.delivered(consumers[channel], "0001000000000001", 0, 1, "body", at(1'000)); }
  std::string rule() const { return ledger.findings().empty() ? "" : ledger.findings()[0].rule; }

  Ledger ledger;
  std::map<std::string, ConsumerRef> consumers;
  MessageRef message = 0;
};

TEST_F(Cancels, AMessageIsOwedOnlyToTheOtherChannels) {
  cancel("c", {{"c", "waiting"}});
  EXPECT_EQ(ledger.missing(), 1u);
  deliver("d");
  EXPECT_EQ(rule(), "");
  deliver("c");
  EXPECT_NE(rule(), "");
}

TEST_F(Cancels, OneWithoutAChannelCountsInThoseThatItsAnswerLeavesOut) {
  cancel("", {{"c", "waiting"}});
  deliver("d");
  EXPECT_EQ(rule(), "L18");
}

TEST_F(Cancels, OneForAllHoldsThroughARewind) {
  cancel("", {{"c", "waiting"}, {"d", "waiting"}});
  ledger.rewind_sent("t", "c", 0, at(5));
  ledger.rewind_ended("t", "c", 0, at(6));
  EXPECT_EQ(ledger.missing(), 0u);
  deliver("c");
  EXPECT_EQ(rule(), "L18");
}

TEST_F(Cancels, OnlyOneForAllHoldsInANewChannel) {
  cancel("c", {{"c", "waiting"}});
  ledger.ready(consumers["new"] = ledger.subscribed("t", "new", 60 * kSecond, at(5)), 10);
  deliver("new");
  EXPECT_EQ(rule(), "");
  ledger.cancel_answered(ledger.cancel_sent(message, "", at(6)), {{"d", "waiting"}, {"new", "waiting"}}, true, at(7));
  ledger.ready(consumers["newer"] = ledger.subscribed("t", "newer", 60 * kSecond, at(8)), 10);
  EXPECT_EQ(ledger.missing(), 0u);
  deliver("newer");
  EXPECT_EQ(rule(), "L18");
}

TEST_F(Cancels, AMessageThatIsOwedIsNotUnknown) {
  cancel("", {});
  EXPECT_EQ(rule(), "L18");
}

TEST_F(Cancels, ARefusalLeavesTheMessageOwed) {
  ledger.cancel_refused(ledger.cancel_sent(message, "", at(3)));
  EXPECT_EQ(ledger.missing(), 2u);
}

TEST_F(Cancels, OneWithoutAnAnswerMayHaveHappenedInAnyOfItsChannels) {
  ledger.cancel_lost(ledger.cancel_sent(message, "", at(3)), at(4));
  deliver("c");
  ledger.audit(at(1'001));
  EXPECT_EQ(rule(), "");
}

}  // namespace
}  // namespace rq::ledger
