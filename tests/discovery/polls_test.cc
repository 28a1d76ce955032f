// What discovery makes of Brokers that answer, change, lie and fall silent. Each is a server that says what a test wants.
#include <gtest/gtest.h>

#include <map>

#include "core/discovery/discovery.h"
#include "sim/kit/program_process.h"
#include "sim/kit/web_server.h"

namespace rq::discovery {
namespace {

struct Told {
  std::uint64_t node_id = 1, revision = 1;
  std::vector<std::string> topics = {"t"};
  std::string channels{};  // JSON list of each
  bool head_works = true, registry_works = true;
  std::string instead{};           // of both documents
  std::size_t registry_bytes = 0;  // at least: it is filled up with blanks
  bool declares = true;            // says how long the registry is
};

std::string head_of(const Told& told) {
  return R"({"format":7,"revision":)" + std::to_string(told.revision) + R"(,"node_id":)" + std::to_string(told.node_id) +
         R"(,"ready":true,"publish_ready":true,"consume_ready":true)";
}

class Polls : public testing::Test {
 protected:
  void begin(std::size_t count, std::optional<std::string> token_file = {}) {
    Options options;
    options.shutdown_delay_ns = shutdown_delay_ns;
    options.registry_token_file = std::move(token_file);
    for (std::size_t i = 0; i < count; ++i) {
      const std::string name = "broker-" + std::to_string(i);
      told[i].node_id = i + 1;
      servers.push_back(std::make_unique<sim::WebServer>(world, world.make_disk(name), name, "0.0.0.0:4151"));
      servers.back()->answer = [this, i](const std::string& head) { return answer(told[i], head); };
      servers.back()->late_ns = [this] { return late_ns; };
      servers.back()->start();
      world.name(name, {name});
      options.brokers.insert(name + ":4151");
    }
    process = std::make_unique<sim::ProgramProcess>(
        world, "discovery", disk, [options](io::Host& host, io::Turn&) { return std::make_unique<Discovery>(host, options); });
    process->boot();
    world.run_for(kSecond);
  }
  static std::string answer(const Told& told, const std::string& head) {
    if (!told.instead.empty()) return told.instead;
    if (head.find("/head ") != std::string::npos) return told.head_works ? sim::WebServer::document(head_of(told) + "}") : "";
    if (!told.registry_works) return "";
    std::string json = head_of(told) + R"(,"broadcast_address":"b","tcp_port":1,"http_port":1,"topics":[)";
    for (const std::string& topic : told.topics)
      json += (json.back() == '[' ? "" : ",") + (R"({"name":")" + topic + R"(","channels":[)" + told.channels + "]}");
    json += "]";
    if (json.size() + 1 < told.registry_bytes) json.append(told.registry_bytes - json.size() - 1, ' ');
    json += "}";
    return told.declares ? sim::WebServer::document(json) : "HTTP/1.1 200 OK\r\n\r\n" + json;
  }
  std::size_t registries(std::size_t broker) const {
    std::size_t count = 0;
    for (const std::string& head : servers[broker]->heads) count += head.starts_with("GET /v1/registry HTTP") ? 1 : 0;
    return count;
  }
  std::size_t owners(std::string_view topic = "t") {
    std::string json;
    discovery().catalog().put_owners(json, topic);
    std::size_t count = 0;
    for (std::size_t at = json.find("node_id"); at != std::string::npos; at = json.find("node_id", at + 1)) ++count;
    return count;
  }
  Discovery& discovery() { return static_cast<Discovery&>(process->program()); }

  sim::World world{21, {}};
  sim::SimDisk& disk = world.make_disk("discovery");
  std::map<std::size_t, Told> told;
  std::int64_t late_ns = 0, shutdown_delay_ns = 0;
  std::vector<std::unique_ptr<sim::WebServer>> servers;
  std::unique_ptr<sim::ProgramProcess> process;
};

// DS-05, DS-06
TEST_F(Polls, ASilentBrokerStaysForFiveSecondsAndComesBackWhole) {
  begin(3);
  EXPECT_EQ(owners(), 3u);
  servers[0]->stop();
  world.run_for(3 * kSecond);
  EXPECT_EQ(owners(), 3u);
  world.run_for(5 * kSecond);
  EXPECT_EQ(owners(), 2u);
  EXPECT_TRUE(discovery().ready());
  servers[0]->start();
  world.run_for(2'500 * kMillisecond);
  EXPECT_EQ(owners(), 3u);
  EXPECT_EQ(registries(0), 2u);
}

TEST_F(Polls, AFrozenBrokerExpiresBetweenTwoCycles) {
  begin(2);
  const std::size_t polls = servers[0]->heads.size();
  ASSERT_TRUE(world.run_until([&] { return servers[0]->heads.size() > polls; }, 3 * kSecond));
  world.run_for(10 * kMillisecond);
  told[0].head_works = false;
  world.run_for(4'900 * kMillisecond);
  EXPECT_EQ(owners(), 2u);
  world.run_for(200 * kMillisecond);
  EXPECT_EQ(owners(), 1u);
  EXPECT_LT(process->idle_turns_max, 10u);
}

TEST_F(Polls, ABrokenConnectionDoesNotCostAHealthyBrokerItsPoll) {
  begin(2);
  bool breaks = false;
  servers[0]->answer = [&](const std::string& head) {
    const std::string response = answer(told[0], head);
    breaks = !breaks;
    return breaks ? response.substr(0, response.size() - 1) : response;
  };
  told[0].revision = 2;
  told[0].topics = {"new"};
  world.run_for(2 * kSecond);
  EXPECT_EQ(owners("new"), 1u);
  EXPECT_FALSE(world.run_until([&] { return owners("new") == 0; }, 20 * kSecond));
}

TEST_F(Polls, OnlyABrokenRequestIsRepeatedAndOnlyOnce) {
  begin(3);
  told[0].instead = "HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n{";
  told[1].head_works = false;
  for (const auto& server : servers) server->heads.clear();
  world.run_for(10 * kSecond);
  const std::size_t rounds = servers[2]->heads.size();
  EXPECT_EQ(servers[0]->heads.size(), 2 * rounds);
  EXPECT_EQ(servers[1]->heads.size(), rounds);
  EXPECT_EQ(owners(), 1u);
}

// DS-07
TEST_F(Polls, AnHourWithoutNewsCostsHeadsAlone) {
  begin(2);
  world.run_for(3'600 * kSecond);
  EXPECT_EQ(registries(0), 1u);
  EXPECT_EQ(owners(), 2u);
}

// DS-09
TEST_F(Polls, ARegistryThatDoesNotComeLeavesTheOldOneForFiveSeconds) {
  begin(1);
  told[0].revision = 2;
  told[0].registry_works = false;
  world.run_for(3 * kSecond);
  EXPECT_EQ(owners(), 1u);
  world.run_for(6 * kSecond);
  EXPECT_EQ(owners(), 0u);
  EXPECT_FALSE(discovery().ready());
}

// DS-10
TEST_F(Polls, TheRevisionOfTheRegistryCounts) {
  begin(1);
  told[0].revision = 2;
  servers[0]->answer = [this](const std::string& head) {
    if (head.find("/head ") == std::string::npos) told[0].revision = 3;  // changed since the head was told
    return answer(told[0], head);
  };
  world.run_for(5 * kSecond);
  EXPECT_EQ(registries(0), 2u);
}

// DS-11
TEST_F(Polls, ANewTokenCountsFromTheNextCycleAndNoneAsksNobody) {
  disk.put("token", "first\n");
  begin(1, "token");
  EXPECT_NE(servers[0]->heads.back().find("Authorization: Bearer first\r\n"), std::string::npos);
  disk.put("token", "second\n");
  world.run_for(2'100 * kMillisecond);
  EXPECT_NE(servers[0]->heads.back().find("Authorization: Bearer second\r\n"), std::string::npos);
  disk.put("token", " \n");
  world.run_for(2'100 * kMillisecond);
  const std::size_t asked = servers[0]->heads.size();
  world.run_for(6 * kSecond);
  EXPECT_EQ(servers[0]->heads.size(), asked);
  EXPECT_FALSE(discovery().ready());
  EXPECT_EQ(owners(), 0u);
}

TEST_F(Polls, ThePreviousTokenIsTriedForFiveMinutes) {
  disk.put("token", "first\n");
  begin(1, "token");
  servers[0]->answer = [this](const std::string& head) {
    return head.find("Bearer first\r\n") == std::string::npos ? sim::WebServer::status(401) : answer(told[0], head);
  };
  disk.put("token", "second\n");
  told[0].topics.emplace_back("u");
  ++told[0].revision;
  world.run_for(10 * kSecond);
  disk.put("token", "third\n");
  world.run_for(io::PreviousTokens::kOverlapNs - 10 * kSecond);
  EXPECT_EQ(discovery().poller().failures(), 0u);
  EXPECT_EQ(owners("u"), 1u);
  world.run_for(10 * kSecond);
  EXPECT_EQ(owners(), 0u);
}

// DS-13, and other answers that are none
TEST_F(Polls, WhatIsNoRegistryCountsAsNoAnswer) {
  begin(2);
  const std::string too_long(wire::kRegistryHeadBytesMax + 1, ' ');
  for (const std::string& instead :
       {sim::WebServer::document(too_long), "HTTP/1.1 200 OK\r\n\r\n" + too_long, sim::WebServer::document("<html>"),
        sim::WebServer::status(401), sim::WebServer::status(500)}) {
    told[0].instead = instead;
    world.run_for(9 * kSecond);
    EXPECT_EQ(owners(), 1u) << instead.substr(0, 60);
    told[0].instead.clear();
    world.run_for(3 * kSecond);
    EXPECT_EQ(owners(), 2u);
  }
}

TEST_F(Polls, ARegistryMayBeOfSixteenMebibytesAndNoByteMore) {
  begin(1);
  for (const bool declares : {true, false}) {
    const std::uint64_t failures = discovery().poller().failures();
    told[0].declares = declares;
    told[0].registry_bytes = wire::kRegistryBytesMax;
    told[0].topics.push_back(declares ? "u" : "v");
    ++told[0].revision;
    world.run_for(2 * kSecond);
    EXPECT_EQ(discovery().poller().failures(), failures);
    EXPECT_EQ(owners(told[0].topics.back()), 1u);

    ++told[0].registry_bytes;
    ++told[0].revision;
    world.run_for(4 * kSecond);
    EXPECT_GT(discovery().poller().failures(), failures);
    EXPECT_EQ(owners(), 1u);  // by what it said before
    world.run_for(6 * kSecond);
    EXPECT_EQ(owners(), 0u);
  }
}

// DS-24
TEST_F(Polls, AChannelIsListedWhileOneBrokerHasIt) {
  const auto channels = [this] {
    std::string json;
    discovery().catalog().put_channels(json, "t");
    return json;
  };
  told[0].channels = told[1].channels = R"("c")";
  begin(2);
  EXPECT_EQ(channels(), R"(["c"])");
  told[0] = {.node_id = 1, .revision = 2};
  world.run_for(3 * kSecond);
  EXPECT_EQ(channels(), R"(["c"])");
  told[1] = {.node_id = 2, .revision = 2, .topics = {}};
  world.run_for(3 * kSecond);
  EXPECT_EQ(channels(), "[]");
  EXPECT_EQ(owners(), 1u);
}

// More registries than are read at once, each as slow as it may be.
TEST_F(Polls, RegistriesThatTakeLongerThanACycleEndNoAnswer) {
  late_ns = 700 * kMillisecond;
  begin(2 * Poller::kRegistriesMax + 1);
  for (int i = 0; i < 100 && !discovery().ready(); ++i) {
    EXPECT_LT(owners(), told.size());
    world.run_for(50 * kMillisecond);
  }
  ASSERT_TRUE(discovery().ready());
  for (std::uint64_t revision = 2; revision < 6; ++revision) {
    for (auto& [i, one] : told) one.revision = revision;
    for (int i = 0; i < 60; ++i) {
      world.run_for(50 * kMillisecond);
      ASSERT_TRUE(discovery().ready());
      ASSERT_EQ(owners(), told.size());
    }
  }
}

// DS-27
TEST_F(Polls, SlowCyclesDoNotOverlap) {
  begin(1);
  late_ns = 700 * kMillisecond;  // within the limit of each request
  told[0].revision = 2;
  const std::size_t before = servers[0]->heads.size();
  world.run_for(20 * kSecond);
  EXPECT_LE(servers[0]->heads.size() - before, 12u);
  EXPECT_EQ(owners(), 1u);
}

TEST_F(Polls, EachAddressBehindANameIsABroker) {
  begin(3);
  world.name("broker-1", {"broker-2"});
  world.run_for(2'100 * kMillisecond);
  EXPECT_EQ(owners(), 2u);
  world.name("broker-0", {"broker-0", "broker-1"});  // as when a service is scaled
  world.run_for(2'100 * kMillisecond);
  EXPECT_EQ(owners(), 3u);
  world.name("broker-0", {});  // while a name server has lost it, the Brokers are what they were
  world.run_for(20 * kSecond);
  EXPECT_EQ(owners(), 3u);
}

TEST_F(Polls, ItKeepsPollingDuringTheShutdownDelay) {
  shutdown_delay_ns = 5 * kSecond;
  begin(1);
  process->request_stop();
  told[0].topics.emplace_back("u");
  ++told[0].revision;
  world.run_for(4'900 * kMillisecond);
  ASSERT_FALSE(process->ended.has_value());
  EXPECT_EQ(owners("u"), 1u);
  world.run_for(200 * kMillisecond);
  EXPECT_TRUE(process->ended.has_value());
}

TEST_F(Polls, ItEndsWhenItIsAskedTo) {
  begin(1);
  process->request_stop();
  world.run_for(kSecond);
  ASSERT_TRUE(process->ended.has_value());
  EXPECT_EQ(process->ended->status, 0);
}

}  // namespace
}  // namespace rq::discovery
