// POST /topic/cancel.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "core/base/hex.h"
#include "core/wire/cancellation.h"
#include "tests/broker/on_call.h"

namespace rq::sim {
namespace {

// The parameter is the feature level.
class Cancel : public testing::TestWithParam<std::uint64_t>, public OnCall {
 protected:
  Cancel()
      : OnCall(true, [](broker::Config& config) {
          config.storage.feature_level = GetParam();
          config.storage.journal_bytes = 256 << 10;
        }) {
    create("t", {"c", "d"});
  }

  // Such as "cancelled c=waiting d=finished", for each id.
  Texts cancel(const Texts& chosen, const std::string& more = "") {
    const HttpReply reply = call("POST", fmt::format("/topic/cancel?topic=t&id={}{}", fmt::join(chosen, ","), more));
    answer = wire::read_cancellation(reply.body).value();
    if (answer.results.empty()) return {result_of(reply)};
    Texts out;
    for (const wire::CancelResult& result : answer.results) {
      out.push_back(result.result);
      for (const wire::Fate& fate : result.channels) out.back() += " " + fate.channel + "=" + fate.state;
    }
    return out;
  }
  void remind(const std::string& body, int delay_ms = 600'000) {
    ASSERT_EQ(h.http("POST", fmt::format("/pub?topic=t&defer={}", delay_ms), body).status, 200);
  }
  // Of the Channel c. The first request makes the Broker count.
  std::int64_t deferred() {
    h.http("GET", "/v1/stats");
    h.run_for(1'100);
    return first_channel(json_of(h.http("GET", "/stats?format=json&topic=t"))).at("deferred_count").to_number<std::int64_t>();
  }
  void crash() {
    h.power_loss();
    ASSERT_TRUE(h.start());
  }
  std::ptrdiff_t logged(std::string_view part) {
    return std::ranges::count_if(h.log, [&](const std::string& line) { return line.find(part) != line.npos; });
  }

  wire::Cancellation answer;
};
INSTANTIATE_TEST_SUITE_P(Levels, Cancel, testing::Values(1, 3));

TEST_P(Cancel, FinishesAMessageInEveryStateAndNoOther) {
  publish("t", {"held", "done", "requeued"});
  Client& consumer = h.consumer("t", "c", 3);
  ASSERT_TRUE(consumer.wait_messages(3));
  consumer.rdy(0);
  consumer.fin(consumer.messages()[1].id);
  consumer.req(consumer.messages()[2].id, 5'000);
  h.run_for(100);
  remind("delayed", 5'000);
  publish("t", {"waits", "stays"});
  Texts chosen = ids("t");
  chosen.back() = "0001ffffffffffff";
  EXPECT_EQ(cancel(chosen),
            (Texts{"cancelled c=in_flight d=waiting", "cancelled c=finished d=waiting", "cancelled c=deferred d=waiting",
                   "cancelled c=deferred d=deferred", "cancelled c=waiting d=waiting", "unknown"}));
  EXPECT_NE(h.http("GET", "/metrics").body.find("rustqueue_cancelled_messages_total 9\n"), std::string::npos);
  EXPECT_EQ(h.broker().engine().metrics().in_flight_messages, 0u);
  EXPECT_EQ(cancel({chosen[4]}), Texts{"finished c=finished d=finished"});
  crash();
  h.run_for(6'000);
  for (const char* channel : {"c", "d"}) EXPECT_EQ(drain(h, "t", channel), Texts{"stays"});
}

TEST_P(Cancel, InOneChannelLeavesTheOthersAndFreesTheConsumer) {
  publish("t", {"held", "next"});
  Client& consumer = h.consumer("t", "c", 1);
  const std::string id = consumer.message().value().id;
  EXPECT_EQ(cancel({id}, "&channel=c"), Texts{"cancelled c=in_flight"});
  const Message next = consumer.message().value();
  EXPECT_EQ(next.body, "next");
  consumer.req(id, 0);
  consumer.fin(next.id);
  EXPECT_FALSE(consumer.message(1'000));
  EXPECT_EQ(drain(h, "t", "d"), (Texts{"held", "next"}));
}

TEST_P(Cancel, AWithdrawnReminderIsNotSentByARedrive) {
  remind("withdrawn", 5'000);
  publish("t.c.DLQ", {"letter"});
  EXPECT_EQ(cancel(ids("t")), Texts{"cancelled c=deferred d=deferred"});
  EXPECT_EQ(object("POST", "/v1/dead-letters/redrive?topic=t&channel=c").at("moved"), 1);
  h.run_for(6'000);
  EXPECT_EQ(drain(h, "t", "c"), Texts{"letter"});
}

TEST_P(Cancel, ALetterIsReportedAndStays) {
  publish("t", {"failed"});
  const std::string id = ids("t").at(0), letters = "?topic=t&channel=c";
  ASSERT_EQ(post("/v1/dead-letters/move" + letters + "&id=" + id), "200");
  EXPECT_EQ(cancel({id}), Texts{"dead_letter c=dead_letter d=waiting"});
  EXPECT_EQ(column("/v1/dead-letters" + letters, "id"), Texts{answer.results[0].channels[0].letter_id});
  ASSERT_EQ(post("/v1/dead-letters/redrive" + letters), "200");
  const std::string copy = column("/v1/peek?topic=t&channel=c", "id").at(0);
  EXPECT_EQ(cancel({id}, "&channel=c"), Texts{"cancelled c=waiting"});
  EXPECT_EQ(answer.results[0].channels[0].redriven_id, copy);
  EXPECT_EQ(cancel({id}, "&channel=c"), Texts{"finished c=finished"});
  EXPECT_EQ(answer.results[0].channels[0].redriven_id, copy);
  EXPECT_EQ(drain(h, "t", "c"), Texts{});
}

TEST_P(Cancel, TheOriginalIdFollowsAJobThroughTwoRedrivesAndRestarts) {
  publish("t", {"failed"});
  const std::string id = ids("t").at(0), letters = "?topic=t&channel=c";
  for (int round = 0; round < 2; ++round) {
    ASSERT_EQ(post("/v1/dead-letters/move" + letters + "&id=" + column("/v1/peek" + letters, "id").at(0)), "200");
    crash();
    EXPECT_EQ(column("/v1/dead-letters" + letters + "&id=" + id, "first_id"), Texts{id});
    ASSERT_EQ(post("/v1/dead-letters/redrive-ids" + letters + "&id=" + id), "200");
    crash();
  }
  const wire::Fate found = wire::read_whereabouts(call("GET", "/v1/find?topic=t&id=" + id).body).value().channels.at(0);
  EXPECT_EQ(found.state + " " + found.redriven_state, "redriven waiting");
  EXPECT_EQ(Texts{found.redriven_id}, column("/v1/peek" + letters, "id"));
  EXPECT_EQ(cancel({id}), Texts{"cancelled c=waiting d=waiting"});
  crash();
  EXPECT_EQ(drain(h, "t", "c"), Texts{});
}

TEST_P(Cancel, TheOriginalIdNamesBothLettersAfterARewind) {
  publish("t", {"failed"});
  const std::string id = ids("t").at(0), letters = "?topic=t&channel=c", rewind = "/v1/channels/rewind" + letters + "&since_ms=0";
  for (int round = 0; round < 2; ++round) {
    ASSERT_EQ(post("/v1/dead-letters/move" + letters + "&id=" + id), "200");
    ASSERT_EQ(post(rewind), "200");
  }
  EXPECT_EQ(cancel({id}, "&channel=c"), Texts{"dead_letter c=dead_letter"});
  EXPECT_EQ(column("/v1/peek" + letters), Texts{}) << "the rewound message is cancelled all the same";
  EXPECT_EQ(answer.results[0].channels[0].letter_ids, column("/v1/dead-letters" + letters + "&id=" + id, "id"));
  EXPECT_EQ(object("POST", "/v1/dead-letters/purge-ids" + letters + "&id=" + id).at("purged"), 2);
  EXPECT_EQ(cancel({id}, "&channel=c"), Texts{"discarded c=discarded"});
  EXPECT_EQ(column("/v1/dead-letters" + letters), Texts{});
}

TEST_P(Cancel, ALetterWhoseOriginIsForgottenIsNotCalledFinished) {
  const auto fail_one = [&] {
    publish("t", {"failed"});
    const std::string id = ids("t").back();
    EXPECT_EQ(post("/v1/dead-letters/move?topic=t&channel=c&id=" + id), "200");
    return id;
  };
  const std::string forgotten = fail_one();
  ASSERT_TRUE(h.stop());
  h.disk().remove("data/dead-letters.origins");
  forget_letter_log(h);
  ASSERT_TRUE(h.start());
  publish("t", {"newer"});
  const std::string newer = ids("t").back(), known = fail_one();
  EXPECT_EQ(cancel({newer}), Texts{"cancelled c=waiting d=waiting"});
  EXPECT_EQ(cancel({forgotten, newer, known}), (Texts{"finished_or_letter c=finished_or_letter d=waiting",
                                                      "finished c=finished d=finished", "dead_letter c=dead_letter d=waiting"}));
}

TEST_P(Cancel, ALetterOfOneChannelDoesNotSaveARedrivenCopyInAnother) {
  publish("t", {"failed"});
  const std::string id = ids("t").at(0);
  for (const char* channel : {"c", "d"}) ASSERT_EQ(post("/v1/dead-letters/move?topic=t&id=" + id + "&channel=" + channel), "200");
  ASSERT_EQ(post("/v1/dead-letters/redrive?topic=t&channel=d"), "200");
  EXPECT_EQ(cancel({id}), Texts{"dead_letter c=dead_letter d=waiting"});
  EXPECT_EQ(drain(h, "t", "d"), Texts{});
}

// The cancel is sent at every moment around the move.
TEST_P(Cancel, AMessageIsEitherCancelledOrMoved) {
  std::size_t moved = 0, cancelled = 0;
  for (int lead_us = -500; lead_us <= 3'000; lead_us += 125) {
    publish("t", {"m"});
    const std::string id = column("/v1/peek?topic=t&channel=c", "id").at(0);
    Client& mover = h.client();
    mover.connect(h.http_address(), "");
    const std::string move =
        http_request("POST", "/v1/dead-letters/move?topic=t&channel=c&id=" + id, "", {{"Authorization", "Bearer admin"}});
    h.world().at(std::max(0, -lead_us) * 10 * kMicrosecond, [&mover, move] { mover.send(move); });
    h.world().run_for(std::max(0, lead_us) * kMicrosecond);
    ++(cancel({id}, "&channel=c") == Texts{"cancelled c=waiting"} ? cancelled : moved);
    h.run_for(100);
    ASSERT_EQ(column("/v1/dead-letters?topic=t&channel=c").size(), moved) << lead_us;
  }
  EXPECT_TRUE(moved > 0 && cancelled > 0) << moved << " " << cancelled;
}

TEST_P(Cancel, TheCountOfDelaysLeavesOutWhatWasCancelledOrMoved) {
  for (const char* body : {"a", "b", "c", "d", "e"}) remind(body);
  const Texts chosen = ids("t");
  EXPECT_EQ(deferred(), 5);
  cancel({chosen[1], chosen[4]});
  ASSERT_EQ(post("/v1/dead-letters/move?topic=t&channel=c&id=" + chosen[2]), "200");
  EXPECT_EQ(deferred(), 2);
  crash();
  EXPECT_EQ(deferred(), 2);
  h.consumer("t", "c", 10);
  EXPECT_EQ(deferred(), 2);
  cancel({chosen[0]});
  EXPECT_EQ(deferred(), 1);
}

TEST_P(Cancel, ADrainEndsWithoutTheCancelledDelaysButAFreezeRefuses) {
  remind("soon", 60'000);
  remind("late");
  const Texts chosen = ids("t");
  h.broker().set_drain(true, true);
  EXPECT_EQ(cancel(chosen), Texts{"503 E_DRAINING"});
  h.broker().set_drain(true, false);
  EXPECT_EQ(cancel({chosen[1]}), Texts{"cancelled c=deferred d=deferred"});
  EXPECT_EQ(deferred(), 1);
  const std::int64_t now_ms = h.process().host()->clock.wall().ms();
  EXPECT_LE(json_of(h.http("GET", "/v1/drain")).at("last_due_at_ms").as_int64(), now_ms + 61'000);
  cancel({chosen[0]});
  EXPECT_EQ(json_of(h.http("GET", "/v1/drain")).at("depth"), 0);
}

TEST_P(Cancel, ItWorksUnderDiskPressure) {
  publish("t", {"m"});
  h.disk().claims_full = true;
  h.run_for(5'000);
  ASSERT_NE(h.publish("t", "more"), "OK");
  EXPECT_EQ(cancel(ids("t")), Texts{"cancelled c=waiting d=waiting"});
}

TEST_P(Cancel, WhatItCannotFinishIsRefusedAndNothingChanges) {
  publish("t", {"m"});
  publish("unrouted", {"m"});
  const std::string id = ids("t").at(0);
  Texts many;
  for (std::uint64_t i = 0; i <= 256; ++i) many.push_back(hex16(parse_hex16(id).value() + i));
  const std::pair<std::string, const char*> rows[] = {
      {"id=" + id, "400 MISSING_ARG_TOPIC"},
      {"topic=t", "400 E_BAD_ARGUMENT"},
      {"topic=t&id=", "400 E_BAD_ARGUMENT"},
      {"topic=t&id=" + id + ",12", "400 E_BAD_ARGUMENT"},
      {"topic=t&id=" + id + "&id=" + id, "400 E_BAD_ARGUMENT"},
      {"topic=t&id=" + id + "&chanel=c", "400 E_BAD_ARGUMENT"},
      {"topic=t&id=" + id + "&channel=", "400 INVALID_ARG_CHANNEL"},
      {fmt::format("topic=t&id={}", fmt::join(many, ",")), "400 E_BAD_ARGUMENT"},
      {"topic=u&id=" + id, "404 TOPIC_NOT_FOUND"},
      {"topic=t&channel=e&id=" + id, "404 CHANNEL_NOT_FOUND"},
      {"topic=t&id=0002000000000001," + ids("unrouted").at(0), "404 E_MESSAGE_NOT_FOUND"},
      {"topic=unrouted&id=" + ids("unrouted").at(0), "409 E_UNROUTED"},
  };
  for (const auto& [query, result] : rows) EXPECT_EQ(post("/topic/cancel?" + query), result) << query.substr(0, 80);
  EXPECT_EQ(result_of(h.http("POST", "/topic/cancel?topic=t&id=" + id, "channel=c", {{"Authorization", "Bearer admin"}})),
            "400 E_BAD_ARGUMENT");
  EXPECT_EQ(drain(h, "t", "c"), Texts{"m"});
  EXPECT_EQ(drain(h, "unrouted", "first"), Texts{"m"});
}

TEST_P(Cancel, TheAuditLogHasTheFirstCancelsAndASumOfTheRest) {
  publish("t", Texts(25, "m"));
  const Texts chosen = ids("t");
  for (const std::string& id : chosen) cancel({id});
  EXPECT_EQ(logged("admin_cancel route="), 10);
  EXPECT_EQ(logged("id=" + chosen[0]), 1);
  h.run_for(61'000);
  EXPECT_EQ(logged("admin_cancels route="), 1);
  EXPECT_EQ(logged("repeats=15 cancelled=30"), 1);
}

// These modes answer a publish before its fsync, so its id is known before the message can be read.
TEST_P(Cancel, AnIdCanBeUsedAsSoonAsItsPublishIsAnswered) {
  for (const queue::AckMode mode : {queue::AckMode::write_ack, queue::AckMode::nsq_relaxed}) {
    h.config().queue.publish_ack_mode = mode;
    h.config().queue.relaxed_sync_interval_ms = 1'000;
    ASSERT_TRUE(h.restart());
    const auto fresh = [&] { return std::string(h.http("POST", "/pub?topic=t", "m").header("x-rustqueue-message-id")); };
    EXPECT_EQ(column("/v1/peek?topic=t&channel=c&id=" + fresh()), Texts{"m"});
    EXPECT_EQ(post("/v1/dead-letters/move?topic=t&channel=c&id=" + fresh()), "200");
    const std::string id = fresh();
    EXPECT_EQ(cancel({id}), Texts{"cancelled c=waiting d=waiting"});
    crash();
    EXPECT_EQ(column("/v1/peek?topic=t&channel=d&id=" + id), Texts{});
  }
}

TEST_P(Cancel, ARestoredBrokerGivesNoIdOutAgainAndRefusesALaterTail) {
  publish("t", {"saved"});
  ASSERT_TRUE(h.stop());
  std::vector<std::pair<std::string, std::string>> backup;
  for (const std::string& file : h.disk().files()) backup.emplace_back(file, h.disk().content(file));
  h.run_for(10'000);
  ASSERT_TRUE(h.start());
  const std::string shown = tail();
  publish("t", {"lost"});
  const std::string lost = ids("t").back(), later = tail();
  crash();
  EXPECT_EQ(post("/channel/empty?topic=t&channel=d&tail=" + shown), "200") << "an ordinary restart refuses no tail";

  ASSERT_TRUE(h.stop());
  for (const std::string& file : h.disk().files()) h.disk().remove(file);
  for (const auto& [file, content] : backup) h.disk().put(file, content);
  h.run_for(600'000);
  ASSERT_TRUE(h.start());
  publish("t", {"new"});
  EXPECT_GT(ids("t").back(), lost);
  EXPECT_EQ(cancel({lost}), Texts{"unknown"});
  EXPECT_EQ(post("/channel/empty?topic=t&channel=c&tail=" + later), "409 E_BAD_TAIL");
  EXPECT_EQ(drain(h, "t", "c"), (Texts{"saved", "new"}));
}

}  // namespace
}  // namespace rq::sim
