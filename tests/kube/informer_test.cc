// What a program keeps of an API server's objects, when answers to its own writes and the watch come in another order.
#include "core/kube/informer.h"

#include <gtest/gtest.h>

#include <boost/json/parse.hpp>
#include <optional>

#include "tests/kube/scripted.h"

namespace rq::kube::test {
namespace {

std::string pod(std::string_view uid, int version) {
  return fmt::format(R"({{"metadata":{{"name":"a","uid":"{}","resourceVersion":"{}"}}}})", uid, version);
}

std::string told(std::string_view type, const std::string& object) {
  return fmt::format("{{\"type\":\"{}\",\"object\":{}}}\n", type, object);
}

class KubeInformer : public testing::Test {
 protected:
  // The server lists `items` at `version`, and its watch tells `lines`.
  void watch(const std::string& items, int version, const std::string& lines) {
    const std::string list = fmt::format(R"({{"metadata":{{"resourceVersion":"{}"}},"items":[{}]}})", version, items);
    std::string stream = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
    if (!lines.empty()) stream += fmt::format("{:x}\r\n{}\r\n", lines.size(), lines);
    server.start();
    server.answers = {fmt::format("HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n{}", list.size(), list), stream};
    world.run_for(kMillisecond);
    pods.emplace(asker.shard().client, Request{.resource = kConfigMaps, .name_space = "prod"}, nullptr);
    pods->start(asker.now());
    asker.poke();
    world.run_for(kSecond);
    for (auto& [id, events] : asker.shard().told)
      for (Event& event : events) EXPECT_TRUE(pods->take(event));
    EXPECT_TRUE(pods->known());
  }
  void TearDown() override { EXPECT_TRUE(asker.stop()); }
  std::string_view uid() const { return pods->find("a") == nullptr ? "none" : uid_of(*pods->find("a")); }

  sim::World world{7, {}};
  SimAsker asker{world, {.server = {.host = "10.0.0.2", .port = 80, .authority = "10.0.0.2", .target = "/"}}};
  Script server{world};
  std::optional<Informer> pods;
};

// A server may tell the watch of a deletion before it answers who asked for it, and that answer has the object as it was.
TEST_F(KubeInformer, ALateAnswerDoesNotBringBackWhatIsDeleted) {
  watch(pod("u1", 5), 5, told("DELETED", pod("u1", 9)));
  for (const int version : {8, 9}) pods->learn(boost::json::parse(pod("u1", version)));
  EXPECT_EQ(uid(), "none");
  pods->learn(boost::json::parse(pod("u2", 10)));
  EXPECT_EQ(uid(), "u2");
}

TEST_F(KubeInformer, ALateAnswerDoesNotBringBackWhatAListLacks) {
  watch("", 9, "");
  pods->learn(boost::json::parse(pod("u1", 8)));
  EXPECT_EQ(uid(), "none");
}

TEST_F(KubeInformer, WhatGetsItsLabelsBackIsSeenAgain) {
  watch(pod("u1", 5), 5, told("DELETED", pod("u1", 6)) + told("ADDED", pod("u1", 7)));
  EXPECT_EQ(uid(), "u1");
}

TEST_F(KubeInformer, ALateAnswerToADeletionLeavesTheSuccessor) {
  watch(pod("u1", 5), 5, told("DELETED", pod("u1", 6)) + told("ADDED", pod("u2", 7)));
  pods->forget("a", "u1");
  EXPECT_EQ(uid(), "u2");
  pods->forget("a", "u2");
  EXPECT_EQ(uid(), "none");
}

}  // namespace
}  // namespace rq::kube::test
