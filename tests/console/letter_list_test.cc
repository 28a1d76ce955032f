// The list of a Channel's failed jobs, over several Brokers.
#include <deque>
#include <map>
#include <set>

#include "services/rustqueue-console/command_line.h"
#include "tests/console/letters_stage.h"

namespace rq::console {
namespace {

using FailedJobList = WithFailedJobs;

TEST_F(FailedJobList, ItHasTheOldestFirstAndFindsAJobByItsOriginalId) {
  begin_with_channel(3);
  const Texts ids = {fail(2, "first"), fail(0, "second"), fail(1, "third")};
  EXPECT_EQ(column(list(), "jobs", "original_id"), ids);
  EXPECT_EQ(column(list(), "jobs", "error"), (Texts{"first", "second", "third"}));
  const kube::Json row = list("&id=" + ids[1]).at("jobs").at(0);
  EXPECT_EQ(row.at("cause"), "rejected");
  EXPECT_EQ(row.at("deliveries"), 1);
  EXPECT_EQ(row.at("broker"), "b1:4151");
  EXPECT_EQ(column(list("&id=" + ids[1]), "jobs", "error"), Texts{"second"});
  EXPECT_EQ(column(list(fmt::format("&since_ms={}", row.at("failed_at_ms").as_int64())), "jobs", "error"),
            (Texts{"second", "third"}));
}

TEST_F(FailedJobList, PagingVisitsEachOnceWhenAllBrokersShareAMillisecond) {
  begin_with_channel(3);
  for (std::size_t i = 0; i < 3; ++i) pile_up(i, 1);
  for (int round = 0; round < 5; ++round) {
    std::deque<sim::Client> publishers;
    for (int i = 1; i <= 3; ++i)
      ASSERT_TRUE(publishers.emplace_back(*world, *disk, fmt::format("publisher-{}-{}", round, i))
                      .connect(fmt::format("b{}:4151", i), ""));
    for (sim::Client& publisher : publishers)
      publisher.send(sim::http_request("POST", "/mpub?topic=t.c.DLQ", "a\nb\nc\nd\n", {}));
    world->run_for(kSecond);
  }
  std::set<std::string> seen;
  std::map<std::int64_t, std::set<std::string>> brokers_by_ms;
  for (std::string after; seen.empty() || !after.empty();) {
    const kube::Json shown = list("&limit=3&after=" + after);
    for (const kube::Json& row : kube::list_at(shown, {"jobs"})) {
      ASSERT_TRUE(seen.emplace(kube::text_at(row, {"id"})).second);
      brokers_by_ms[row.at("failed_at_ms").as_int64()].emplace(kube::text_at(row, {"broker"}));
    }
    after = kube::text_at(shown, {"next"});
  }
  EXPECT_EQ(seen.size(), 63u);
  EXPECT_TRUE(std::ranges::any_of(brokers_by_ms, [](const auto& each) { return each.second.size() == 3; }));
}

TEST(LetterMerge, ItEndsWhereABrokersPageEndsEarly) {
  const auto broker = [](std::uint64_t node, const std::vector<std::uint64_t>& times_ms, bool goes_on) {
    LetterPage page;
    page.node_id = node;
    if (goes_on) page.next = 99;
    for (const std::uint64_t ms : times_ms) {
      Letter& letter = page.letters.emplace_back();
      letter.id = std::to_string(ms);
      letter.position = page.letters.size();
      letter.timestamp_ns = ms * kMillisecond;
    }
    return BrokerLetters{.broker = "b", .page = page};
  };
  const kube::Json merged = boost::json::parse(letters_json({}, {broker(1, {10, 30}, false), broker(2, {20}, true)}).json);
  EXPECT_EQ(merged.at("jobs").as_array().size(), 2u);
  EXPECT_EQ(merged.at("next"), "20-2-1");
}

TEST_F(FailedJobList, ErrorsAreShownAndLoggedOnlyAfterUnlocking) {
  begin_with_channel(1);
  fail(0, "<b>private\x1b\xff");
  const sim::HttpReply locked = get(kList, {{"Host", "console"}});
  EXPECT_EQ(locked.body.find("private"), std::string::npos);
  EXPECT_TRUE(kube::flag_at(json(locked), {"has_errors"}));
  EXPECT_EQ(logged("b1 bodies_read").size() + logged("console errors_read").size(), 0u);
  EXPECT_EQ(column(list(), "jobs", "error"), Texts{R"(<b>private\x1b\xff)"});
  EXPECT_EQ(logged(R"(console errors_read topic=t channel=c user="" peer=)").size(), 1u);
  EXPECT_TRUE(std::ranges::none_of(log, [](const std::string& line) { return line.find("private") != line.npos; }));
}

TEST_F(FailedJobList, EachMissingBrokerIsNamedWithItsReason) {
  begin_with_channel(5);
  for (std::size_t i = 0; i < 4; ++i) fail(i);
  EXPECT_EQ(at(4, "/topic/delete?topic=t").status, 200);  // Having no such Channel is not a fault.
  brokers[1]->kill();
  brokers[2]->kill();
  brokers[2]->config.security.console_dead_letters = false;
  brokers[2]->boot();
  make_channel(3, "t.c.DLQ", "archive");
  world->run_for(2 * kSecond);
  EXPECT_EQ(total(), 1);
  EXPECT_EQ(column(list(), "missing_brokers", "broker"), (Texts{"b2:4151", "b3:4151", "b4:4151"}));
  EXPECT_EQ(column(list(), "missing_brokers", "reason"), (Texts{"unreachable", "disabled", "consumed"}));
}

TEST_F(FailedJobList, ABadQueryNamesItsArgument) {
  begin_with_channel(1);
  for (const std::string argument : {"id=7", "after=1-2", "after=1-70000-3", "since_ms=-1", "limit=0", "limit=201"}) {
    const sim::HttpReply reply = get(kList + ("&" + argument), page);
    EXPECT_EQ(result(reply), "400 E_QUERY") << argument;
    EXPECT_TRUE(kube::text_at(json(reply), {"detail"}).starts_with(argument.substr(0, argument.find('=')))) << reply.body;
  }
  EXPECT_EQ(result(get("/api/v1/management/dead-letters", page)), "400 E_BAD_TOPIC");
  EXPECT_EQ(result(get(kList, {{"Host", "elsewhere.example"}})), "400 E_ORIGIN");
}

TEST_F(FailedJobList, WithoutItsSwitchTheConsoleHasNoSuchRoutes) {
  begin_with_channel(1);
  EXPECT_EQ(result(post("preview", "{}", page)), "404 E_MANAGEMENT_DISABLED");  // It opens no other change either.
  process->kill();
  options.management->dead_letters = false;
  boot();
  EXPECT_FALSE(kube::flag_at(json(get("/api/v1/management", page)), {"dead_letters"}, true));
  EXPECT_EQ(result(get(kList, page)), "404 E_MANAGEMENT_DISABLED");
  for (const char* route : {"unlock", "dead-letters/preview", "dead-letters/apply"})
    EXPECT_EQ(result(post(route, "{}", page)), "404 E_MANAGEMENT_DISABLED");
}

TEST(DeadLettersFlag, ItHasTheRulesOfManagementButDoesNotTurnThatOn) {
  service::ConsoleLine line;
  line.brokers = "b:1";
  line.dead_letters = "true";
  const ManagementOptions management = service::console_options(line).value().management.value();
  EXPECT_TRUE(management.dead_letters && !management.topics);
  line.users = "ann";
  EXPECT_TRUE(service::console_options(line).error().starts_with("RUSTQUEUE_CONSOLE_MANAGEMENT_USERS needs"));
  line.dead_letters = "yes";
  EXPECT_TRUE(service::console_options(line).error().starts_with("RUSTQUEUE_CONSOLE_DEAD_LETTERS"));
}

}  // namespace
}  // namespace rq::console
