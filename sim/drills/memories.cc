// What a program remembers must not be believed for longer than it holds, and what it has forgotten must not pass for absent.
#include <fmt/format.h>

#include "core/discovery/discovery.h"
#include "sim/broker/auth_server.h"
#include "sim/drills/broker_scene.h"
#include "sim/drills/proxy_scene.h"
#include "sim/drills/refusals.h"

namespace rq::sim::drills {

// Behind the proxy, clients with the same secret share a cached response, however late each of them logs in.
void a_grant_lasts_exactly_its_time_for_every_client(ProxyScene& s) {
  const Number ttl = s.draw(3, 12), most = s.draw(3, 12), lasts = 1'000 * std::min(ttl, most);
  bool revoked = false;
  WebServer& server = s.auth_server.emplace(s.world, s.spare_disk, "auth", "0.0.0.0:80");
  server.answer = [&revoked, ttl](const std::string&) {
    return AuthServer::grant(R"(["publish"])", revoked ? "^other$" : ".*", R"([".*"])", ttl);
  };
  server.start();
  s.add_brokers(1);
  s.nodes[0].process.config.security.auth_http_addresses = {server.process().ip() + ":80"};
  s.nodes[0].process.config.limits.auth_max_ttl_seconds = most;
  s.options.tcp.opaque = true;
  s.start();
  const Number began = s.now();
  std::vector<Client*> clients;
  for (; s.now() < began + lasts - 1'000; s.pass(s.draw(200, 900))) {
    clients.push_back(&s.producer("{}"));
    clients.back()->send(auth_with("secret"));
    s.answers(*clients.back(), "identity");
    revoked = true;
    s.expect(is_accepted(*clients.back()), "a publish while the grant lasts");
  }
  s.pass(began + lasts + kAtOnce - s.now());
  for (Client* client : clients) s.expect(!is_accepted(*client), "no publish once the grant has run out");
}

// Discovery's file changes several times before the Broker's does, as when a Secret is edited twice.
void discovery_offers_each_replaced_token_for_five_minutes(BrokerScene& s) {
  s.config.security.registry_token_file = "token";
  for (SimDisk* disk : {&s.disk, &s.spare_disk}) disk->put("token", "token-0");
  s.start();
  ProgramProcess discovery(s.world, "discovery", s.spare_disk, [](io::Host& host, io::Turn&) {
    discovery::Options options;
    options.brokers.insert("broker:4151");
    options.registry_token_file = "token";
    return std::make_unique<discovery::Discovery>(host, options);
  });
  s.world.name("discovery", {"discovery"});
  discovery.boot();
  const auto is_listed_after = [&](Number ms) {
    s.pass(ms);
    Client& client = s.dial("discovery:4161", http_request("GET", "/v1/publishers", "", {}));
    return s.reply_to(client, kAtOnce).value_or(HttpReply{}).body.find("broadcast_address") != Text::npos;
  };
  s.expect(is_listed_after(3'000), "a Broker with the current token");
  const Number first = s.now(), last = s.draw(1, 4);
  for (Number version = 1; version <= last; ++version) {
    s.spare_disk.put("token", fmt::format("token-{}", version));
    s.expect(is_listed_after(s.draw(10'000, 40'000)), "a Broker with a token that was replaced within five minutes");
  }
  if (s.coin()) {
    s.expect(is_listed_after(first + 295'000 - s.now()), "that Broker just before the five minutes end");
    s.expect(!is_listed_after(20'000), "no Broker with a token that was replaced earlier");
  }
  s.disk.put("token", fmt::format("token-{}", last));
  s.expect(is_listed_after(10'000), "a Broker whose file has caught up");
  discovery.kill();
  s.config.security = {};  // The audit has no token.
  s.restart();
}

// The absence may outlast the proxy's memory of the Broker, and the proxy itself.
void a_cancel_is_unresolved_for_as_long_as_its_broker_is_away(ProxyScene& s) {
  s.start(2);
  ProxyScene::Node& node = s.nodes[static_cast<std::size_t>(s.draw(0, 1))];
  s.must(node.name, "POST", "/topic/create?topic=t");
  s.must(node.name, "POST", "/channel/create?topic=t&channel=c");
  for (Number round = s.draw(1, 2); round > 0; --round) {
    const HttpReply published = s.replies(s.request(node.name, "POST", "/pub?topic=t", "m"), 200, "OK");
    const std::string cancel = fmt::format("/topic/cancel?topic=t&id={}", published.header("x-rustqueue-message-id"));
    s.ail(node, Ailment::dead);
    s.refresh();
    s.pass(s.one_of({0, 70'000, 400'000}));
    if (s.coin()) {
      s.proxy.kill();
      s.proxy.boot();
      s.pass(2'000);
    }
    s.replies(s.post(cancel, ""), 503, R"("result":"unresolved")");
    s.cure(node, Ailment::dead);
    s.refresh();
    s.replies(s.post(cancel, ""), 200, R"("result":"cancelled")");
  }
}

}  // namespace rq::sim::drills
