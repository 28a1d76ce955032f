// Who may ask for a job's state, and what they see.
#include <fmt/format.h>

#include "core/users/users.h"
#include "core/wire/whereabouts.h"
#include "tests/broker/pull_fixture.h"

namespace rq::sim {
namespace {

// The statuses without a token and with the admin's, first for one Channel and then for all.
TEST(FindAccess, FollowsTheRightToReceive) {
  struct Case {
    bool pulling, admin_token, console_token, publish_token, auth_server;
    std::vector<int> statuses;
  };
  const Case cases[] = {
      {true, false, false, false, false, {200, 200, 200, 200}}, {true, true, false, false, false, {200, 200, 200, 200}},
      {true, true, true, false, false, {200, 200, 401, 200}},   {false, true, true, false, false, {401, 200, 401, 200}},
      {true, true, false, true, false, {401, 200, 401, 200}},   {true, true, false, false, true, {401, 200, 401, 200}},
      {true, true, true, false, true, {401, 200, 401, 200}},    {true, false, false, false, true, {403, 403, 401, 401}},
  };
  for (const Case& each : cases) {
    BrokerHarness h;
    h.config().queue.http_consumers = each.pulling;
    for (const std::string name : {"admin", "console", "publish"}) h.disk().put(name, name + "-secret");
    if (each.admin_token) h.config().security.admin_token_file = "admin";
    if (each.console_token) h.config().security.console_token_file = "console";
    if (each.publish_token) h.config().security.publish_token_file = "publish";
    if (each.auth_server) h.config().security.auth_http_addresses = {"127.0.0.1:1"};
    h.disk().put("topics.toml", "[[topics]]\nname = 't'\nchannels = ['c']");
    h.config().queue.topics_file = "topics.toml";
    ASSERT_TRUE(h.start());
    h.run_for(100);
    std::vector<int> statuses;
    for (const std::string channel : {"&channel=c", ""})
      for (const char* token : {"", "admin-secret"})
        statuses.push_back(
            h.http("GET", "/v1/find?topic=t&id=0001000000000001" + channel, "", {{"X-RustQueue-Token", token}}).status);
    EXPECT_EQ(statuses, each.statuses) << &each - cases;
    EXPECT_EQ(h.http("GET", "/v1/find?id=0001000000000001").status, each.statuses[2]) << &each - cases;
  }
}

TEST_F(Pulling, AUserFindsAJobOnlyInTheChannelsOfItsGrantAndCreatesNoOtherTopic) {
  const auto user = [](const std::string& name, std::string_view grant) {
    return fmt::format("[[users]]\nname = '{}'\ntokens = ['{}']\n{}\n", name, users::hash_text(users::digest_of(name)), grant);
  };
  h.disk().put("users.toml",
               user("shop", "publish = ['t']") + user("billing", "subscribe = ['t/c']") + user("all", "subscribe = ['t/*']"));
  h.config().security.users_file = "users.toml";
  ASSERT_TRUE(h.start());
  const auto as = [this](const std::string& name, std::string_view method, const std::string& target,
                         std::string_view body = "") { return h.http(method, target, body, {{"X-RustQueue-Token", name}}); };
  for (const char* name : {"", "shop"}) EXPECT_GE(as(name, "POST", "/v1/receive?topic=t&channel=c&wait=0").status, 401);
  EXPECT_EQ(as("billing", "POST", "/v1/receive?topic=t&channel=other&wait=0").status, 403);
  EXPECT_FALSE(h.broker().engine().has_topic("t"));
  EXPECT_EQ(as("billing", "POST", "/v1/receive?topic=t&channel=c&wait=0").status, 204);
  EXPECT_EQ(as("all", "POST", "/v1/receive?topic=t&channel=other&wait=0").status, 204);

  const std::string id = field(boost::json::parse(as("shop", "POST", "/pub?topic=t&ids=true", "private").body), "first_id");
  const std::string find = "/v1/find?topic=t&id=" + id;
  const HttpReply own = as("billing", "GET", find + "&channel=c");
  EXPECT_EQ(wire::read_whereabouts(own.body).value().channels.at(0).state, "waiting");
  for (const char* hidden : {"other", "private"}) EXPECT_EQ(own.body.find(hidden), std::string::npos) << own.body;
  for (const char* more : {"", "&channel=other", "&channel=", "&channel=other&channel=c"})
    EXPECT_EQ(as("billing", "GET", find + more).status, 403) << more;
  EXPECT_EQ(as("billing", "GET", find + "&channel=c&channel=other").body.find("other"), std::string::npos);
  EXPECT_EQ(as("shop", "GET", find + "&channel=c").status, 403);
  EXPECT_EQ(wire::read_whereabouts(as("all", "GET", find).body).value().channels.size(), 2u);
  for (const char* name : {"", "shop", "billing", "all"})
    for (const char* more : {"", "&channel=c", "&topic="})
      EXPECT_GE(as(name, "GET", "/v1/find?id=" + id + more).status, 400) << name;
}

TEST_F(Pulling, WithoutATopicAFindNamesTheOneThatHasTheJob) {
  start();
  const auto publish = [this](const std::string& topic) {
    return field(boost::json::parse(h.http("POST", "/pub?ids=true&topic=" + topic, "job").body), "first_id");
  };
  const auto find = [this](const std::string& id) {
    return wire::read_whereabouts(h.http("GET", "/v1/find?id=" + id).body).value();
  };
  const std::string before = publish("a"), failed = publish("t"), after = publish("z");
  ASSERT_EQ(answer("reject", receive()).status, 200);
  h.run_for(1'000);
  EXPECT_EQ(find(before).topic, "a");
  EXPECT_EQ(find(after).topic, "z");
  const wire::Whereabouts job = find(failed);
  EXPECT_EQ(job.topic, "t");
  EXPECT_EQ(job.channels.at(0).state, "dead_letter");
  EXPECT_EQ(find(job.channels.at(0).letter_ids.at(0)).id, failed);

  h.http("POST", "/topic/delete?topic=z");
  EXPECT_EQ(find(after).topic, "");
  EXPECT_TRUE(find(after).channels.empty());
}

}  // namespace
}  // namespace rq::sim
