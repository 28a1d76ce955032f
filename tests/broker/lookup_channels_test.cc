// What nsqlookupd servers know of a Topic that is new here.
#include <algorithm>

#include "sim/kit/web_server.h"
#include "tests/broker/lookup_support.h"

namespace rq::broker::test {
namespace {

// The durable Channels that the servers know of a new Topic are made, with everything in them.
TEST_F(Lookup, ANewTopicGetsTheChannelsThatTheServersKnow) {
  sim::WebServer http{h.world(), disk, "lookup-http", "127.0.0.1:4161"};
  const char* channels = R"({"channels":["one","two","brief#ephemeral","no name!"]})";
  http.answer = [&](const std::string& head) {
    if (head.starts_with("GET /channels?topic=known HTTP/1.1\r\n")) return sim::WebServer::document(channels);
    if (head.starts_with("GET /channels?topic=e%23ephemeral ")) return sim::WebServer::document(R"({"channels":["c"]})");
    return sim::WebServer::document(R"({"channels":[]})");
  };
  first.start();
  http.start();
  ASSERT_TRUE(h.start());
  h.run_for(100);
  ASSERT_EQ(h.publish("known", "x"), "OK");
  ASSERT_TRUE(shows(first, {"known", "known one", "known two"}));
  EXPECT_EQ(channel_stat(h, "known", "one", "depth"), 1);
  EXPECT_EQ(channel_stat(h, "known", "two", "depth"), 1) << "of the bootstrap window";
  ASSERT_EQ(h.publish("unknown", "x"), "OK");
  ASSERT_EQ(h.publish("e#ephemeral", "x"), "OK");
  ASSERT_TRUE(shows(first, {"known", "known one", "known two", "unknown", "e#ephemeral", "e#ephemeral c"}));
  EXPECT_EQ(http.heads.size(), 3u);
  ASSERT_TRUE(h.restart());
  ASSERT_TRUE(h.run_until([&] { return logged("nsqlookupd_registered") == 2; }));
  h.run_for(1'000);
  EXPECT_EQ(http.heads.size(), 3u) << "a Topic that was there is not new";
}

TEST_F(Lookup, EphemeralChannelsConsumeNothingThatAChannelOfTheServersMayNeed) {
  h.config().queue.ephemeral_channels_consume = true;
  sim::WebServer http{h.world(), disk, "lookup-http", "127.0.0.1:4161"};
  const char* answer = "no JSON";
  http.answer = [&](const std::string&) { return sim::WebServer::document(answer); };
  ASSERT_TRUE(h.start());
  h.http("POST", "/topic/create?topic=t");
  ASSERT_TRUE(h.restart());  // A new Topic would get the missing Channel.
  Client& reader = h.consumer("t", "c#ephemeral");
  ASSERT_EQ(h.publish("t", "x"), "OK");
  reader.fin(reader.message().value().id);
  const auto kept = [&] {
    h.run_for(35'000);
    return h.http("GET", "/v1/stats").body.find(R"("unrouted_depth":1)") != std::string::npos;
  };
  EXPECT_TRUE(kept()) << "no server is connected";
  first.start();
  http.start();
  EXPECT_TRUE(kept()) << "the server cannot say";
  answer = R"({"channels":["elsewhere"]})";
  EXPECT_TRUE(kept()) << "a Channel is missing";
  answer = R"({"channels":["c#ephemeral"]})";
  EXPECT_FALSE(kept());
}

// An ephemeral Topic has no window to look back into: it keeps its messages until the servers have said which Channels they know.
TEST_F(Lookup, ANewEphemeralTopicKeepsItsMessagesForEveryChannelThatTheServersKnow) {
  h.config().network.nsqlookupd_tcp_addresses = {kFirstLookupd, kSecondLookupd};
  sim::WebServer http{h.world(), disk, "lookup-http", "127.0.0.1:4161"}, late{h.world(), disk, "lookup-http-2", "127.0.0.1:4261"};
  http.answer = [](const std::string&) { return sim::WebServer::document(R"({"channels":["one","two"]})"); };
  late.answer = [](const std::string&) { return std::string(); };  // never
  LookupServer slow{h.world(), disk, "lookup-3", kSecondLookupd, 4261};
  first.start();
  slow.start();
  http.start();
  late.start();
  ASSERT_TRUE(h.start());
  ASSERT_TRUE(h.run_until([&] { return logged("nsqlookupd_registered") == 2; }, 3'000));
  Client& reader = h.connect();
  reader.sub("e#ephemeral", "reader");  // it makes the Topic
  ASSERT_EQ(h.publish("e#ephemeral", "x"), "OK");
  ASSERT_TRUE(h.run_until([&] { return h.broker().engine().has_channel("e#ephemeral", "two"); }, 3'000));
  for (const char* channel : {"one", "two", "reader"}) EXPECT_EQ(channel_stat(h, "e#ephemeral", channel, "depth"), 1) << channel;
  EXPECT_TRUE(h.broker().engine().opening("e#ephemeral")) << "the second server may know more";
  ASSERT_TRUE(h.run_until([&] { return !h.broker().engine().opening("e#ephemeral"); }, 7'000));
  EXPECT_EQ(logged("nsqlookupd_query_failed"), 1u);
  Client& other = h.connect();
  other.sub("e#ephemeral", "other");
  EXPECT_RESPONSE(other, "OK");
  EXPECT_EQ(channel_stat(h, "e#ephemeral", "other", "depth"), 0) << "as in nsqd, a later one starts empty";
}

// As nsqd does: where a server can be asked is known from its last identity.
TEST_F(Lookup, ATopicThatComesWhileARegistrationIsLostGetsTheChannelsToo) {
  sim::WebServer http{h.world(), disk, "lookup-http", "127.0.0.1:4161"};
  http.answer = [](const std::string&) { return sim::WebServer::document(R"({"channels":["one"]})"); };
  first.start();
  http.start();
  ASSERT_TRUE(h.start());
  h.run_for(100);
  first.stop();
  h.run_for(100);
  ASSERT_EQ(logged("nsqlookupd_lost"), 1u);
  ASSERT_EQ(h.publish("known", "x"), "OK");
  EXPECT_TRUE(h.run_until([&] { return h.broker().engine().has_channel("known", "one"); }, 3'000));
}

TEST_F(Lookup, ATopicThatComesBeforeTheFirstRegistrationGetsTheChannelsToo) {
  sim::WebServer http{h.world(), disk, "lookup-http", "127.0.0.1:4161"};
  http.answer = [](const std::string&) { return sim::WebServer::document(R"({"channels":["one"]})"); };
  http.start();
  ASSERT_TRUE(h.start());
  ASSERT_TRUE(h.run_until([&] { return logged("nsqlookupd_lost") == 1; }, 3'000));
  ASSERT_EQ(h.publish("known", "x"), "OK");
  h.run_for(200);
  EXPECT_TRUE(http.heads.empty());
  first.start();
  EXPECT_TRUE(h.run_until([&] { return h.broker().engine().has_channel("known", "one"); }, 20'000));
}

TEST_F(Lookup, WhatCannotSayTheChannelsOfATopicIsLeftAlone) {
  sim::WebServer http{h.world(), disk, "lookup-http", "127.0.0.1:4161"};
  first.start();
  ASSERT_TRUE(h.start());
  h.run_for(100);
  ASSERT_EQ(h.publish("refused", "x"), "OK");
  h.run_for(500);
  http.start();
  const std::pair<const char*, std::string> answers[] = {
      {"silence", ""},
      {"status 404", sim::WebServer::status(404)},
      {"no usable answer", "NSQ\r\n\r\n"},
      {"value of the wrong type", sim::WebServer::document(R"({"channels":[1]})")},
      {"channels", sim::WebServer::document("{}")},
  };
  int next = 0;
  for (const auto& [reason, answer] : answers) {
    http.answer = [&, text = answer](const std::string&) { return text; };
    ASSERT_EQ(h.publish(fmt::format("t{}", next++), "x"), "OK");
    const std::string_view wanted = answer.empty() ? "timed out" : reason;
    const auto names_it = [topic = fmt::format("topic=\"t{}\"", next - 1)](const std::string& line) {
      return line.find(topic) != line.npos;
    };
    ASSERT_TRUE(h.run_until([&] { return std::ranges::any_of(h.log, names_it); })) << reason;
    EXPECT_NE(std::ranges::find_if(h.log, names_it)->find(wanted), std::string::npos) << reason;
  }
  EXPECT_TRUE(shows(first, {"refused", "t0", "t1", "t2", "t3", "t4"}));
  EXPECT_EQ(h.publish("refused", "x"), "OK");
}

TEST_F(Lookup, AFailedQuestionIsRepeatedButBringsNoDeletedChannelBack) {
  sim::WebServer http{h.world(), disk, "lookup-http", "127.0.0.1:4161"};
  http.answer = [](const std::string&) { return sim::WebServer::status(500); };
  first.start();
  http.start();
  ASSERT_TRUE(h.start());
  h.run_for(100);
  for (int i = 0; i < 10; ++i) ASSERT_EQ(h.publish(fmt::format("t{}", i), "x"), "OK");
  for (const char* target : {"create?topic=t0&channel=c", "create?topic=t0&channel=old", "delete?topic=t0&channel=old"}) {
    h.run_for(15'000);
    ASSERT_EQ(h.http("POST", std::string("/channel/") + target).status, 200);
  }
  EXPECT_LE(http.heads.size(), 10u + 6u) << "one at a time, with growing pauses";
  http.answer = [](const std::string&) { return sim::WebServer::document(R"({"channels":["away","old"]})"); };
  h.run_for(16'000);
  for (int i = 0; i < 10; ++i) EXPECT_EQ(channel_stat(h, fmt::format("t{}", i), "away", "depth"), 1);
  EXPECT_FALSE(h.broker().engine().has_channel("t0", "old"));
  http.heads.clear();
  h.run_for(30'000);
  EXPECT_TRUE(http.heads.empty());
}

}  // namespace
}  // namespace rq::broker::test
