// Retrying and discarding failed jobs: previews, people who get in each other's way, and programs that end in the middle.
#include "tests/console/letters_stage.h"

namespace rq::console {
namespace {

class FailedJobChanges : public WithFailedJobs {
 protected:
  static constexpr std::int64_t kMany = 5'000;  // They take three requests.

  // Starts a retry of all over a slow disk, and returns when its first request is done.
  sim::HttpReply begin_long_retry() {
    pile_up(0, kMany);
    brokers[0]->process().disk().faults.latency_ns_min = brokers[0]->process().disk().faults.latency_ns_max = 50 * kMillisecond;
    sim::HttpReply started = apply(preview("retry"));
    EXPECT_TRUE(world->run_until([&] { return !logged("b1 dead_letters_transferred").empty(); }, 60 * kSecond));
    return started;
  }
};

TEST_F(FailedJobChanges, ChosenJobsGoToTheirOwnBrokersAndAreLogged) {
  begin_with_channel(3);
  for (const std::size_t broker : {0u, 1u, 2u, 2u}) fail(broker);
  const Texts ids = column(list(), "jobs", "id");
  EXPECT_EQ(done(preview("retry", {ids[0], ids[2]})), 2);
  EXPECT_EQ(done(preview("discard", {ids[1]})), 1);
  EXPECT_EQ(column(list(), "jobs", "id"), Texts{ids[3]});
  EXPECT_EQ((std::vector{waiting(0), waiting(1), waiting(2)}), (std::vector<std::int64_t>{1, 0, 1}));
  const Texts lines = logged("console admin_change action=retry topic=t channel=c");
  ASSERT_EQ(lines.size(), 2u);
  EXPECT_NE(lines[0].find(fmt::format(" ids={},{} ", ids[0], ids[2])), std::string::npos) << lines[0];
  EXPECT_TRUE(lines[1].ends_with(R"(phase=ended done=2 results="b1:4151: 1 of 1; b3:4151: 1 of 1")")) << lines[1];
  EXPECT_EQ(logged("b2 admin_change route=\"/v1/manage/dead-letters/purge-ids\" topic=t channel=c id=" + ids[1]).size(), 1u);
}

TEST_F(FailedJobChanges, AllLeavesOutWhatFailsAfterThePreviewEvenAcrossARestart) {
  begin_with_channel(2);
  for (const char* action : {"discard", "retry"}) {
    fail(0);
    const kube::Json offer = preview(action);
    const Texts later = {fail(0), fail(1)};
    brokers[0]->kill();
    brokers[0]->boot();
    world->run_for(2 * kSecond);
    EXPECT_EQ(done(offer), offer.at("total").as_int64());
    EXPECT_EQ(column(list(), "jobs", "original_id"), later);
  }
}

TEST_F(FailedJobChanges, DiscardingAllNeedsTheChannelsName) {
  begin_with_channel(1);
  fail(0);
  kube::Json offer = preview("discard");
  EXPECT_EQ(std::exchange(offer.at("confirmation_required"), "t"), "t/c");
  EXPECT_EQ(result(apply(offer)), "400 E_CONFIRMATION_MISMATCH");
  EXPECT_EQ(total(), 1);
  for (const char* rest : {"", R"(,"ids":[])", R"(,"ids":["7"])", R"(,"all":true,"ids":["0001000000000001"])"}) {
    const std::string body = fmt::format(R"({{"topic":"t","channel":"c","action":"discard"{}}})", rest);
    EXPECT_EQ(result(post("dead-letters/preview", body, page)), "422 E_BAD_BODY") << rest;
  }
}

TEST_F(FailedJobChanges, ADoubleClickAndASecondPersonRetryAJobOnce) {
  begin_with_channel(1);
  fail(0);
  const Texts ids = column(list(), "jobs", "id");
  const kube::Json first = preview("retry", ids);
  const Headers first_page = std::exchange(page, unlock());
  const kube::Json second = preview("retry", ids), all = preview("discard");
  EXPECT_EQ(result(apply(first)), "409 E_ACTION_TOKEN_EXPIRED");  // It belongs to the other session.
  EXPECT_EQ(ended(post("dead-letters/apply", order(first), first_page)).at("done"), 1);
  EXPECT_EQ(ended(post("dead-letters/apply", order(first), first_page)).at("done"), 1);  // It's the same change.
  const sim::HttpReply job = at(0, "/v1/receive?topic=t&channel=c");
  EXPECT_EQ(at(0, "/v1/reject?topic=t&channel=c&receipt=" + job.header("x-rustqueue-receipt")).status, 200);
  world->run_for(2 * kSecond);
  EXPECT_EQ(done(second) + done(all), 0);
  EXPECT_EQ(total(), 1);
}

TEST_F(FailedJobChanges, OneRunsAtATimeAndAReloadedPageFindsIt) {
  begin_with_channel(2);
  fail(1);
  const kube::Json other = preview("discard");
  const sim::HttpReply started = begin_long_retry();
  EXPECT_EQ(result(apply(other)), "409 E_CHANGE_RUNNING");
  EXPECT_EQ(progress().at("id"), json(started).at("change").at("id"));
  EXPECT_EQ(ended(started).at("done"), kMany + 1);
  EXPECT_TRUE(progress().is_null());
  EXPECT_EQ(waiting(0), kMany);
  EXPECT_EQ(done(other), 0);
}

TEST_F(FailedJobChanges, AConsoleThatCrashesLeavesTheRestListed) {
  begin_with_channel(1);
  const sim::HttpReply started = begin_long_retry();
  process->kill();
  boot();
  EXPECT_EQ(logged("console admin_change").size(), 1u);
  EXPECT_TRUE(progress(kube::text_at(json(started), {"change", "id"})).is_null());
  EXPECT_EQ(result(post("dead-letters/preview", "{}", page)), "401 E_MANAGEMENT_LOCKED");
  page = unlock();
  EXPECT_GT(done(preview("retry")), 0);
  EXPECT_EQ(waiting(0), kMany);
  EXPECT_EQ(total(), 0);
}

TEST_F(FailedJobChanges, AConsoleThatIsStoppedLogsHowFarItCame) {
  begin_with_channel(1);
  begin_long_retry();
  process->request_stop();
  world->run_for(6 * kSecond);
  EXPECT_EQ(process->ended.value().status, 0);
  EXPECT_TRUE(logged("console admin_change").at(1).ends_with("of 5000, the Console was stopped\""));
}

TEST_F(FailedJobChanges, ABrokerThatCrashesIsReportedAndLosesNothing) {
  begin_with_channel(2);
  fail(1);
  const sim::HttpReply started = begin_long_retry();
  world->run_for(80 * kMillisecond);
  brokers[0]->kill();
  brokers[0]->process().disk().power_loss();
  const kube::Json parts = ended(started).at("brokers");
  EXPECT_TRUE(parts.at(0).at("error").is_string() && parts.at(0).at("in_doubt").as_bool()) << parts;
  EXPECT_TRUE(parts.at(1).at("error").is_null() && parts.at(1).at("done") == 1) << parts;
  brokers[0]->boot();
  world->run_for(30 * kSecond);
  EXPECT_GT(done(preview("retry")), 0);
  EXPECT_NEAR(static_cast<double>(waiting(0)), kMany + 512, 512);  // A crash can repeat one batch.
  EXPECT_EQ(total(), 0);
}

TEST_F(FailedJobChanges, WithOneBrokerDownTheOthersJobsAreRetried) {
  begin_with_channel(2);
  fail(0);
  fail(1);
  const Texts ids = column(list(), "jobs", "id");
  brokers[0]->kill();
  EXPECT_TRUE(preview("retry", {ids[0]}).at("action_token").is_null());
  const kube::Json offer = preview("retry");
  EXPECT_EQ(column(offer, "missing_brokers", "broker"), Texts{"b1:4151"});
  brokers[0]->boot();
  world->run_for(2 * kSecond);
  EXPECT_EQ(done(offer), 1);
  EXPECT_EQ(column(list(), "jobs", "id"), Texts{ids[0]});
}

TEST_F(FailedJobChanges, NothingChangesFromElsewhereOrWithoutItsTokens) {
  begin_with_channel(1);
  fail(0);
  const kube::Json offer = preview("discard");
  const auto with = [&](std::string_view name, std::string_view value) {
    Headers headers = page;
    std::ranges::find(headers, name, &Headers::value_type::first)->second = value;
    return headers;
  };
  for (const char* route : {"dead-letters/preview", "dead-letters/apply"}) {
    EXPECT_EQ(result(post(route, order(offer), with("Origin", "http://elsewhere.example"))), "400 E_ORIGIN");
    EXPECT_EQ(result(post(route, order(offer), with("Cookie", "a=b"))), "401 E_MANAGEMENT_LOCKED");
    EXPECT_EQ(result(post(route, order(offer), with("X-RustQueue-CSRF", "guess"))), "401 E_MANAGEMENT_LOCKED");
    EXPECT_EQ(result(post(route, order(offer), with("Content-Type", "text/plain"))), "415 E_CONTENT_TYPE");
    EXPECT_EQ(get("/api/v1/management/" + std::string(route), page).status, 405);
  }
  EXPECT_EQ(result(post("dead-letters/apply", R"({"confirmation":"t/c"})", page)), "409 E_ACTION_TOKEN_EXPIRED");
  EXPECT_EQ(total(), 1);
  EXPECT_EQ(logged("console admin_change"), Texts{});
}

TEST_F(FailedJobChanges, OnlyListedUsersSeeErrorsAndChangeJobsUnderTheirName) {
  begin_with_channel(1);
  fail(0);
  process->kill();
  options.management->user_header = "X-User";
  options.management->users = {"support"};
  boot();
  page = unlock({{"X-User", "visitor"}});
  EXPECT_EQ(column(list(), "jobs", "error"), Texts{""});
  EXPECT_EQ(preview("retry").at("code"), "E_MANAGEMENT_LOCKED");
  page = unlock({{"X-User", "support"}});
  EXPECT_EQ(done(preview("retry")), 1);
  EXPECT_EQ(logged(R"(console admin_change action=retry topic=t channel=c user="support")").size(), 2u);
}

TEST_F(FailedJobChanges, AnIdIsRefusedWhileTwoBrokersCouldOwnIt) {
  begin_with_channel(1);
  const auto usual = adapt;
  adapt = [&](broker::Config& config, sim::SimDisk& own) {
    usual(config, own);
    config.node.id = 1;
  };
  add_broker();
  process->kill();
  boot();
  page = unlock();
  fail(0);
  fail(1);
  EXPECT_EQ(preview("discard", {column(list(), "jobs", "id").at(0)}).at("code"), "E_NODE_ID_SHARED");
}

}  // namespace
}  // namespace rq::console
