// Brokers, discovery and a proxy. The proxy reads discovery through two caches, so that a drill decides how long its list lags.
#pragma once

#include <array>
#include <map>

#include "core/proxy/proxy.h"
#include "sim/drills/scene.h"
#include "sim/kit/web_server.h"

namespace rq::sim::drills {

enum class Ailment : std::uint8_t { draining, throttling, dead, cut_off };

class ProxyScene : public Scene {
 public:
  struct Node {
    std::string name;
    BrokerProcess& process;
  };
  using Responses = std::map<std::string, std::string>;  // by path

  explicit ProxyScene(World& its_world);

  void add_brokers(Number count);
  void start(Number more_brokers = 0);
  void audit();  // When the clients have left, nothing stays open or charged, and the proxy stops at once.

  void ail(Node& node, Ailment ailment);
  void cure(Node& node, Ailment ailment);
  void freeze(Node& node, Number ms) { node.process.process().stand_still(ms * kMillisecond); }
  Responses ask_discovery();
  void refresh();  // until the proxy has the current list

  Client& producer(Text identify = "") { return connect("proxy", identify); }
  Client& post(Text target = "/pub?topic=t", Text content = "m") { return request("proxy", "POST", target, content); }
  // Over HTTP without a client. Returns the Broker that has stored the message.
  Node& publish(Client* client, Number within = kAtOnce, const std::string& topic = "t");
  Node& other(const Node& node) { return nodes[&node == &nodes[0] ? 1 : 0]; }
  Number stored(const Node& node) const;  // since its start
  Number stored() const;
  Number connections(const Node& node) { return metric(node.name, "tcp_connections"); }
  Number retries() { return metric("proxy", "proxy_producer_retries_total"); }
  Number rotations() { return metric("proxy", "proxy_tcp_connection_rotations_total"); }
  Number avoidances() const { return lines("proxy broker_avoided"); }

  proxy::Options options;
  std::function<io::Host&(io::Host&)> equip;  // If set, it gives the proxy another Host.
  std::deque<Node> nodes;
  std::deque<WebServer> caches;
  std::array<Responses, 2> cached;
  ProgramProcess proxy;
  ProgramProcess discovery;  // It runs only if a drill boots it.
  Number ambiguous = 0;      // publishes that the drill has put in doubt
};

}  // namespace rq::sim::drills
