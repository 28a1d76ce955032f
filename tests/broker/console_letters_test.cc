// The routes through which the Console lists, redrives and purges dead letters.
#include <fmt/format.h>

#include <algorithm>

#include "core/config/config_notes.h"
#include "tests/broker/on_call.h"

namespace rq::sim {
namespace {

class ConsoleLetters : public testing::Test, public OnCall {
 protected:
  static constexpr const char* kChanges[] = {"/redrive", "/purge", "/redrive-ids", "/purge-ids"};

  ConsoleLetters() {
    h.disk().put("tokens/console", "console");
    security().console_token_file = "tokens/console";
    security().console_dead_letters = true;
    EXPECT_TRUE(h.restart());
    create("t", {"c"});
  }
  broker::Config::Security& security() { return h.config().security; }

  // Rejects the Channel's next message, and returns its id.
  std::string reject(std::string_view topic = "t", std::string_view channel = "c") {
    Client& consumer = h.consumer(topic, channel, 1, R"({"feature_negotiation":true,"reject":true})");
    std::string id = consumer.message().value().id;
    consumer.send("RDY 0\nREJ " + id + " 0 private error\n");
    h.run_for(2'000);
    consumer.close();
    return id;
  }
  std::string fail(std::string_view topic = "t", std::string_view channel = "c") {
    publish(topic, {"private body"});
    return reject(topic, channel);
  }
  HttpReply ask(std::string_view route, std::string_view query, const std::string& token = "console") {
    return h.http(route.empty() ? "GET" : "POST", fmt::format("/v1/manage/dead-letters{}?{}", route, query), "",
                  {{"Authorization", "Bearer " + token}});
  }
  boost::json::array listed(const std::string& more = "") {
    return json_of(ask("", "topic=t&channel=c" + more)).at("messages").as_array();
  }
  std::string own_id() { return std::string(listed().at(0).at("id").as_string()); }
  void expect_all(int status, const std::string& token) {
    EXPECT_EQ(ask("", "topic=t&channel=c", token).status, status) << token;
    for (const char* route : kChanges) EXPECT_EQ(ask(route, "topic=t&channel=c", token).status, status) << route << " " << token;
  }
  bool logged(std::string_view event, std::string_view fields) {
    return std::ranges::any_of(
        h.log, [&](const std::string& line) { return line.find(event) != line.npos && line.find(fields) != line.npos; });
  }
};

TEST_F(ConsoleLetters, TheyAreClosedWithoutTheirOwnSwitch) {
  security().console_dead_letters = false;
  security().console_errors = true;
  for (const bool management : {false, true}) {
    security().console_management_enabled = management;
    ASSERT_TRUE(h.restart());
    for (const char* token : {"console", "admin"}) expect_all(404, token);
  }
}

TEST_F(ConsoleLetters, TheyTakeOnlyTheConsoleTokenWhichOpensNothingElse) {
  fail();
  for (const char* token : {"admin", "wrong", ""}) expect_all(401, token);
  EXPECT_EQ(h.http("GET", "/v1/dead-letters?topic=t&channel=c", "", {{"Authorization", "Bearer console"}}).status, 401);
  EXPECT_EQ(h.http("POST", "/v1/manage/topics/delete", "", {{"Authorization", "Bearer console"}}).status, 404);
  EXPECT_EQ(listed().size(), 1u);
}

TEST_F(ConsoleLetters, WithoutAConsoleTokenTheyAreAsOpenAsAdministration) {
  security().console_token_file.reset();
  ASSERT_TRUE(h.restart());
  expect_all(403, "");
  EXPECT_TRUE(broker::doubts(h.config()).at(0).starts_with("security.console_dead_letters needs security.console_token_file"));
  security().admin_token_file.reset();
  ASSERT_TRUE(h.restart());
  EXPECT_EQ(ask("", "topic=t&channel=c", "").status, 200);
}

TEST_F(ConsoleLetters, NoBodyIsShownAndAnErrorNeedsTheSecondSwitch) {
  fail();
  const auto shows = [&](const std::string& more, std::string_view text) {
    EXPECT_TRUE(h.restart());
    return ask("", "topic=t&channel=c" + more).body.find(text) != std::string::npos;
  };
  EXPECT_FALSE(shows("&errors=true", "private"));
  EXPECT_FALSE(logged("bodies_read", ""));
  security().console_errors = true;
  EXPECT_FALSE(shows("", "private"));
  EXPECT_TRUE(shows("&errors=true", "private error"));
  EXPECT_TRUE(logged("bodies_read", "token=console"));
  EXPECT_FALSE(shows("&errors=true", "body_base64"));
  EXPECT_EQ(ask("", "topic=t&channel=c&body_bytes=100").status, 400);
  security().admin_token_file.reset();  // Now it shows no bodies.
  EXPECT_FALSE(shows("&errors=true", "private"));
}

TEST_F(ConsoleLetters, AnotherChannelsLettersAreOutOfReach) {
  create("a.b", {"c"});
  fail("a.b", "c");
  EXPECT_EQ(ask("", "topic=a&channel=b.c").status, 404);
  EXPECT_EQ(ask("/purge", "topic=a&channel=b.c").status, 404);
  create("a", {"b.c"});
  for (const char* route : {"", "/redrive", "/purge"}) EXPECT_EQ(ask(route, "topic=a&channel=b.c").status, 409) << route;
  fail();
  EXPECT_EQ(post("/channel/delete?topic=t&channel=c"), "200");
  EXPECT_EQ(ask("/purge", "topic=t&channel=c").status, 404);
  EXPECT_EQ(ids("a.b.c.DLQ").size() + ids("t.c.DLQ").size(), 2u);
}

TEST_F(ConsoleLetters, ViaAndWithRefusedAreRefused) {
  fail();
  for (const char* route : {"", "/redrive", "/purge"}) EXPECT_EQ(ask(route, "topic=t&channel=c&via=x").status, 400) << route;
  EXPECT_EQ(ask("/purge", "topic=t&channel=c&with_refused=true").status, 400);
  EXPECT_EQ(ask("/purge-ids", "topic=t&channel=c&with_refused=true&id=" + own_id()).status, 400);
  EXPECT_EQ(listed().size(), 1u);
}

TEST_F(ConsoleLetters, ARepeatedChangeLeavesTheJobsNextFailureAlone) {
  const std::string original = fail(), letter = own_id(), tail_before = tail();
  EXPECT_EQ(listed("&id=" + original).size(), 1u);
  EXPECT_EQ(ask("/redrive-ids", "topic=t&channel=c&id=" + letter).status, 200);
  EXPECT_TRUE(logged("admin_change", "topic=t channel=c id=" + letter));
  reject();
  for (const std::string& id : {letter, original}) EXPECT_EQ(ask("/redrive-ids", "topic=t&channel=c&id=" + id).status, 404);
  EXPECT_EQ(json_of(ask("/redrive", "topic=t&channel=c&tail=" + tail_before)).at("moved"), 0);
  EXPECT_EQ(std::string(listed().at(0).at("first_id").as_string()), original);
}

// Such a job may have failed after the preview, although its id is below the tail.
TEST_F(ConsoleLetters, AJobWhoseMoveIsRefusedIsNotRevived) {
  h.config().queue.max_topics = 1;
  ASSERT_TRUE(h.restart());
  fail();
  EXPECT_EQ(json_of(ask("", "topic=t&channel=c")).at("pending"), 1);
  EXPECT_FALSE(json_of(ask("/redrive", "topic=t&channel=c")).as_object().contains("revived"));
  EXPECT_EQ(object("POST", "/v1/dead-letters/redrive?topic=t&channel=c").at("revived"), 1);
}

TEST_F(ConsoleLetters, TheCursorOrdersByMillisecondNodeAndPosition) {
  fail();
  fail();
  const boost::json::value first = listed().at(0);
  const auto after = [&](int node, std::int64_t position) {
    const std::int64_t ms = first.at("timestamp_ns").as_int64() / kMillisecond;
    return listed(fmt::format("&after_ms={}&after_node={}&after_position={}", ms, node, position)).size();
  };
  EXPECT_EQ(after(0, 99), 2u);
  EXPECT_EQ(after(1, 0), 2u);
  EXPECT_EQ(after(1, first.at("position").as_int64()), 1u);
  EXPECT_EQ(after(2, 0), 1u);
}

}  // namespace
}  // namespace rq::sim
