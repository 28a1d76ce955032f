// The client against answers that a test writes by hand: what it asks, in which order, and what it makes of everything that is
// not as it should be.
#include "core/kube/client.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "tests/kube/scripted.h"

namespace rq::kube::test {
namespace {

using What = Event::What;
using Kind = Failure::Kind;

class KubeClient : public testing::Test {
 protected:
  KubeClient() {
    server.start();
    world.run_for(kMillisecond);
  }
  ~KubeClient() override { EXPECT_TRUE(asker.stop()); }
  static Config config() { return {.server = {.host = "10.0.0.2", .port = 80, .authority = "10.0.0.2", .target = "/"}}; }
  static Request slices() {
    return {.verb = Verb::list, .resource = kEndpointSlices, .name_space = "prod", .labels = "kubernetes.io/service-name=queue"};
  }
  static std::string names(const Event& event) {
    std::string out;
    for (const Json& item : event.items) out.append(out.empty() ? "" : " ").append(name_of(item));
    return out;
  }

  sim::World world{7, {}};
  SimAsker asker{world, config()};  // 10.0.0.1
  Script server{world};
};

TEST_F(KubeClient, AListIsAskedForWithItsSelectorAndComesWhole) {
  server.answers = {page(object("a") + "," + object("b"), "next/1"), page(object("c"))};
  const Event event = asker.ask(slices());
  ASSERT_EQ(event.what, What::done) << event.failure.text();
  EXPECT_EQ(names(event), "a b c");
  EXPECT_EQ(event.version, "7");
  const std::string line =
      "GET /apis/discovery.k8s.io/v1/namespaces/prod/endpointslices?labelSelector=kubernetes.io%2Fservice-name%3Dqueue&limit=500";
  EXPECT_EQ(server.line(0), line);
  EXPECT_EQ(server.line(1), line + "&continue=next%2F1");
  EXPECT_NE(server.requests[0].find("\r\nAccept: application/json\r\n"), std::string::npos);
}

TEST_F(KubeClient, ADeadlineHoldsForAllPages) {
  server.answers = {page(object("a"), "1"), page(object("b"), "2"), "HTTP/1.1 200 OK\r\n"};
  Request request = slices();
  request.limit_ns = 1'500 * kMillisecond;
  const Instant begun = world.now();
  const Event event = asker.ask(std::move(request));
  EXPECT_EQ(event.failure.text(), "unreachable: timed out");
  EXPECT_FALSE(event.failure.may_have_happened);
  EXPECT_GE(world.now() - begun, 1'500 * kMillisecond);
  EXPECT_LT(world.now() - begun, 1'600 * kMillisecond);
}

// ---- lists

TEST_F(KubeClient, AListWhosePagesAreForgottenIsTakenWhole) {
  server.answers = {page(object("a"), "1"), status(410, "Expired"), page(object("a") + "," + object("b"))};
  const Event event = asker.ask(slices());
  EXPECT_EQ(names(event), "a b");
  EXPECT_EQ(server.line(2).find("limit"), std::string::npos);
  EXPECT_EQ(server.line(2).find("continue"), std::string::npos);
}

TEST_F(KubeClient, AnEmptyListMayBeNull) {
  server.answers = {answer(R"({"metadata":{"resourceVersion":"7"},"items":null})")};
  const Event event = asker.ask(slices());
  EXPECT_EQ(event.what, What::done);
  EXPECT_TRUE(event.items.empty());
}

TEST_F(KubeClient, WhatIsNoAnswerOfKubernetesIsUnusable) {
  const auto says = [&](std::string body) {
    server.answers = {answer(body)};
    return asker.ask(slices()).failure.text();
  };
  EXPECT_EQ(says("<html>"), "unusable answer: not a JSON object");
  EXPECT_EQ(says("[]"), "unusable answer: not a JSON object");
  EXPECT_EQ(says("{]}"), "unusable answer: not well-formed JSON");
  EXPECT_EQ(says("{}"), "unusable answer: not a list");
  EXPECT_EQ(says(R"({"metadata":{"resourceVersion":"7"},"items":[])"), "unusable answer: no object");
  EXPECT_EQ(says("{}{}"), "unusable answer: more than one object");
  EXPECT_EQ(says(""), "unusable answer: no object");
}

TEST_F(KubeClient, AListHasABoundOverAllPages) {
  SimAsker small(world, config(), {.list_bytes_max = 10'000}, "small");
  const std::string item = fmt::format(R"({{"metadata":{{"name":"a"}},"x":"{}"}})", std::string(3'000, 'x'));
  server.answers = {page(item, "more")};
  EXPECT_EQ(small.ask(slices()).failure.text(), "unusable answer: an object is too long");
  EXPECT_EQ(server.requests.size(), 4u);
  EXPECT_TRUE(small.stop());
}

TEST_F(KubeClient, TheBoundOfAListCountsOnlyWhatIsKeptOfEachPage) {
  SimAsker small(world, config(), {.list_bytes_max = 10'000}, "small");
  const std::string item = fmt::format(R"({{"metadata":{{"name":"a"}},"x":"{}"}})", std::string(3'000, 'x'));
  server.answers.assign(9, page(item, "more"));
  server.answers.push_back(page(item, ""));
  Request request = slices();
  request.trim = [](Json& object) { object.as_object().erase("x"); };
  EXPECT_EQ(small.ask(std::move(request)).items.size(), 10u);
  EXPECT_TRUE(small.stop());
}

// ---- failures

TEST_F(KubeClient, AFailureSaysWhatItMeans) {
  const Request change{.verb = Verb::create, .resource = kConfigMaps, .name_space = "prod", .body = boost::json::object{}};
  const auto kind = [&](std::string text, bool may_have_happened) {
    server.answers = {std::move(text)};
    const Event event = asker.ask(Request(change));
    EXPECT_EQ(event.failure.may_have_happened, may_have_happened) << event.failure.text();
    return event.failure.kind;
  };
  EXPECT_EQ(kind(status(401, "Unauthorized"), false), Kind::denied);
  EXPECT_EQ(kind(status(403, "Forbidden"), false), Kind::denied);
  EXPECT_EQ(kind(status(404, "NotFound"), false), Kind::not_found);
  EXPECT_EQ(kind(status(409, "AlreadyExists"), false), Kind::exists);
  EXPECT_EQ(kind(status(409, "Conflict"), false), Kind::conflict);
  EXPECT_EQ(kind(status(422, "Invalid"), false), Kind::invalid);
  EXPECT_EQ(kind(status(500, "InternalError"), true), Kind::unavailable);
  EXPECT_EQ(kind(status(504, "Timeout"), true), Kind::unavailable);
  EXPECT_EQ(kind(answer("<html>", "502 Bad Gateway"), true), Kind::unavailable);
  EXPECT_EQ(kind(answer("moved", "302 Found"), false), Kind::unusable);
  EXPECT_EQ(kind(answer("no JSON"), true), Kind::unusable);
  EXPECT_EQ(kind("", true), Kind::unreachable) << "all of the request had left";
  server.stop();
  EXPECT_EQ(asker.ask(Request(change)).failure.text(), "unreachable: connection refused");
}

TEST_F(KubeClient, WhatProxiesSayComesAsOneLine) {
  server.answers = {
      answer("  no\tbackend\x01"
             "at all \r\n<html>",
             "503 X")};
  EXPECT_EQ(asker.ask(slices()).failure.text(), "unavailable: 503: no backend at all");
  server.answers = {answer(std::string(511, 'x') + "\u00e4\u00e4", "503 X")};
  EXPECT_EQ(asker.ask(slices()).failure.message, std::string(511, 'x')) << "no half of a character";
}

TEST_F(KubeClient, WithoutItsNameNothingIsAskedOfAnObject) {
  server.answers = {answer("{}")};
  for (const char* name : {"", ".", "..", "a/b", "a%2f"}) {
    const Event event = asker.ask({.verb = Verb::remove, .resource = kConfigMaps, .name_space = "prod", .name = name});
    EXPECT_EQ(event.failure.kind, Kind::invalid) << name;
  }
  EXPECT_TRUE(server.requests.empty());
}

// ---- a server that wants to be left alone

TEST_F(KubeClient, AThrottledRequestWaitsAsLongAsTheServerWishes) {
  server.answers = {status(429, "TooManyRequests", "Retry-After: 3\r\n"), answer(object("a"))};
  const Event event =
      asker.ask({.verb = Verb::create, .resource = kConfigMaps, .name_space = "p", .body = boost::json::object{}});
  EXPECT_EQ(event.what, What::done) << event.failure.text();
  ASSERT_EQ(server.times.size(), 2u);
  EXPECT_GE(server.times[1] - server.times[0], 3 * kSecond - kMillisecond);
  EXPECT_LT(server.times[1] - server.times[0], 4 * kSecond);
}

TEST_F(KubeClient, WhoHasNoTimeForThatHearsOfItAtOnce) {
  server.answers = {status(429, "TooManyRequests", "Retry-After: 99999999999\r\n")};
  const Instant begun = world.now();
  const Event event = asker.ask(slices());
  EXPECT_EQ(event.failure.kind, Kind::throttled);
  EXPECT_EQ(event.failure.retry_after_ns, Failure::kRetryNsMax);
  EXPECT_LT(world.now() - begun, kSecond);
}

TEST_F(KubeClient, AChangeIsNotRepeatedBehindAFaultOfTheServerAndAListIs) {
  server.answers = {status(503, "ServiceUnavailable", "Retry-After: 1\r\n")};
  EXPECT_TRUE(
      asker.ask({.verb = Verb::merge, .resource = kConfigMaps, .name_space = "p", .name = "a", .body = boost::json::object{}})
          .failure.may_have_happened);
  EXPECT_EQ(server.requests.size(), 1u);
  server.answers = {status(503, "ServiceUnavailable", "Retry-After: 1\r\n"), page(object("a"))};
  EXPECT_EQ(names(asker.ask(slices())), "a");
}

TEST_F(KubeClient, RequestsHaveABound) {
  SimAsker small(world, config(), {.requests_max = 3}, "small");
  server.answers = {page(object("a"))};
  std::vector<RequestId> ids;
  for (int i = 0; i < 4; ++i) ids.push_back(small.start(slices()));
  EXPECT_TRUE(small.run_until([&] { return small.shard().client.requests() == 0; }));
  for (int i = 0; i < 4; ++i)
    EXPECT_EQ(small.told(ids[i]).front().failure.text(), i < 3 ? "unreachable" : "throttled: too many requests");
  EXPECT_TRUE(small.stop());
}

// ---- who asks

class KubeToken : public KubeClient {
 protected:
  static Config with_token_file() {
    Config out = config();
    out.token_file = "/token";
    return out;
  }
  std::string shown() const {
    const std::string& request = server.requests.back();
    const std::size_t at = request.find("Authorization: ");
    return at == request.npos ? "" : request.substr(at + 15, request.find("\r\n", at) - at - 15);
  }
};

TEST_F(KubeToken, ATokenFileIsReadAgain) {
  SimAsker other(world, with_token_file(), {}, "other");
  server.answers = {page(object("a"))};
  EXPECT_EQ(other.ask(slices()).failure.text(), "denied: token file /token cannot be read or is empty");
  EXPECT_TRUE(server.requests.empty());
  other.process().disk().put("/token", "first\n");
  world.run_for(Client::kTokenNs + kSecond);
  EXPECT_EQ(other.ask(slices()).what, What::done);
  EXPECT_EQ(shown(), "Bearer first");
  other.process().disk().put("/token", "second");
  world.run_for(Client::kTokenNs + kSecond);
  other.ask(slices());
  EXPECT_EQ(shown(), "Bearer second");
  other.process().disk().remove("/token");
  world.run_for(Client::kTokenNs + kSecond);
  other.ask(slices());
  EXPECT_EQ(shown(), "Bearer second") << "whether it still counts the server knows";
  EXPECT_TRUE(other.stop());
}

TEST_F(KubeToken, ARefusedTokenIsReadAgainAtOnce) {
  SimAsker other(world, with_token_file(), {}, "other");
  other.process().disk().put("/token", "old");
  world.run_for(Client::kTokenNs + kSecond);
  server.answers = {status(401, "Unauthorized"), page(object("a"))};
  other.process().disk().put("/token", "new");
  EXPECT_EQ(other.ask(slices()).failure.kind, Failure::Kind::denied);
  EXPECT_EQ(shown(), "Bearer old");
  world.run_for(100 * kMillisecond);
  EXPECT_EQ(other.ask(slices()).what, What::done);
  EXPECT_EQ(shown(), "Bearer new");
  EXPECT_TRUE(other.stop());
}

TEST_F(KubeToken, APathOfTheServersOwnStandsBeforeAll) {
  Config there = config();
  there.server.target = "/clusters/c-1/";
  there.token = "text";
  there.headers.add("Impersonate-User", "jane");
  SimAsker other(world, there, {}, "other");
  server.answers = {answer(object("a"))};
  other.ask({.resource = kConfigMaps, .name_space = "p", .name = "a"});
  EXPECT_EQ(server.line(0), "GET /clusters/c-1/api/v1/namespaces/p/configmaps/a");
  EXPECT_EQ(shown(), "Bearer text");
  EXPECT_NE(server.requests[0].find("Impersonate-User: jane"), std::string::npos);
  EXPECT_TRUE(other.stop());
}

}  // namespace
}  // namespace rq::kube::test
