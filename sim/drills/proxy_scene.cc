#include "sim/drills/proxy_scene.h"

#include "core/discovery/discovery.h"

namespace rq::sim::drills {

ProxyScene::ProxyScene(World& its_world)
    : Scene(its_world),
      proxy(world, "proxy", spare_disk,
            [this](io::Host& host, io::Turn&) { return std::make_unique<proxy::Proxy>(equip ? equip(host) : host, options); }),
      discovery(world, "discovery", spare_disk, [this](io::Host& host, io::Turn&) {
        rq::discovery::Options found;
        for (const Node& node : nodes) found.brokers.insert(node.name + ":4151");
        return std::make_unique<rq::discovery::Discovery>(host, found);
      }) {
  for (Responses& responses : cached) {
    const std::string name = "cache-" + std::to_string(caches.size());
    caches.emplace_back(world, spare_disk, name, "0.0.0.0:4161").answer = [&responses](const std::string& head) {
      const auto found = responses.find(head.substr(4, head.find(' ', 4) - 4));
      std::string text = found != responses.end() ? found->second : WebServer::status(404);
      return text.insert(text.find('\n') + 1, "Connection: close\r\n");
    };
    options.discoveries.push_back(*http::parse_url("http://" + name + ":4161"));
  }
  for (const char* name : {"proxy", "discovery", "cache-0", "cache-1"}) world.name(name, {name});
  options.tcp.age_seconds = 0;
}

void ProxyScene::add_brokers(Number count) {
  for (; count > 0; --count) {
    const std::string name = "broker-" + std::to_string(nodes.size());
    nodes.push_back({name, add_broker(name)});
  }
}

void ProxyScene::start(Number more_brokers) {
  add_brokers(more_brokers);
  for (Node& node : nodes) node.process.boot();
  for (WebServer& cache : caches) cache.start();
  pass(kAtOnce);
  cached.fill(ask_discovery());
  proxy.boot();
  pass(draw(kAtOnce, 2'000));
  metrics(
      "proxy",
      {{"proxy_publish_backends", std::ssize(nodes)}, {"proxy_broker_backends", std::ssize(nodes)}, {"proxy_kodo_gateway", 0}});
  equal(lines("proxy serving tcp_port=4150 http_port=4151"), 1, "lines that name the ports");
}

void ProxyScene::audit() {
  between(static_cast<Number>(proxy.idle_turns_max), 0, 20, "idle turns in a row");
  if (proxy.ended) return;
  world.heal();
  close_clients();
  pass(kAtOnce);
  metrics("proxy", {{"proxy_tcp_connections", 0},
                    {"proxy_tcp_retry_buffer_bytes", 0},
                    {"proxy_producer_ambiguous_failures_total", ambiguous}});
  pass(10);
  expect(static_cast<proxy::Proxy&>(proxy.program()).forwarder().budget_used() == 0, "a free HTTP budget");
  for (const Node& node : nodes)
    if (node.process.serving()) equal(connections(node), 0, "connections that are left at a Broker");
  proxy.request_stop();
  await([this] { return proxy.ended && proxy.ended->status == 0; }, kAtOnce, "a proxy without clients stops at once");
}

void ProxyScene::ail(Node& node, Ailment ailment) {
  if (ailment == Ailment::draining) must(node.name, "POST", "/v1/drain", R"({"enabled":true})");
  if (ailment == Ailment::throttling) node.process.process().disk().claims_full = true;
  if (ailment == Ailment::dead) node.process.kill();
  if (ailment == Ailment::cut_off) world.partition("proxy", node.name);
  pass(ailment == Ailment::throttling ? 1'100 : 5);
}

void ProxyScene::cure(Node& node, Ailment ailment) {
  if (ailment == Ailment::draining) must(node.name, "POST", "/v1/drain", R"({"enabled":false})");
  node.process.process().disk().claims_full = false;
  node.process.boot();
  world.heal();
  if (ailment == Ailment::throttling) pass(1'100);
  await([&] { return node.process.serving(); }, 1'000, "a Broker starts");
}

// Discovery runs only for this, because its polls would take most of a drill's CPU time.
ProxyScene::Responses ProxyScene::ask_discovery() {
  discovery.boot();
  pass(2'500);
  Responses responses;
  for (const char* path : {"/v1/publishers/head", "/v1/publishers", "/v1/brokers"}) {
    Client& client = dial("discovery:4161", "");
    client.send(http_request("GET", path, "", {}));
    responses[path] = WebServer::document(replies(client, 200, "revision").body);
  }
  discovery.kill();
  return responses;
}

void ProxyScene::refresh() {
  cached.fill(ask_discovery());
  const Number before = lines("proxy brokers ");
  await([&] { return lines("proxy brokers ") > before; }, 2'000 + kAtOnce, "the proxy logs a new list after one poll");
  pass(20);
}

ProxyScene::Node& ProxyScene::publish(Client* client, Number within, const std::string& topic) {
  std::vector<Number> before;
  for (const Node& node : nodes) before.push_back(stored(node));
  const Number all = stored();
  if (client == nullptr) {
    replies(post((coin() ? "/pub?topic=" : "/mpub?topic=") + topic), 200, "OK", 0, within);
  } else {
    const Number kind = draw(0, 2);
    client->send(kind == 0 ? pub_command(topic, "m") : kind == 1 ? mpub_command(topic, {"m"}) : dpub_command(topic, 5, "m"));
    answers(*client, "OK", 0, within);
  }
  equal(stored() - all, 1, "copies of a message");
  std::size_t at = 0;
  while (stored(nodes[at]) == before[at]) ++at;
  return nodes[at];
}

Number ProxyScene::stored(const Node& node) const {
  return node.process.serving() ? static_cast<Number>(node.process.broker().counters().publish_messages) : 0;
}

Number ProxyScene::stored() const {
  Number sum = 0;
  for (const Node& node : nodes) sum += stored(node);
  return sum;
}

}  // namespace rq::sim::drills
