// The client against servers that answer, lie, stall and vanish, over the simulated network.
#include "core/http/client.h"

#include <gtest/gtest.h>

#include "tests/http/client_support.h"

namespace rq::http::test {
namespace {

constexpr const char* kAddress = "10.0.0.2:80";

class HttpClient : public testing::Test {
 protected:
  HttpClient() {
    server.answer = [this](Backend::Conversation& to, const std::string&) { to.say(reply); };
    server.start();
    world.run_for(kMillisecond);
  }
  ~HttpClient() override { EXPECT_TRUE(process.stop()); }
  static Call get(std::string target = "/") { return {.origin = {kAddress}, .target = std::move(target)}; }
  static Call gathered(std::uint32_t bytes_max = 1'000) { return {.origin = {kAddress}, .gather_bytes_max = bytes_max}; }
  const Told& ask(Call call) { return process.ask(std::move(call)); }

  sim::World world{7, {}};
  ClientProcess process{world, "client", {.connections_max = 6, .connections_by_origin_max = 4, .calls_max = 200}};  // 10.0.0.1
  Backend server{world, world.make_disk("server"), "server", kAddress};
  std::string reply = document("hello");
};

TEST_F(HttpClient, OneConnectionCarriesOneCallAfterAnother) {
  for (int i = 0; i < 5; ++i) {
    const Told& told = ask(get("/" + std::to_string(i)));
    EXPECT_EQ(told.body, "hello");
    EXPECT_TRUE(told.text.starts_with("head 200, part")) << told.text;
    EXPECT_TRUE(told.text.ends_with(", end")) << told.text;
  }
  EXPECT_EQ(server.opened, 1u);
  EXPECT_EQ(server.heads[4], "GET /4 HTTP/1.1\r\nHost: 10.0.0.2\r\n\r\n");
  world.run_for(9 * kSecond);
  EXPECT_EQ(server.open, 1u);
  world.run_for(2 * kSecond);
  EXPECT_EQ(server.open, 0u) << "idle for ten seconds";
  EXPECT_EQ(ask(gathered()).body, "hello");
  EXPECT_EQ(server.opened, 2u);
}

TEST_F(HttpClient, TheRequestSaysWhatTheCallerDoesAndItsOwnFraming) {
  Call call{.origin = {"10.0.0.2:80"}, .method = "POST", .target = "/pub?topic=t"};
  call.headers.add("host", "broker");
  call.headers.add("Content-Length", "999");
  call.headers.add("Transfer-Encoding", "chunked");
  call.headers.add("Connection", "close");
  call.headers.add("X-A", "1\r\n2");
  call.body = Slice::copy_of(bytes_of("body"));
  server.takes_bodies = true;
  server.answer = [&](Backend::Conversation& to, const std::string& input) {
    if (input.ends_with("body")) to.say(reply);
  };
  EXPECT_EQ(ask(std::move(call)).body, "hello");
  EXPECT_EQ(server.input, "POST /pub?topic=t HTTP/1.1\r\nhost: broker\r\nX-A: 1  2\r\nContent-Length: 4\r\n\r\nbody");
  for (const char* bad : {"", "/a b", "/a\r\nX: y"}) EXPECT_EQ(ask(get(bad)).text, "failed: connecting not a request");
}

TEST_F(HttpClient, EveryFormOfBodyComesWhole) {
  const auto body = [&](std::string answer, std::string method = "GET") {
    reply = std::move(answer);
    Call call = gathered();
    call.method = std::move(method);
    const Told& told = ask(std::move(call));
    return told.text + " " + std::to_string(told.head.status) + " " + told.body;
  };
  EXPECT_EQ(body("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n2\r\nde\r\n0\r\n\r\n"), "end 200 abcde");
  EXPECT_EQ(body("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\nx"), "end 200 x");
  EXPECT_EQ(body("HTTP/1.1 204 No Content\r\n\r\n"), "end 204 ");
  EXPECT_EQ(body("HTTP/1.1 304 Not Modified\r\nContent-Length: 10\r\n\r\n"), "end 304 ");
  EXPECT_EQ(body("HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\n", "HEAD"), "end 200 ");
  EXPECT_EQ(body(document("")), "end 200 ");
  EXPECT_EQ(server.opened, 1u) << "none of them costs the connection";
  server.answer = [](Backend::Conversation& to, const std::string&) { to.say_last("HTTP/1.0 200 OK\r\n\r\nto the end"); };
  EXPECT_EQ(body(""), "end 200 to the end");
}

TEST_F(HttpClient, WhatIsGatheredHasABound) {
  reply = document(std::string(1'000, 'x'));
  EXPECT_EQ(ask(gathered()).body.size(), 1'000u);
  for (const std::string& answer : {document(std::string(1'001, 'x')),
                                    "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3e9\r\n" + std::string(1'001, 'x')}) {
    reply = answer;
    const Told& told = ask(gathered());
    EXPECT_EQ(told.text, "failed: body the answer is too long");
  }
  reply = "HTTP/1.1 200 OK\r\nX: " + std::string(20'000, 'x');
  EXPECT_EQ(ask(gathered()).text, "failed: head no usable answer");
}

TEST_F(HttpClient, WhatStandsBehindAnAnswerIsNotTheNextOne) {
  reply = document("one") + document("two");
  EXPECT_EQ(ask(gathered()).body, "one");
  reply = document("three");
  EXPECT_EQ(ask(gathered()).body, "three");
  // What an idle connection says later ends it as well.
  server.answer = [&](Backend::Conversation& to, const std::string&) {
    to.say(document("four"));
    to.say(document("five"), kMillisecond);
  };
  EXPECT_EQ(ask(gathered()).body, "four");
  world.run_for(10 * kMillisecond);
  EXPECT_EQ(server.open, 0u);
  EXPECT_EQ(ask(gathered()).body, "four");
}

// ---- failures, and how far the request came

TEST_F(HttpClient, AFailureSaysHowFarItCame) {
  const auto failure = [&](Call call) {
    const Told& told = ask(std::move(call));
    return told.text + (told.failure.may_have_arrived() ? ", may have arrived" : "");
  };
  Call elsewhere = get();
  elsewhere.origin.address = "10.0.0.2:81";
  EXPECT_EQ(failure(std::move(elsewhere)), "failed: connecting connection refused");

  Call tls = get();
  tls.origin.tls = true;
  server.takes_bodies = true;
  server.answer = [](Backend::Conversation& to, const std::string&) { to.say("what?\n"); };
  EXPECT_EQ(failure(std::move(tls)), "failed: securing tls");
  server.takes_bodies = false;

  server.answer = [](Backend::Conversation& to, const std::string&) { to.close(); };
  EXPECT_EQ(failure(get()), "failed: head end of stream, may have arrived");
  server.answer = [](Backend::Conversation& to, const std::string&) {
    to.say_last("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nfour");
  };
  EXPECT_EQ(failure(gathered()), "failed: body end of stream, may have arrived");
}

TEST_F(HttpClient, AResetInMidBodyIsAFailureBehindThePartsThatCame) {
  reply = "HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nfour";
  const CallId id = process.start(get());
  ASSERT_TRUE(world.run_until([&] { return process.told(id).body == "four"; }, kSecond));
  server.stop();
  const Told& told = process.wait(id);
  EXPECT_TRUE(told.text.ends_with("part, failed: body connection reset")) << told.text;
  EXPECT_GT(told.failure.request_bytes, 0u);
}

TEST_F(HttpClient, EachLimitEndsItsOwnPhase) {
  const auto took = [&](CallLimits limits, std::string_view wanted) {
    Call call = gathered();
    call.limits = limits;
    const std::int64_t since = world.now().ns;
    EXPECT_EQ(ask(std::move(call)).text, wanted);
    return (world.now().ns - since + 100 * kMillisecond) / kSecond;
  };
  reply = "HTTP/1.1 100 Continue\r\n\r\n";
  EXPECT_EQ(took({.connect_ns = kSecond, .head_ns = 3 * kSecond, .silence_ns = kSecond}, "failed: head timed out"), 3);
  reply = "HTTP/1.1 200 OK\r\n\r\nx";
  EXPECT_EQ(took({.connect_ns = kSecond, .head_ns = kSecond, .silence_ns = 4 * kSecond}, "failed: body timed out"), 4);
  EXPECT_EQ(took({.head_ns = kSecond, .silence_ns = 4 * kSecond, .all_ns = 2 * kSecond}, "failed: body timed out"), 2);
  world.partition("client", "server");
  EXPECT_EQ(took({.connect_ns = 5 * kSecond, .head_ns = kSecond, .silence_ns = kSecond}, "failed: connecting timed out"), 5);
  world.heal();
}

TEST_F(HttpClient, AStreamWithoutEndLivesAsLongAsItsServerSpeaks) {
  server.answer = [](Backend::Conversation& to, const std::string&) {
    to.say("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
    for (int i = 1; i <= 600; ++i) to.say("2\r\n{}\r\n", i * kSecond);
  };
  Call watch = get("/watch");
  watch.limits = {.connect_ns = kSecond, .head_ns = kSecond, .silence_ns = 3 * kSecond};
  const std::int64_t since = world.now().ns;
  const Told& told = ask(std::move(watch));
  EXPECT_TRUE(told.text.ends_with("failed: body timed out"));
  EXPECT_EQ(told.body.size(), 1'200u);
  EXPECT_EQ((world.now().ns - since) / kSecond, 603);
}

// ---- kept connections that end

// The server closes 1 ms behind an answer; the next request leaves at every moment around that.
TEST_F(HttpClient, ARequestThatMeetsTheEndOfItsKeptConnectionIsSentAgainOnlyWhenThatDoesNoHarm) {
  Backend::Conversation* last = nullptr;
  server.answer = [&](Backend::Conversation& to, const std::string&) {
    last = &to;
    to.say(reply);
  };
  std::size_t again = 0, unknown = 0;
  for (std::int64_t after_us = 400; after_us < 1'600; after_us += 10) {
    for (const bool repeatable : {true, false}) {
      ASSERT_EQ(ask(get()).body, "hello");
      world.at(kMillisecond, [kept = last] { kept->close(); });
      world.run_for(after_us * kMicrosecond);
      const std::size_t opened = server.opened, heard = server.heads.size();
      Call call = get();
      call.repeatable = repeatable;
      const Told& told = ask(std::move(call));
      EXPECT_TRUE(told.ended || !repeatable) << told.text;
      EXPECT_TRUE(told.ended || told.failure.may_have_arrived()) << "it could have been sent again";
      EXPECT_TRUE(repeatable || server.heads.size() <= heard + 1) << "twice";
      again += repeatable && server.opened > opened ? 1 : 0;
      unknown += told.failed ? 1 : 0;
      world.run_for(2 * kMillisecond);
    }
  }
  EXPECT_GT(again, 0u);
  EXPECT_GT(unknown, 0u);
}

TEST_F(HttpClient, AWithdrawnCallClosesItsHalfAndStillGetsAnAnswerThatCrossesThat) {
  const auto withdrawn_after_its_request = [&] {
    const std::size_t before = server.heads.size();
    const CallId id = process.start({.origin = {kAddress}, .gather_bytes_max = 100, .repeatable = true});
    world.run_until([&] { return server.heads.size() > before; }, kSecond);
    process.client().withdraw(id, 30 * kSecond, {world.now(), {}});
    process.poke();
    return process.wait(id, kSecond);
  };
  EXPECT_EQ(withdrawn_after_its_request().body, "hello");
  world.run_for(kSecond);
  EXPECT_EQ(server.open, 0u);
  ask(gathered());
  reply.clear();
  EXPECT_TRUE(withdrawn_after_its_request().failed);
  EXPECT_EQ(server.heads.size(), 3u) << "it is not sent again, although its connection was a kept one";
}

TEST_F(HttpClient, ACallThatIsWithdrawnBeforeItsRequestLeavesIsNeverSent) {
  const CallId id = process.start(gathered());
  process.client().withdraw(id, 30 * kSecond, {world.now(), {}});
  EXPECT_EQ(process.wait(id).text, "failed: connecting timed out");
  EXPECT_TRUE(server.heads.empty());
}

TEST_F(HttpClient, ANewConnectionThatEndsIsNotTriedAgain) {
  server.answer = [](Backend::Conversation& to, const std::string&) { to.close(); };
  Call call = get();
  call.repeatable = true;
  EXPECT_EQ(ask(std::move(call)).text, "failed: head end of stream");
  EXPECT_EQ(server.opened, 1u);
}

}  // namespace
}  // namespace rq::http::test
