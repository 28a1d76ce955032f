// Rule L12 of the ledger: dead letters.
#include <gtest/gtest.h>

#include "ledger/ledger.h"

namespace rq::ledger {
namespace {

struct Letters : ::testing::Test {
  Letters() : ledger(settings()) {
    source = ledger.subscribed("t", "c", 60 * kSecond, at(0));
    letters = ledger.subscribed("t.c.DLQ", "letters", 60 * kSecond, at(0));
    for (const ConsumerRef consumer : {source, letters}) ledger.ready(consumer, 10);
    const std::string body = "body";
    publish = ledger.publish_sent("t", {&body, 1}, 0, at(1));
    ledger.publish_answered(publish, Answer::ok, at(2));
  }
  static Settings settings() {
    Settings s;
    s.dead_letter_suffix = ".DLQ";
    s.attempts_max = 2;
    s.wall_is_steady = false;
    return s;
  }
  static Now at(std::int64_t seconds) { return {Instant{seconds * kSecond + 1}, WallTime{seconds * kSecond}}; }
  void deliver(ConsumerRef consumer, const char* id, std::uint16_t attempts, std::int64_t seconds) {
    ledger.delivered(consumer, id, 0, attempts, "body", at(seconds));
  }
  std::string rule() const { return ledger.findings().empty() ? "" : ledger.findings()[0].rule; }

  Ledger ledger;
  ConsumerRef source = 0, letters = 0;
  PublishRef publish = 0;
};

constexpr const char* kId = "0001000000000001";
constexpr const char* kLetter = "0001000000000002";

TEST_F(Letters, ALetterIsTheFinishOfItsSource) {
  deliver(source, kId, 1, 3);
  EXPECT_EQ(ledger.missing(), 1u);
  deliver(letters, kLetter, 1, 4);
  EXPECT_EQ(ledger.missing(), 0u);
  ledger.audit(at(5));
  EXPECT_EQ(rule(), "");
  EXPECT_EQ(ledger.totals().letters, 1u);
}

TEST_F(Letters, ACrashMayLeaveASecondLetterUnderAnotherId) {
  deliver(letters, kLetter, 1, 4);
  ledger.broker_stopped(Stop::crash, at(4));
  deliver(letters, "0001000000000003", 1, 5);
  EXPECT_EQ(rule(), "");
  deliver(letters, "0001000000000003", 2, 100);
  EXPECT_EQ(rule(), "");
  deliver(letters, "0001000000000004", 1, 101);
  EXPECT_EQ(rule(), "L12");
}

TEST_F(Letters, TheLastAttemptIsNeverSeen) {
  deliver(source, kId, 2, 3);
  EXPECT_EQ(rule(), "L12");
}

TEST_F(Letters, AMovedMessageIsNotDeliveredToALaterConnection) {
  deliver(source, kId, 1, 3);
  deliver(letters, kLetter, 1, 4);
  ledger.closed(source, at(5));
  source = ledger.subscribed("t", "c", 60 * kSecond, at(6));
  deliver(source, kId, 1, 7);
  EXPECT_EQ(rule(), "L12");
}

TEST_F(Letters, ALetterOfAnotherTopicIsAFinding) {
  const std::string other = "other";
  ledger.publish_answered(ledger.publish_sent("u", {&other, 1}, 0, at(3)), Answer::ok, at(3));
  ledger.delivered(letters, kLetter, 0, 1, "other", at(4));
  EXPECT_EQ(rule(), "L1");
}

TEST_F(Letters, AnIdOfAMessageIsNotThatOfALetter) {
  deliver(source, kId, 1, 3);
  deliver(letters, kId, 1, 4);
  EXPECT_EQ(rule(), "L2");
}

// The Channel has a second message, so the move may have been a batch.
struct BatchOfLetters : Letters {
  BatchOfLetters() {
    const std::string other = "other";
    ledger.publish_answered(ledger.publish_sent("t", {&other, 1}, 0, at(2)), Answer::ok, at(2));
    ledger.delivered(source, kOther, 0, 1, other, at(3));
    ledger.closed(source, at(3));
  }
  void read_letter(std::int64_t stored_s, std::int64_t seconds) {
    letters = ledger.subscribed("t.c.DLQ", "letters", 60 * kSecond, at(seconds));
    ledger.ready(letters, 1);
    ledger.delivered(letters, kLetter, stored_s * kSecond, 1, "body", at(seconds));
  }
  // With RDY 1, the next delivery shows that the FIN is final.
  void receive_and_finish(std::int64_t seconds) {
    source = ledger.subscribed("t", "c", 60 * kSecond, at(seconds));
    ledger.ready(source, 1);
    deliver(source, kId, 1, seconds);
    ledger.fin_sent(source, kId, at(seconds));
    const std::string next = "next";
    ledger.publish_answered(ledger.publish_sent("t", {&next, 1}, 0, at(seconds)), Answer::ok, at(seconds));
    ledger.delivered(source, kNext, 0, 1, next, at(seconds));
    EXPECT_EQ(ledger.totals().fins_durable, 1u);
  }
  static constexpr const char* kOther = "0001000000000008";
  static constexpr const char* kNext = "0001000000000009";
};

struct Interruption {
  Stop stop;  // at 10 s
  std::int64_t clock_step_s, letter_stored_s;
  const char* rule;
};

struct InterruptedMove : BatchOfLetters, ::testing::WithParamInterface<Interruption> {
  InterruptedMove() {
    ledger.wall_stepped(GetParam().clock_step_s * kSecond);
    ledger.broker_stopped(GetParam().stop, at(10));
  }
};

INSTANTIATE_TEST_SUITE_P(OnlyACrashAfterTheLetterExcusesIt, InterruptedMove,
                         ::testing::Values(Interruption{Stop::crash, 0, 9, ""}, Interruption{Stop::power_loss, 0, 10, ""},
                                           Interruption{Stop::crash, 5, 14, ""}, Interruption{Stop::crash, 5, 16, "L12"},
                                           Interruption{Stop::crash, 0, 11, "L12"}, Interruption{Stop::clean, 0, 9, "L12"}));

TEST_P(InterruptedMove, TheLetterIsReadFirst) {
  read_letter(GetParam().letter_stored_s, 20);
  receive_and_finish(21);
  EXPECT_EQ(rule(), GetParam().rule);
}

TEST_P(InterruptedMove, TheMessageIsFinishedFirst) {
  receive_and_finish(20);
  read_letter(GetParam().letter_stored_s, 21);
  EXPECT_EQ(rule(), GetParam().rule);
}

TEST_F(BatchOfLetters, ACrashAfterAFinalFinExcusesNoLetter) {
  receive_and_finish(5);
  ledger.broker_stopped(Stop::crash, at(10));
  read_letter(9, 20);
  EXPECT_EQ(rule(), "L12");
}

// Six messages, batches of two, three deliveries for each message, and a steady clock.
struct CountedLetters : ::testing::Test {
  CountedLetters() {
    subscribe(0);
    for (int i = 0; i < 6; ++i) publish(i, 1);
  }
  static Now at(std::int64_t seconds) { return Letters::at(seconds); }
  static std::string id(int number) { return std::to_string(1'000'000'000'000'000 + number); }
  void publish(int message, std::int64_t seconds) {
    const std::string body = id(message);
    ledger.publish_answered(ledger.publish_sent("t", {&body, 1}, 0, at(seconds)), Answer::ok, at(seconds));
  }
  void subscribe(std::int64_t seconds) {
    source = ledger.subscribed("t", "c", kSecond, at(seconds));
    letters = ledger.subscribed("t.c.DLQ", "letters", kSecond, at(seconds));
  }
  void deliver(int message, std::uint16_t attempts, std::int64_t seconds) {
    ledger.delivered(source, id(message), kSecond, attempts, id(message), at(seconds));
  }
  void move(std::initializer_list<int> messages, std::int64_t seconds) {
    for (const int message : messages) ledger.delivered(letters, id(++last_id), seconds * kSecond, 1, id(message), at(seconds));
  }
  void crash(std::int64_t seconds) {
    ledger.broker_stopped(Stop::crash, at(seconds));
    subscribe(seconds);
  }
  std::string rules() const {
    std::string all;
    for (const Finding& finding : ledger.findings()) all += finding.rule;
    return all;
  }

  Ledger ledger{{.dead_letter_suffix = ".DLQ",
                 .attempts_max = 4,
                 .age_max_ns = 100 * kSecond,
                 .letter_batch = 2,
                 .settle_ns = 2 * kSecond}};
  ConsumerRef source = 0, letters = 0;
  int last_id = 100;
};

TEST_F(CountedLetters, LettersAndDeliveriesShareTheBatchOfTheirCrash) {
  move({0, 1, 2}, 5);
  crash(6);
  move({0}, 7);
  deliver(1, 1, 7);
  EXPECT_EQ(rules(), "");
  deliver(2, 1, 7);
  EXPECT_EQ(rules(), "L12");
}

TEST_F(CountedLetters, ALaterCrashExcusesNoSecondBatch) {
  move({0}, 4);
  move({1}, 5);
  crash(6);
  crash(7);
  move({0, 1}, 8);
  EXPECT_EQ(rules(), "L12");
}

TEST_F(CountedLetters, ADeletedChannelExcusesOnlyEarlierMessages) {
  move({0}, 2);
  ledger.removal_ended(ledger.removal_sent(Removal::delete_channel, "t", "c", at(3)), true, at(3));
  publish(6, 4);
  move({0, 6}, 5);
  EXPECT_EQ(rules(), "");
  move({6}, 6);
  EXPECT_EQ(rules(), "L12");
}

TEST_F(CountedLetters, EachNeedsItsAttemptsItsAgeARejectionOrAMove) {
  for (std::uint16_t attempts = 1; attempts <= 3; ++attempts) {
    deliver(0, attempts, 2 * attempts);
    if (attempts < 3) deliver(1, attempts, 2 * attempts);
  }
  deliver(2, 1, 7);
  ledger.rejection_sent(source, id(2), 0, at(7));
  ledger.move_sent(3, "c");
  move({0, 1, 2, 3}, 8);
  move({4}, 100);
  move({5}, 101);
  ledger.audit(at(102));
  ASSERT_EQ(rules(), "L12L12");
  EXPECT_NE(ledger.findings()[0].text.find(id(1)), std::string::npos);
  EXPECT_NE(ledger.findings()[1].text.find(id(4)), std::string::npos);
}

TEST_F(CountedLetters, OnlyAFullWindowBehindALetterExcusesOtherMessages) {
  EXPECT_FALSE(ledger.only_letters_are_missing(5, at(2)));
  ledger.move_sent(0, "c");
  EXPECT_TRUE(ledger.only_letters_are_missing(5, at(2)));
  EXPECT_FALSE(ledger.only_letters_are_missing(6, at(2)));
}

TEST_F(CountedLetters, AnUnrefusedFinBecomesFinalWhateverTheLease) {
  for (const int message : {0, 1}) {
    deliver(message, 1, 2);
    ledger.fin_sent(source, id(message), at(2));
  }
  ledger.command_refused(source, id(1), true, at(3));
  ledger.held_up(at(4).mono);
  ledger.heard(source, at(6));
  EXPECT_EQ(ledger.totals().fins_durable, 0u);
  deliver(1, 2, 7);
  EXPECT_EQ(rules(), "");
  deliver(0, 2, 7);
  EXPECT_EQ(rules(), "L3");
}

}  // namespace
}  // namespace rq::ledger
