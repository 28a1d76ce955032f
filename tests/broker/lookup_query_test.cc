// One question for the Channels of a Topic, by itself.
#include "core/broker/peers/lookup_query.h"

#include <gtest/gtest.h>

#include "sim/kit/web_server.h"
#include "tests/broker/machine_process.h"

namespace rq::broker::test {
namespace {

using Channels = std::vector<std::string>;

struct Question {
  explicit Question(const std::string& document, const std::string& topic = "t") : Question() {
    server.answer = [document](const std::string&) { return sim::WebServer::document(document); };
    start(topic);
    wait();
  }
  Question() {
    server.start();
    world.run_for(kMillisecond);
  }
  void start(const std::string& topic = "t") {
    query.emplace(world, disk,
                  [topic](io::Host& host, ChunkPool&) { return std::make_unique<LookupQuery>(host, "127.0.0.1:4161", topic); });
  }
  // Returns the whole seconds that it took.
  std::int64_t wait() {
    const Instant since = world.now();
    EXPECT_TRUE(world.run_until([&] { return (*query)->over(); }, 10 * kSecond));
    return (world.now() - since) / kSecond;
  }
  const Channels& channels() { return (*query)->channels(); }

  sim::World world{1, {.one_machine = true}};
  sim::SimDisk& disk = world.make_disk("disk");
  sim::WebServer server{world, disk, "server", "127.0.0.1:4161"};
  std::optional<MachineProcess<LookupQuery>> query;
};

TEST(LookupQuery, OnlyDurableChannelsWithValidNamesAreTaken) {
  Question asked(R"({"topics":["x"],"channels":["one","two#ephemeral","","no name!",")" + std::string(65, 'a') +
                 R"(","three"]})");
  EXPECT_EQ(asked.channels(), (Channels{"one", "three"}));
  EXPECT_TRUE(asked.query->log.empty());
}

TEST(LookupQuery, ATopicIsNamedSoThatItsHashStandsInTheQuery) {
  Question asked(R"({"channels":[]})", "a.b_c-d#ephemeral");
  ASSERT_EQ(asked.server.heads.size(), 1u);
  EXPECT_TRUE(
      asked.server.heads[0].starts_with("GET /channels?topic=a.b_c-d%23ephemeral HTTP/1.1\r\nHost: 127.0.0.1:4161\r\n"
                                        "Accept: application/vnd.nsq; version=1.0\r\nConnection: close\r\n"));
}

TEST(LookupQuery, AResponseThatIsCutOrTooLongIsAFailure) {
  const std::string list = R"({"channels":["one"]})",
                    longest = list + std::string(LookupQuery::kAnswerBytesMax - list.size(), ' ');
  const std::pair<std::string, bool> responses[] = {
      {"NSQ\r\n\r\n", false},
      {"HTTP/1.1 200 OK\r\nContent-Length: 99\r\n\r\n" + list, false},
      {"HTTP/1.1 200 OK\r\nX: " + std::string(16 * 1024, 'x') + "\r\n\r\n" + list, false},
      {"HTTP/1.1 200 OK\r\n\r\n" + longest, true},
      {"HTTP/1.1 200 OK\r\n\r\n" + longest + " ", false},
      {sim::WebServer::document(longest + " "), false}};
  for (const auto& [response, usable] : responses) {
    Question asked;
    asked.world.net().fragment = false;
    asked.server.answer = [text = response](const std::string&) { return text; };
    asked.start();
    asked.wait();
    EXPECT_EQ((*asked.query)->answered(), usable) << response.substr(0, 50);
    EXPECT_EQ(asked.query->log.size(), usable ? 0u : 1u) << response.substr(0, 50);
  }
}

TEST(LookupQuery, ConnectingAndSilenceEndAtTheirLimits) {
  for (const bool reachable : {false, true}) {
    Question asked;
    asked.server.answer = [](const std::string&) { return std::string(); };
    asked.start();
    if (!reachable) asked.world.partition("machine", "server");
    EXPECT_EQ(asked.wait(), (reachable ? LookupQuery::kLimitNs : LookupQuery::kConnectNs) / kSecond);
    EXPECT_FALSE((*asked.query)->answered());
  }
}

TEST(LookupQuery, EndedAtAnyMomentItComesToRestAndLogsNothing) {
  for (std::int64_t after_us = 0; after_us < 2'000; after_us += 50) {
    Question asked;
    asked.server.late_ns = [] { return 2 * kMillisecond; };
    asked.start();
    asked.world.run_for(after_us * kMicrosecond);
    (*asked.query)->end();
    asked.query->poke();
    EXPECT_EQ(asked.wait(), 0) << after_us;
    EXPECT_TRUE(asked.query->log.empty()) << after_us;
  }
}

// A list that turns out to be wrong behind its first names gives none of them.
TEST(LookupQuery, ADocumentThatIsWrongGivesNothingAndIsLogged) {
  for (const char* document : {R"({"channels":["one",2]})", R"({"channels":["one"])", R"({"channels":{}})", "[]", ""}) {
    Question asked(document);
    EXPECT_TRUE(asked.channels().empty()) << document;
    ASSERT_EQ(asked.query->log.size(), 1u) << document;
    EXPECT_TRUE(asked.query->log[0].starts_with("nsqlookupd_query_failed address=\"127.0.0.1:4161\" topic=\"t\" reason=\""));
  }
}

}  // namespace
}  // namespace rq::broker::test
