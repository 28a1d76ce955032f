// Three real Brokers that follow a real discovery.
#pragma once

#include "core/discovery/discovery.h"
#include "tests/broker/http_test_support.h"

namespace rq::sim {

class OtherOwners : public testing::Test {
 protected:
  static constexpr int kBrokers = 3;
  static std::string address_of(int broker) { return "127.0.0.1:" + std::to_string(5001 + 10 * broker); }

  OtherOwners() {
    h.world().net().fragment = false;
    discovery::Options options;
    options.address = "127.0.0.1:4161";
    for (int i = 0; i < kBrokers; ++i) {
      broker::Config config = harness_config();
      config.node.id = 1 + static_cast<std::uint64_t>(i);
      config.node.discovery_urls = {"127.0.0.1:4169", "http://127.0.0.1:4161/"};  // nobody listens at the first
      config.network.tcp_address = "127.0.0.1:" + std::to_string(5000 + 10 * i);
      config.network.http_address = address_of(i);
      config.queue.bootstrap_retention_seconds = 5;
      config.storage.maintenance_startup_delay_seconds = 0;
      const std::string name = "broker-" + std::to_string(i);
      brokers.push_back(std::make_unique<BrokerProcess>(h.world(), name, h.world().make_disk(name), config));
      brokers.back()->boot();
      options.brokers.insert(address_of(i));
    }
    lookup = std::make_unique<ProgramProcess>(
        h.world(), "discovery", h.world().make_disk("discovery"),
        [options](io::Host& host, io::Turn&) { return std::make_unique<discovery::Discovery>(host, options); });
    lookup->boot();
    run(5);
  }
  void run(std::int64_t seconds) { h.run_for(seconds * 1'000); }
  void restart(std::size_t broker) {
    brokers[broker]->kill();
    brokers[broker]->process().disk().power_loss();
    brokers[broker]->boot();
    EXPECT_TRUE(h.run_until([&] { return brokers[broker]->serving(); }));
  }
  HttpReply ask(const std::string& address, std::string_view method, const std::string& target, std::string_view body = "") {
    Client& client = h.client();
    if (!client.connect(address, "")) return {};
    client.send(http_request(method, target, body, {{"Authorization", "Bearer admin"}}));
    std::optional<HttpReply> reply;
    h.run_until([&] { return (reply = parse_reply(client.raw(), client.closed())).has_value(); });
    client.close();
    return reply.value_or(HttpReply{});
  }
  void post(int broker, const std::string& target, std::string_view body = "") {
    EXPECT_EQ(result_of(ask(address_of(broker), "POST", target, body)), "200") << target;
  }
  std::string get(int broker, const std::string& target) { return ask(address_of(broker), "GET", target).body; }
  std::string of_discovery(const std::string& target) { return ask("127.0.0.1:4161", "GET", target).body; }
  void create(int broker, const std::string& channel) {
    post(broker, "/topic/create?topic=t");
    post(broker, "/channel/create?topic=t&channel=" + channel);
  }
  // Leaves a message that only the bootstrap window and provisional Channels keep.
  void publish_and_finish(int broker) {
    post(broker, "/pub?topic=t", "m");
    create(broker, "live");
    post(broker, "/channel/empty?topic=t&channel=live");
  }
  boost::json::object topic(int broker) { return first_topic(boost::json::parse(get(broker, "/v1/stats?topic=t"))); }
  // "name=depth" for each Channel, with "?" behind a provisional one.
  std::string channels(int broker) {
    std::string text;
    const boost::json::object row = topic(broker);
    for (const boost::json::value& channel : row.at("channels").as_array())
      text += (text.empty() ? "" : " ") + std::string(channel.at("name").as_string()) +
              (channel.as_object().contains("provisional") ? "?=" : "=") + boost::json::serialize(channel.at("depth"));
    return text;
  }
  bool registers(int broker, const std::string& channel) { return has(get(broker, "/v1/registry"), '"' + channel + '"'); }
  static bool has(const std::string& text, const std::string& part) { return text.find(part) != std::string::npos; }

  // A consumer of the Topic that is ready for a hundred messages.
  Client& consume(int broker, const std::string& channel) {
    Client& client = h.client();
    EXPECT_TRUE(client.connect("127.0.0.1:" + std::to_string(5000 + 10 * broker)));
    client.sub("t", channel);
    client.rdy(100);
    EXPECT_TRUE(client.wait_frames(1));
    return client;
  }

  BrokerHarness h{7};  // its own Broker is not started
  std::vector<std::unique_ptr<BrokerProcess>> brokers;
  std::unique_ptr<ProgramProcess> lookup;
};

}  // namespace rq::sim
