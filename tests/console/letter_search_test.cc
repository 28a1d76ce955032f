// Failed jobs by their error, and changes of "all" that cover exactly what a list has shown.
#include "core/queue/jobs/letter_search.h"

#include "tests/console/letters_stage.h"

namespace rq::console {
namespace {

class SearchedJobs : public WithFailedJobs {
 protected:
  sim::HttpReply preview_shown(const char* action, const kube::Json& listed, boost::json::object body = {}) {
    body.insert({{"topic", "t"}, {"channel", "c"}, {"action", action}, {"all", true}, {"shown", listed.at("shown")}});
    return post("dead-letters/preview", boost::json::serialize(body), page);
  }
  // That many jobs fail at once.
  void fail_many(std::size_t broker, std::size_t count, std::string_view error) {
    publish(broker, "t", count);
    for (std::size_t left = count; left > 0; --left) {
      const std::string receipt = at(broker, "/v1/receive?topic=t&channel=c").header("x-rustqueue-receipt");
      ASSERT_EQ(at(broker, "/v1/reject?topic=t&channel=c&receipt=" + receipt, error).status, 200);
    }
    world->run_for(2 * kSecond);
  }
};

TEST(ErrorPatterns, HideIdsButNotStatuses) {
  EXPECT_EQ(queue::error_pattern("HTTP 500 for user 48213, order a7f3c9"), "HTTP 500 for user *, order *");
  EXPECT_EQ(queue::error_pattern("用户 12345 不存在"), "用户 * 不存在");
  EXPECT_EQ(queue::error_pattern(""), "");
}

TEST_F(SearchedJobs, AreFoundAndGroupedOnAllBrokers) {
  begin_with_channel(2);
  fail(0, "no user 10001");
  fail(1, "HTTP 500");
  fail(1, "no user 10002");
  fail(0, "");
  fail(0, "No User 10003 & more");
  EXPECT_EQ(column(list("&error=NO%20USER"), "jobs", "error"), (Texts{"no user 10001", "no user 10002", "No User 10003 & more"}));
  EXPECT_EQ(column(list("&error=%26"), "jobs", "error"), Texts{"No User 10003 & more"});

  const kube::Json first = list("&error=user&count=true&limit=1");
  EXPECT_EQ(first.at("matching"), 3);
  EXPECT_EQ(first.at("total"), 5);
  EXPECT_EQ(column(list(fmt::format("&error=user&limit=1&after={}", kube::text_at(first, {"next"}))), "jobs", "error"),
            Texts{"no user 10002"});

  const kube::Json groups = list("&count=true").at("groups");
  ASSERT_EQ(groups.as_array().size(), 4u);
  EXPECT_EQ(groups.at(0).at("error"), "no user *");
  for (const kube::Json& group : groups.as_array())
    EXPECT_EQ(list(fmt::format("&group={}", kube::text_at(group, {"id"}))).at("jobs").as_array().size(), group.at("count"));
  EXPECT_EQ(groups.at(0).at("count"), 2);
}

TEST_F(SearchedJobs, MatchInAnyCaseAndAlphabetButOnlyLiterally) {
  begin_with_channel(1);
  fail(0, "CAFÉ (a.b");
  fail(0, "ОШИБКА axb");
  EXPECT_EQ(column(list("&error=caf%C3%A9"), "jobs", "error"), Texts{"CAFÉ (a.b"});
  EXPECT_EQ(column(list("&error=%D0%BE%D1%88"), "jobs", "error"), Texts{"ОШИБКА axb"});
  EXPECT_EQ(column(list("&error=a.b"), "jobs", "error"), Texts{"CAFÉ (a.b"});
  EXPECT_EQ(column(list("&error=%28"), "jobs", "error"), Texts{"CAFÉ (a.b"});
  EXPECT_EQ(column(list("&error=%FF"), "jobs", "error"), Texts{});
}

TEST_F(SearchedJobs, NeedAnUnlockedPageAndABrokerThatMayShowErrors) {
  begin_with_channel(1);
  fail(0);
  const Headers locked = {{"Host", "console:4180"}};
  EXPECT_EQ(result(get(kList + std::string("&error=private"), locked)), "401 E_MANAGEMENT_LOCKED");
  const kube::Json counted = json(get(kList + std::string("&count=true"), locked));
  EXPECT_TRUE(counted.at("matching") == 1 && counted.at("groups").as_array().empty()) << counted;
  EXPECT_EQ(result(get(kList + std::string("&group=7"), page)), "400 E_QUERY");
  EXPECT_EQ(result(get(kList + ("&error=" + std::string(257, 'x')), page)), "400 E_QUERY");

  brokers[0]->process().kill();
  brokers[0]->config.security.console_errors = false;
  brokers[0]->process().start();
  world->run_for(10 * kSecond);
  EXPECT_EQ(column(list("&error=private"), "missing_brokers", "reason"), Texts{"errors_hidden"});
  const kube::Json hidden = list("&count=true");
  EXPECT_TRUE(hidden.at("matching") == 1 && hidden.at("groups").as_array().empty()) << hidden;
}

TEST_F(SearchedJobs, AreFoundBehindManyOthers) {
  begin_with_channel(1);
  pile_up(0, 20'000);
  fail(0, "the needle");
  EXPECT_EQ(column(list("&error=needle"), "jobs", "error"), Texts{"the needle"});
  const kube::Json all = list("&count=true");
  EXPECT_TRUE(all.at("matching") == 20'001 && all.at("counted_all") == true && all.at("ungrouped") == 0) << all.at("groups");
}

TEST_F(SearchedJobs, DiscardingAllSparesWhatHasFailedSinceTheList) {
  begin_with_channel(2);
  for (int job = 0; job < 3; ++job) fail(0, "seen");
  const kube::Json listed = list();
  fail(0, "unseen");
  fail(1, "unseen");
  const kube::Json offer = json(preview_shown("discard", listed));
  EXPECT_EQ(offer.at("total"), 3);
  EXPECT_EQ(done(offer), 3);
  EXPECT_EQ(column(list(), "jobs", "error"), (Texts{"unseen", "unseen"}));
}

TEST_F(SearchedJobs, RetryingAllOfASearchTakesOnlyItsMatchesOverSeveralPages) {
  begin_with_channel(2);
  fail(0, "bad address");
  fail_many(0, 300, "timeout");
  fail(1, "timeout");
  fail(1, "bad address");
  const kube::Json listed = list("&error=timeout&count=true");
  fail(0, "timeout, but later");
  const kube::Json offer = json(preview_shown("retry", listed, {{"error", "timeout"}}));
  EXPECT_EQ(offer.at("total"), 301);
  EXPECT_EQ(done(offer), 301);
  EXPECT_EQ(waiting(0) + waiting(1), 301);
  EXPECT_EQ(column(list(), "jobs", "error"), (Texts{"bad address", "bad address", "timeout, but later"}));
  for (const std::string& line : log) EXPECT_FALSE(line.contains("timeout")) << line;
}

TEST_F(SearchedJobs, AllIsRefusedWithAnotherFilterThanThatOfItsList) {
  begin_with_channel(1);
  fail(0, "timeout");
  const kube::Json listed = list("&error=timeout&count=true");
  EXPECT_EQ(result(preview_shown("discard", listed)), "409 E_LIST_OUTDATED");
  EXPECT_EQ(result(preview_shown("discard", listed, {{"error", "time"}})), "409 E_LIST_OUTDATED");
  EXPECT_EQ(result(preview_shown("discard", listed, {{"error", 7}})), "422 E_BAD_BODY");
  EXPECT_EQ(result(preview_shown("discard", list("&error=timeout"), {{"error", "timeout"}})), "409 E_LIST_OUTDATED");
}

}  // namespace
}  // namespace rq::console
