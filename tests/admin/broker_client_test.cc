#include "core/admin/broker_client.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>

#include "core/io/program.h"
#include "sim/kit/program_process.h"
#include "sim/kit/web_server.h"

namespace rq::admin {
namespace {

// Sends one request to each Broker, and ends when all replies have come.
class Sender final : public io::Program {
 public:
  Sender(io::Host& host, ClientLimits limits, const Request& request, const std::vector<Broker>& brokers) : client(host, limits) {
    client.start(request, brokers);
  }
  void start(Now) override {}
  void expire(Now now) override { client.expire(now); }
  void settle(Now now) override {
    client.settle(now);
    in_flight_most = std::max(in_flight_most, client.in_flight().size());
    while (auto reply = client.next()) EXPECT_TRUE(replies.emplace(reply->broker, *reply).second);
  }
  Instant next_deadline() const override { return client.next_deadline(); }
  const io::End* ended() const override { return nullptr; }

  BrokerClient client;
  std::map<std::string, Reply> replies;
  std::size_t in_flight_most = 0;
};

class BrokerClientTest : public testing::Test {
 protected:
  sim::WebServer& add(std::string response) {
    const std::string name = fmt::format("b{}", brokers.size());
    sim::WebServer& server =
        *servers.emplace_back(std::make_unique<sim::WebServer>(world, world.make_disk(name), name, "0.0.0.0:4151"));
    server.start();
    server.answer = [response](const std::string&) { return response; };
    brokers.push_back({name, server.process().ip() + ":4151"});
    return server;
  }
  Sender& send(const Request& request, ClientLimits limits = {}) {
    process.emplace(world, "sender", world.make_disk("sender"),
                    [=, this](io::Host& host, io::Turn&) { return std::make_unique<Sender>(host, limits, request, brokers); });
    world.run_until([] { return false; }, kSecond);  // The servers begin to listen.
    process->boot();
    auto& sender = static_cast<Sender&>(process->program());
    EXPECT_TRUE(world.run_until([&] { return sender.client.open() == 0; }, 600 * kSecond));
    return sender;
  }

  sim::World world{1};
  std::vector<std::unique_ptr<sim::WebServer>> servers;
  std::vector<Broker> brokers;
  std::optional<sim::ProgramProcess> process;
};

TEST_F(BrokerClientTest, EachBrokerGetsOneOfTheFourOutcomes) {
  sim::WebServer& good = add(sim::WebServer::document("{}"));
  add(sim::WebServer::status(409, R"({"message":"E_BAD_TAIL","detail":"of another Broker"})"));
  add("");
  add(sim::WebServer::status(502, "<html>"));
  brokers.push_back({"closed", good.process().ip() + ":9"});
  brokers.push_back({"pending", ""});
  auto& replies = send({.tag = 7, .method = "POST", .target = "/x", .token = "secret"}).replies;
  ASSERT_EQ(replies.size(), 6u);
  EXPECT_EQ(replies["b0"].outcome, Outcome::done);
  EXPECT_EQ(replies["b0"].tag, 7u);
  EXPECT_NE(good.heads.at(0).find("Authorization: Bearer secret"), std::string::npos);
  EXPECT_EQ(replies["b1"].outcome, Outcome::refused);
  EXPECT_EQ(replies["b1"].code(), "E_BAD_TAIL");
  EXPECT_EQ(replies["b1"].failure(), "HTTP 409 E_BAD_TAIL: of another Broker");
  EXPECT_EQ(replies["b2"].outcome, Outcome::unknown);
  EXPECT_EQ(replies["b3"].failure(), "HTTP 502");
  EXPECT_EQ(replies["closed"].outcome, Outcome::not_sent);
  EXPECT_EQ(replies["pending"].outcome, Outcome::not_sent);
}

TEST_F(BrokerClientTest, ARequestThatWaitsForItsTurnKeepsItsWholeTimeout) {
  for (int i = 0; i < 9; ++i) add(sim::WebServer::document("{}")).late_ns = [] { return 2 * kSecond; };
  const Sender& sender = send({.timeout_ns = 3 * kSecond}, {.in_flight_max = 2});
  EXPECT_EQ(sender.in_flight_most, 2u);
  EXPECT_EQ(std::ranges::count_if(sender.replies, [](const auto& entry) { return entry.second.done(); }), 9);
}

}  // namespace
}  // namespace rq::admin
