// Whole Gateways between real Brokers and the Kodo stand-in.
#include <fmt/format.h>

#include "core/gateway/gateway.h"
#include "sim/cluster/kodo_actors.h"
#include "tests/proxy/tcp_stage.h"

namespace rq::gateway {
namespace {

using sim::cluster::KodoClient;

struct KodoProcess final : io::Shard {
  KodoProcess(io::Host& host, std::string lookupd) : client(host, {.client_id = "kodo", .lookupd = std::move(lookupd)}) {}
  void expire(Now) override {}
  void settle(Now now) override { client.run(now.mono); }
  Instant next_deadline() const override { return client.next_deadline(); }
  KodoClient client;
};

// Three Brokers and three Gateways. Gateway 0 has the smallest budget, and the discovery of Gateway 2 lists no publisher.
class KodoCluster : public testing::Test, public proxy::test::TcpStage<Session> {
 protected:
  KodoCluster() : lookupd(world, world.make_disk("lookupd"), "lookupd", "0.0.0.0:4161") {
    world.net().fragment = false;
    world.net().buffer_bytes = 4 << 20;
    add_real(3, [](broker::Config& config) {
      config.storage.feature_level = 2;
      config.storage.max_segment_bytes = 256 << 20;
      config.queue.max_message_bytes = kMessageBytesMax;
      config.limits.max_body_bytes = kBodyBytesMax;
      config.limits.node_publish_inflight_bytes = 1 << 30;
      config.limits.connection_publish_inflight_bytes = 160 << 20;
      config.limits.node_delivery_inflight_bytes = 512 << 20;
      config.limits.connection_delivery_inflight_bytes = 128 << 20;
    });
    lookupd.answer = [](const std::string& head) {
      std::string list;
      for (int i = 0; i < 3 && !head.starts_with("GET /empty/v1/publishers "); ++i) {
        list += fmt::format(R"({}{{"broadcast_address":"{}-{}","tcp_port":4150,"http_port":4151,"node_id":{}}})",
                            i > 0 ? "," : "", head.starts_with("GET /nodes ") ? "gateway" : "broker", i, i + 1);
      }
      return sim::WebServer::document(R"({"revision":1,"producers":[)" + list + "]}");
    };
    lookupd.start();
    world.name("lookupd", {"lookupd"});
    for (int i = 0; i < 3; ++i) {
      proxy::Options options = default_options();
      options.discoveries = {*http::parse_url(i == 2 ? "http://lookupd:4161/empty/" : "http://lookupd:4161")};
      if (i == 0) options.forwards.inflight_bytes_max = kBudgetBytesMin;
      options.linger_ns = kSecond;
      const std::string name = "gateway-" + std::to_string(i);
      gateways
          .emplace_back(world, name, world.make_disk(name),
                        [options](io::Host& host, io::Turn&) { return std::make_unique<Gateway>(host, options); })
          .boot();
      world.name(name, {name});
    }
    process = &world.make_process("kodo", world.make_disk("kodo"), proxy::test::making<KodoProcess>(std::string("lookupd:4161")));
    process->start();
    process->poke();
    world.run_for(kSecond);
  }

  KodoClient& kodo() { return static_cast<KodoProcess*>(process->shard())->client; }
  Gateway& gateway(std::size_t number) { return static_cast<Gateway&>(gateways[number].program()); }
  void send(std::string command) {
    kodo().publish(++published, std::move(command));
    process->poke();
  }
  KodoClient::Result result() {
    EXPECT_TRUE(world.run_until([&] { return kodo().idle(); }, 100 * kSecond));
    return kodo().take_results().at(0);
  }
  sim::HttpReply ask(const std::string& address, std::string_view method, std::string_view target) {
    proxy::test::Caller& caller = callers.emplace_back(world, "caller-" + std::to_string(callers.size()));
    caller.open(address);
    caller.send(sim::http_request(method, target, "", {}));
    return caller.reply();
  }
  std::int64_t count_at(const std::string& address) {
    sim::cluster::ChannelSums sums;
    EXPECT_TRUE(sim::cluster::add_channel_stats(ask(address, "GET", "/stats?format=json&topic=t&channel=c"), "t", "c", sums))
        << address;
    return sums["message_count"];
  }
  std::vector<std::int64_t> broker_counts() {
    return {count_at("broker-0:4151"), count_at("broker-1:4151"), count_at("broker-2:4151")};
  }
  std::vector<std::int64_t> shard_counts() {
    return {count_at("gateway-1:4151"), count_at("gateway-1:4154"), count_at("gateway-2:4155")};
  }
  void create_channel() {
    for (const wire::Producer& broker : all) {
      ask(broker.address + ":4151", "POST", "/topic/create?topic=t");
      ASSERT_EQ(ask(broker.address + ":4151", "POST", "/channel/create?topic=t&channel=c").status, 200);
    }
  }

  sim::WebServer lookupd;
  std::deque<sim::ProgramProcess> gateways;
  std::deque<proxy::test::Caller> callers;
  std::uint64_t published = 0;
};

// G-36
TEST_F(KodoCluster, TheLargestPublishFailsOverOnceAndLaterOnesFollowADrain) {
  create_channel();
  for (const char* address : {"gateway-0:4151", "gateway-1:4154", "gateway-2:4155"})
    EXPECT_EQ(ask(address, "POST", "/pub?topic=t").status, 404);
  connect_to("gateway-0", std::string("  V2PUB x\n\x02\x80\0\0x", 15));
  world.run_for(kSecond);
  EXPECT_EQ(gateway(0).budget_used(), 41'943'040u);

  std::string body(KodoClient::kMessageBytesMax, 'x');
  for (std::size_t at = 0; at < body.size(); at += 4'099) body[at] = static_cast<char>(at / 4'099);
  send(sim::pub_command("t", body));
  const KodoClient::Result large = result();
  ASSERT_EQ(large.error, "");
  ASSERT_EQ(large.attempts.size(), 2u);
  EXPECT_EQ(large.attempts.back().node, "gateway-1:4150");
  const std::vector<std::int64_t> counts = broker_counts();
  ASSERT_EQ(counts[0] + counts[1] + counts[2], 1);
  EXPECT_EQ(shard_counts(), counts);
  const auto owner = static_cast<std::size_t>(std::ranges::find(counts, 1) - counts.begin());
  sim::Client& consumer = connect_to(all[owner].address, "  V2SUB t c\nRDY 1\n");
  const auto message = consumer.message(60'000);
  ASSERT_TRUE(message.has_value());
  EXPECT_TRUE(message->body == body);

  sim::Client& stranded = connect_to("gateway-2", "  V2" + sim::pub_command("t", "m"));
  EXPECT_TRUE(stranded.wait_closed());
  EXPECT_EQ(stranded.raw(), "");
  EXPECT_NE(ask("gateway-2:4160", "GET", "/metrics").body.find("\nrustqueue_proxy_publish_backends 0\n"), std::string::npos);

  // The rest of Gateway 0's budget goes too, so that Kodo stays on its connection to Gateway 1.
  std::string filler = "  V2PUB x\n";
  put32(filler, static_cast<std::uint32_t>(kBudgetBytesMin - gateway(0).budget_used()));
  connect_to("gateway-0", filler);
  world.run_for(kSecond);
  drain(owner);
  send(sim::pub_command("t", "after the drain"));
  EXPECT_EQ(result().error, "");
  EXPECT_GT(gateway(1).tcp().counters().retries, 0u);
  send(sim::dpub_command("t", 10, "deferred"));
  EXPECT_EQ(result().error, "");
  EXPECT_EQ(gateway(1).tcp().size(), 1u);
  const std::vector<std::int64_t> last = shard_counts();
  EXPECT_EQ(last[owner], 1);
  EXPECT_EQ(last[0] + last[1] + last[2], 3);
}

// G-25
TEST_F(KodoCluster, AGatewayKilledInAnyPhaseCostsAFailoverAndAtMostOneDuplicate) {
  create_channel();
  std::int64_t total = 0, duplicates = 0;
  for (std::int64_t after_us = 0; after_us < 4'000; after_us += 200) {
    send(sim::pub_command("t", "warm"));
    ASSERT_EQ(result().error, "");
    const std::uint64_t before = gateway(0).budget_used();
    send(sim::pub_command("t", "m"));
    world.run_for(after_us * kMicrosecond);
    const bool may_be_forwarded = kodo().idle() || gateway(0).budget_used() > before || after_us > 200;
    gateways[0].kill();
    ASSERT_EQ(result().error, "");
    gateways[0].boot();
    world.run_for(kSecond);
    const std::vector<std::int64_t> counts = broker_counts();
    const std::int64_t copies = counts[0] + counts[1] + counts[2] - total - 1;
    EXPECT_TRUE(copies == 1 || (copies == 2 && may_be_forwarded)) << copies << " after " << after_us;
    total += copies + 1;
    duplicates += copies - 1;
  }
  EXPECT_GT(duplicates, 0);
}

TEST_F(KodoCluster, AfterSigtermAGatewayIsUnreadyThenAnswersWhatItForwardedAndExits) {
  for (auto& broker : real)
    broker.process().disk().faults = {.latency_ns_min = 300 * kMillisecond, .latency_ns_max = 300 * kMillisecond};
  gateways[0].request_stop();
  EXPECT_EQ(ask("gateway-0:4151", "GET", "/v1/health").status, 503);
  send(sim::pub_command("t", "m"));
  const KodoClient::Result published_one = result();
  EXPECT_EQ(published_one.error, "");
  EXPECT_EQ(published_one.attempts.size(), 1u);
  world.run_for(kSecond);
  ASSERT_TRUE(gateways[0].ended.has_value());
  EXPECT_EQ(gateways[0].ended->status, 0);
}

}  // namespace
}  // namespace rq::gateway
