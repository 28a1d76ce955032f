// The whole proxy in front of two real Brokers, with a discovery that always lists both.
#include "core/proxy/proxy.h"
#include "io/sim/machine_disk.h"
#include "tests/proxy/tcp_stage.h"

namespace rq::proxy {
namespace {

class SickBrokers : public testing::Test, public test::TcpStage<Session> {
 protected:
  SickBrokers() {
    add_real(2, [this](broker::Config& config) { config.node.broadcast_address = all.back().address; });
    source.answer = [this](const std::string&) {
      return sim::WebServer::document(R"({"revision":1,"producers":[)" + wire::open_producer_json(all[0]) + "}," +
                                      wire::open_producer_json(all[1]) + "}]}");
    };
    source.start();
    program.boot();
    process = &program.process();
    world.run_for(kSecond);
  }
  void delay_disk(std::size_t number, std::int64_t ns) {
    real[number].process().disk().faults.stall = ns > 0 ? 1'024 : 0;
    real[number].process().disk().faults.stall_ns_max = ns;
  }
  void keep_publishing(sim::Client& client, std::int64_t seconds, int pipelined = 1) {
    for (const Instant end = world.now() + seconds * kSecond; world.now() < end; world.run_for(300 * kMillisecond)) {
      for (int i = 0; i < pipelined; ++i) client.pub("t", "m");
      for (int i = 0; i < pipelined; ++i) ASSERT_EQ(client.answer().payload, "OK");
    }
  }
  sim::HttpReply ask(std::string_view method, std::string_view target, std::string_view body = "") {
    test::Caller caller(world, "caller-" + std::to_string(++callers));
    caller.open(process->ip() + ":4151");
    caller.send(sim::http_request(method, target, body, {}));
    return caller.reply();
  }
  wire::ProxyStatus status() { return wire::read_proxy_status(bytes_of(ask("GET", "/v1/proxy").body)).value(); }
  std::uint64_t published(std::size_t number) { return real[number].broker().counters().publish_messages; }

  int callers = 0;
  sim::WebServer source{world, world.make_disk("source"), "source", "0.0.0.0:4161"};
  sim::ProgramProcess program{world, "proxy", world.make_disk("proxy"), [this](io::Host& host, io::Turn&) {
                                Options options;
                                options.discoveries = {*http::parse_url("http://" + source.process().ip() + ":4161")};
                                return std::make_unique<Proxy>(host, options);
                              }};
};

TEST_F(SickBrokers, ALoneProducerLeavesASlowBrokerAndTestsItWithOnePublishOfItsPipeline) {
  sim::Client& client = connect();
  keep_publishing(client, 1);
  delay_disk(0, 100 * kMillisecond);
  keep_publishing(client, 20);
  EXPECT_EQ(status().avoided.at(0).reason, "slow");
  EXPECT_NE(ask("GET", "/metrics").body.find(R"(broker_avoided{node_id="1",broker="broker-0",reason="slow"} 1)"),
            std::string::npos);
  const std::uint64_t before = published(0);
  keep_publishing(client, 40, 5);
  EXPECT_EQ(published(0), before + 1);
  delay_disk(0, 0);
  keep_publishing(client, 50);
  EXPECT_TRUE(status().avoided.empty());
}

TEST_F(SickBrokers, ASlowBrokerTakesWhatTheOtherRejects) {
  sim::Client& client = connect();
  keep_publishing(client, 1);
  delay_disk(0, 100 * kMillisecond);
  keep_publishing(client, 20);
  real[1].process().disk().claims_full = true;
  keep_publishing(client, 5);
  EXPECT_EQ(ask("POST", "/pub?topic=t", "m").header("x-rustqueue-broker"), "broker-0:4151");
  EXPECT_EQ(status().avoided.at(0).reason, "slow");
}

// The other Broker is not avoided for that, so the connection is free to move there at once.
TEST_F(SickBrokers, ASlowBrokerTakesATopicThatIsFullOnTheOther) {
  real[1].process().disk().put("topics.toml", "[[topics]]\nname = 'full'\nmax_backlog_bytes = 1000\n");
  real[1].config.queue.topics_file = "topics.toml";
  real[1].kill();
  real[1].boot();
  world.run_for(10 * kSecond);
  sim::Client& client = connect();
  keep_publishing(client, 1);
  delay_disk(0, 100 * kMillisecond);
  keep_publishing(client, 20);
  const std::uint64_t before = published(0);
  for (int i = 0; i < 10; ++i) {
    client.pub("full", std::string(300, 'm'));
    ASSERT_EQ(client.answer(3'000).payload, "OK") << i;
  }
  EXPECT_GT(published(0), before + 5);
  EXPECT_EQ(status().avoided.at(0).reason, "slow");
}

TEST_F(SickBrokers, AStallIsFoundWithoutDiscoveryAndARejectionIsNotRetriedThere) {
  sim::Client& client = connect();
  keep_publishing(client, 1);
  delay_disk(0, 600 * kSecond);
  EXPECT_EQ(publish(client, "m", 9'900), "");
  EXPECT_TRUE(client.answer(200).is_error("E_AMBIGUOUS"));
  EXPECT_EQ(published(1), 0u);
  real[1].process().disk().claims_full = true;
  world.run_for(100 * kSecond);
  EXPECT_EQ(status().avoided.at(0).reason, "stalled");
  EXPECT_TRUE(publish(connect(), "m", 100).starts_with("E_THROTTLED"));
  EXPECT_EQ(ask("POST", "/pub?topic=t", "m").status, 429);
}

TEST_F(SickBrokers, ALargeCommitGetsItsTimeOverHttpAndSoDoItsBystandersAndItsBrokersHealth) {
  sim::Client &first = connect(), &second = connect();
  for (sim::Client* client : {&first, &second}) keep_publishing(*client, 1);
  for (auto& broker : real) static_cast<sim::MachineDisk&>(broker.process().disk()).bytes_per_second = 1 << 18;
  test::Caller large(world, "large");
  large.open(process->ip() + ":4151");
  large.send(sim::http_request("POST", "/pub?topic=t", std::string(9 << 20, 'x'), {}));
  world.run_for(2 * kSecond);
  for (sim::Client* client : {&first, &second}) client->pub("t", "m");
  world.run_for(30 * kSecond);
  EXPECT_EQ(status().avoided.at(0).reason, "stalled");
  test::Caller probe(world, "probe");
  probe.open(status().avoided[0].address + ":4151");
  probe.send(sim::http_request("GET", "/v1/health", "", {}));
  EXPECT_EQ(probe.reply().status, 200);
  EXPECT_EQ(large.reply().status, 200);
  for (sim::Client* client : {&first, &second}) EXPECT_EQ(client->answer().payload, "OK");
}

TEST_F(SickBrokers, WhileAllDisksHangAPublishWaitsAMinuteAndNoPauseOutlastsTheHang) {
  sim::Client &first = connect(), &second = connect();
  for (sim::Client* client : {&first, &second}) keep_publishing(*client, 1);
  for (const std::size_t number : {0u, 1u}) delay_disk(number, 70 * kSecond);
  second.pub("t", "m");
  EXPECT_EQ(publish(first, "m", 500), "");
  for (const std::size_t number : {0u, 1u}) delay_disk(number, 0);
  EXPECT_FALSE(first.wait_frames(1, 59'000));
  for (sim::Client* client : {&first, &second}) EXPECT_TRUE(client->answer(1'000).is_error("E_AMBIGUOUS"));
  EXPECT_EQ(publish(connect(), "m", 11'000), "OK");
  world.run_for(15 * kSecond);
  EXPECT_TRUE(status().avoided.empty());
}

TEST_F(SickBrokers, WithoutDnsTheLastAddressServesUnlessAnotherQueueHasIt) {
  for (const wire::Producer& broker : all) world.name(broker.address, {});
  real[0].kill();
  real[0].config.node.broadcast_address = "broker-0.other";
  real[0].boot();
  for (int i = 0; i < 10; ++i) {
    world.run_for(2 * kSecond);
    EXPECT_EQ(publish(connect(), "m", 100), "OK");
    EXPECT_EQ(ask("POST", "/pub?topic=t", "m").status, 200);
  }
  EXPECT_EQ(published(0), 0u);
  EXPECT_EQ(status().unresolved, (std::vector<std::string>{"broker-0", "broker-1"}));
  for (const wire::Producer& broker : all) world.name(broker.address, {broker.address});
  world.run_for(AddressBook::kRefreshNs + Sources::kPeriodNs);
  EXPECT_TRUE(status().unresolved.empty());
}

TEST_F(SickBrokers, EveryAddressOfANameIsTried) {
  world.partition("proxy", "broker-1");
  world.name("broker-0", {"source", "broker-1", "broker-0"});
  EXPECT_EQ(publish(connect(), "m", 1'100), "OK");
  EXPECT_TRUE(status().avoided.empty());
}

}  // namespace
}  // namespace rq::proxy
