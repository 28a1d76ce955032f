// A Broker without node.discovery_urls follows the discoveries that poll it.
#include <fmt/format.h>

#include "core/broker/peers/owner_follower.h"
#include "core/wire/registry.h"
#include "sim/kit/web_server.h"
#include "tests/discovery/owners_stage.h"

namespace rq::sim {
namespace {

class PolledBroker : public OtherOwners {
 protected:
  static constexpr const char* kMarker = "data/follows-discovery";
  using Headers = std::vector<std::pair<std::string, std::string>>;

  // Restarts Broker 1 without node.discovery_urls.
  void unconfigure(const BrokerHarness::Tweak& tweak = {}) {
    brokers[1]->kill();
    brokers[1]->config.node.discovery_urls.clear();
    if (tweak) tweak(brokers[1]->config);
    brokers[1]->boot();
    run(5);
  }
  SimDisk& disk() { return brokers[1]->process().disk(); }
  void secure() {
    disk().put("admin", "admin");
    unconfigure([](broker::Config& config) { config.security.admin_token_file = "admin"; });
  }
  void pause_and_publish() {
    post(0, "/v1/topics/policy?topic=t&create=true&delivery_mode=TTL_DISCARD&message_ttl_seconds=9");
    create(0, "c");
    post(0, "/channel/pause?topic=t&channel=c");
    post(0, "/topic/pause?topic=t");
    run(5);
    post(1, "/pub?topic=t", "m");
    run(60);
  }
  bool follows() { return has(get(1, "/info"), "learns_channels"); }

  // A server on this port that answers like discovery.
  WebServer& serve(int port, std::string topics, const char* head = R"("complete":true,"age_ms":0)") {
    servers.push_back(
        std::make_unique<WebServer>(h.world(), h.disk(), fmt::format("server-{}", port), fmt::format("127.0.0.1:{}", port)));
    servers.back()->answer = [=](const std::string&) {
      return WebServer::document(fmt::format(R"({{"revision":7,{},"topics":[{}]}})", head, topics));
    };
    servers.back()->start();
    return *servers.back();
  }
  void poll(const std::string& port, Headers headers = {}) {
    headers.emplace_back(wire::kDiscoveryPortHeader, port);
    Client& client = h.client();
    ASSERT_TRUE(client.connect(address_of(1), ""));
    client.send(http_request("GET", "/v1/registry/head", "", headers));
    EXPECT_TRUE(h.run_until([&] { return parse_reply(client.raw(), client.closed()).has_value(); }));
    client.close();
  }
  void keep_polling(std::initializer_list<int> ports, int seconds) {
    for (; seconds > 0; seconds -= 5) {
      for (const int port : ports) poll(std::to_string(port));
      run(5);
    }
  }

  std::vector<std::unique_ptr<WebServer>> servers;
};

TEST_F(PolledBroker, KeepsTheJobsOfAChannelThatOnlyAnotherBrokerHas) {
  unconfigure();
  create(0, "absent");
  publish_and_finish(1);
  run(60);
  EXPECT_EQ(channels(1), "absent?=1 live=0");
  EXPECT_FALSE(has(get(1, "/v1/observe/head"), "follows_nobody"));
  EXPECT_TRUE(consume(1, "absent").wait_messages(1));
}

TEST_F(PolledBroker, TakesPausesButNoTtl) {
  unconfigure();
  pause_and_publish();
  EXPECT_EQ(channels(1), "c?=1");
  Client& consumer = consume(1, "c");
  post(1, "/topic/unpause?topic=t");
  EXPECT_FALSE(consumer.wait_messages(1, 20'000));
  post(1, "/channel/unpause?topic=t&channel=c");
  EXPECT_TRUE(consumer.wait_messages(1));
}

TEST_F(PolledBroker, OneDiscoveryThatShowsAnOwnerDeliveringPreventsThePause) {
  unconfigure();
  serve(4170, R"({"name":"t","channels":["a","b"],"paused_channels":["a","b"]})");
  serve(4171, R"({"name":"t","channels":["b"]})");
  keep_polling({4170, 4171}, 5);
  post(1, "/pub?topic=t", "m");
  EXPECT_FALSE(consume(1, "a").wait_messages(1, 500));
  EXPECT_TRUE(consume(1, "b").wait_messages(1, 500));
}

TEST_F(PolledBroker, WithoutARegistryTokenASecuredOneTakesOnlyNamesAndGivesThemNoFiles) {
  secure();
  pause_and_publish();
  run(400);
  EXPECT_EQ(channels(1), "c?=1");
  EXPECT_TRUE(has(get(1, "/v1/observe/head"), "follows_names_only"));
  EXPECT_TRUE(consume(1, "c").wait_messages(1));
}

TEST_F(PolledBroker, AnUnverifiedChannelGivesWayToASizeLimitAndAVerifiedOneDoesNot) {
  const auto accepted = [this](const BrokerHarness::Tweak& secured) {
    disk().put("topics.toml", "[[topics]]\nname = 't*'\nmax_backlog_bytes = 4000");
    unconfigure([&](broker::Config& config) {
      config.queue.topics_file = "topics.toml";
      secured(config);
    });
    create(1, "live");
    int count = 0;
    for (; count < 100 && ask(address_of(1), "POST", "/pub?topic=t", std::string(200, '.')).status == 200; ++count)
      post(1, "/channel/empty?topic=t&channel=live");
    return count;
  };
  create(0, "absent");
  EXPECT_LT(accepted([](broker::Config&) {}), 20);
  disk().put("admin", "admin");
  EXPECT_EQ(accepted([](broker::Config& config) { config.security.admin_token_file = "admin"; }), 100);
  const std::int64_t kept = topic(1).at("channels").at(0).at("depth").as_int64();
  EXPECT_TRUE(kept > 10 && kept < 20) << "it keeps the newest that fit, and has " << kept;
}

TEST_F(PolledBroker, AnUnverifiedChannelGivesWayToDiskPressureAndNoSooner) {
  secure();
  create(0, "absent");
  for (int i = 0; i < 10; ++i) publish_and_finish(1);
  const auto fill_to = [this](std::uint64_t percent) {
    disk().capacity = disk().used() * 100 / percent;
    run(20);
  };
  disk().put("ballast", std::string(8 << 20, '.'));
  fill_to(80);
  EXPECT_EQ(channels(1), "absent?=10 live=0");
  fill_to(90);
  EXPECT_EQ(channels(1), "absent?=0 live=0");
}

TEST_F(PolledBroker, AChannelThatIsDeletedEverywhereStaysDeleted) {
  unconfigure();
  for (const int broker : {0, 1}) create(broker, "c");
  run(5);
  for (const int broker : {1, 0}) post(broker, "/channel/delete?topic=t&channel=c");
  for (int second = 0; second < 30; ++second, run(1)) ASSERT_EQ(channels(1), "") << second;
}

TEST_F(PolledBroker, RemembersThroughAPowerLossWhileDiscoveryIsDown) {
  unconfigure();
  create(0, "absent");
  lookup->kill();
  brokers[1]->kill();
  disk().power_loss();
  unconfigure();
  publish_and_finish(1);
  run(120);
  lookup->boot();
  run(10);
  EXPECT_EQ(channels(1), "absent?=1 live=0");
}

TEST_F(PolledBroker, WritesItsMarkerAgainAfterAFailure) {
  lookup->kill();
  unconfigure();
  disk().put(std::string(kMarker) + "/in-the-way", "");
  lookup->boot();
  run(5);
  EXPECT_TRUE(follows() && brokers[1]->serving());
  disk().remove(std::string(kMarker) + "/in-the-way");
  disk().remove(kMarker);
  run(15);
  EXPECT_EQ(std::ranges::count(disk().files(), std::string("/") + kMarker), 1);
}

TEST_F(PolledBroker, ForgetsAfterADayWithoutAPoll) {
  unconfigure();
  lookup->kill();
  for (const int other : {0, 2}) brokers[other]->kill();
  const auto skip = [this](std::int64_t ns) {
    brokers[1]->process().stand_still(ns);
    h.world().run_for(ns + 5 * kSecond);
  };
  skip(broker::OwnerFollower::kForgetNs - 60 * kSecond);
  EXPECT_TRUE(follows() && disk().exists(kMarker));
  skip(60 * kSecond);
  EXPECT_FALSE(follows() || disk().exists(kMarker));
}

TEST_F(PolledBroker, UnitesItsPollersAndNoneHidesWhatAnotherKnows) {
  unconfigure();
  create(0, "absent");
  publish_and_finish(1);
  serve(4170, R"({"name":"t","channels":["other"]})");
  serve(4171, "");
  serve(4172, "", R"("complete":true,"age_ms":18446744073709551615)");
  keep_polling({4170, 4171, 4172}, 30);
  EXPECT_EQ(channels(1), "absent?=1 live=0 other?=1");
  run(30);
  EXPECT_EQ(channels(1), "absent?=1 live=0");
}

TEST_F(PolledBroker, KeepsMessagesWhileOneOfItsPollersDoesNotAnswer) {
  unconfigure();
  poll("4170");
  publish_and_finish(1);
  keep_polling({4170}, 60);
  serve(4170, R"({"name":"t","channels":["absent"]})");
  keep_polling({4170}, 5);
  EXPECT_EQ(channels(1), "absent?=1 live=0");
}

TEST_F(PolledBroker, AsksAtMostEightAndOnlyWhileTheyPoll) {
  unconfigure();
  for (int port = 4170; port < 4180; ++port) {
    serve(port, "");
    poll(std::to_string(port));
  }
  run(20);
  const auto requests = [this] {
    std::vector<std::size_t> counts;
    for (const auto& server : servers) counts.push_back(server->heads.size());
    return counts;
  };
  const std::vector<std::size_t> before = requests();
  EXPECT_EQ(std::ranges::count(before, 0u), 3) << "the real discovery is the eighth";
  run(20);
  EXPECT_EQ(requests(), before);
  poll("4179");
  run(1);
  ASSERT_FALSE(servers.back()->heads.empty());
  EXPECT_TRUE(servers.back()->heads[0].starts_with("GET /v1/owners?revision=0 "));
}

TEST_F(PolledBroker, IgnoresAnythingButAPortFromADirectPeer) {
  lookup->kill();
  unconfigure();
  const WebServer& server = serve(4170, "");
  for (const char* port : {"0", "69706", "04170", "-4170", "127.0.0.1:4170", "http://127.0.0.1:4170", "4170/path", "4170@a"})
    poll(port);
  for (const char* header : {"Via", "Forwarded", "X-Forwarded-For", "Origin"}) poll("4170", {{header, "http://a"}});
  run(5);
  EXPECT_TRUE(server.heads.empty());
  EXPECT_FALSE(follows() || disk().exists(kMarker));
}

TEST_F(PolledBroker, OneWithARegistryTokenFollowsOnlyThat) {
  lookup->kill();
  const WebServer& server = serve(4170, "");
  disk().put("token", "other");
  disk().put("registry", "right");
  const auto try_strangers = [&] {
    poll("4170");
    for (const char* token : {"Bearer other", "Bearer wrong"}) poll("4170", {{"Authorization", token}});
    run(5);
    EXPECT_TRUE(server.heads.empty());
    EXPECT_FALSE(follows());
  };
  unconfigure([](broker::Config& config) {
    (config.security = {}).console_token_file = "token";
    config.security.registry_token_file = "registry";
  });
  try_strangers();
  poll("4170", {{"Authorization", "Bearer right"}});
  run(1);
  EXPECT_TRUE(follows());
  ASSERT_FALSE(server.heads.empty());
  EXPECT_FALSE(has(server.heads[0], "right"));
}

TEST_F(PolledBroker, APodAThrowawayAndAStandInForNsqdFollowNobody) {
  for (const auto flag : {&broker::Config::in_pod, &broker::Config::throwaway, &broker::Config::ignores_pollers}) {
    unconfigure([&](broker::Config& config) { config.*flag = true; });
    EXPECT_FALSE(follows());
    brokers[1]->config.*flag = false;
  }
}

TEST_F(PolledBroker, ADiscoveryForKodoInvitesNobody) {
  lookup->kill();
  unconfigure();
  discovery::Options options;
  options.address = "127.0.0.1:4161";
  options.brokers = {address_of(1)};
  options.gateways = {true, "gateways"};
  ProgramProcess kodo(h.world(), "kodo", h.disk(),
                      [&](io::Host& host, io::Turn&) { return std::make_unique<discovery::Discovery>(host, options); });
  kodo.boot();
  run(5);
  EXPECT_TRUE(static_cast<discovery::Discovery&>(kodo.program()).ready());
  EXPECT_FALSE(follows());
  kodo.kill();
}

}  // namespace
}  // namespace rq::sim
