// An address that a Broker advertises may lead to another Broker, or nowhere.
#include <fmt/format.h>

#include "tests/ctl/worker.h"

namespace rq::ctl::test {
namespace {

class WrongAddress : public Consuming {
 protected:
  WrongAddress() { tokens.admin = "the admin"; }
  std::string add_advertising(const std::string& host, std::uint64_t tcp_port = 0) {
    configure = [host, tcp_port](broker::Config& config) {
      config.node.broadcast_address = host;
      config.network.advertised_tcp_port = tcp_port;
    };
    publish(add_broker("given"), "orders", 5);
    return address(3);
  }
  std::string add_lookupd(const std::string& name, const std::string& listed) {
    sim::WebServer& server = add_web_pod(name, "");
    server.answer = [listed](const std::string& head) {
      if (!head.starts_with("GET /nodes ")) return sim::WebServer::status(404, "{}");
      return sim::WebServer::document(R"({"producers":[{"http_port":4151,"broadcast_address":")" + listed + "\"}]}");
    };
    return server.process().ip() + ":4151";
  }
};

TEST_F(WrongAddress, ABrokerAsTheLookupServerStandsForItself) {
  fill(3);
  const std::string given = add_advertising(brokers[0]->process().ip());
  must("consume orders billing --count 1 --lookup " + given + " -- work");
  EXPECT_EQ(depth("orders billing --brokers " + given), 4);
  must("topic empty orders --yes --lookup " + given);
  EXPECT_EQ(depth("orders billing --brokers " + given), 0);
  EXPECT_EQ(depth("orders billing" + by_address()), 3);
}

TEST_F(WrongAddress, AnNsqPortThatRefusesIsNamed) {
  const Result result = run("consume orders billing --brokers " + add_advertising("given", 4250) + " -- work");
  EXPECT_EQ(result.status, 1);
  EXPECT_TRUE(has(result.err, ":4250: connection refused")) << result.err;
}

TEST_F(WrongAddress, ALoopbackAddressFromAnotherMachineIsRefused) {
  const std::string place = " --lookup " + add_lookupd("lookupd", "127.0.0.1");
  const Result result = run("topic delete orders --yes" + place);
  EXPECT_TRUE(result.err.starts_with("Error: --lookup") && has(result.err, "it lists 127.0.0.1:4151")) << result.err;
  EXPECT_TRUE(run("pub orders job" + place).err.starts_with("Warning: --lookup"));
}

TEST_F(WrongAddress, TheListsOfSeveralServersAreJoined) {
  fill(3);
  const std::string one = add_lookupd("one", brokers[0]->process().ip()), two = add_lookupd("two", brokers[1]->process().ip());
  brokers[2]->kill();
  EXPECT_EQ(depth(fmt::format("orders billing --lookup {0},{1},{0},{2}", one, two, address(2))), 2);
  const Result partly = run(fmt::format("topic pause orders --lookup {},{},{}", address(0), address(1), address(2)));
  EXPECT_EQ(partly.status, 1);
  EXPECT_TRUE(has(partly.out, "on 2 of 3 Brokers")) << partly.out;
  EXPECT_TRUE(has(run("doctor --lookup " + address(2)).err, "name the Brokers with --brokers"));
}

TEST_F(WrongAddress, ADiscoveryHidesNoOtherAddress) {
  fill(3);
  const std::string list =
      R"({"expected":1,"producers":[{"http_port":4151,"broadcast_address":")" + brokers[0]->process().ip() + "\"}]}";
  const std::string discovery = add_web_pod("discovery", sim::WebServer::document(list)).process().ip() + ":4151";
  EXPECT_EQ(depth(fmt::format("orders billing --lookup {},{}", discovery, address(1))), 2);
  EXPECT_EQ(depth(fmt::format("orders billing --lookup {},{}", address(1), discovery)), 2);
  EXPECT_TRUE(has(run("topics --brokers " + address(0) + " --brokers " + address(1)).err, "only the last --brokers is used"));
}

TEST_F(WrongAddress, ARestartedBrokerIsNotTakenForAnother) {
  tokens = {};
  meanwhile = [&](sim::ProgramProcess&, const Result&) {
    world.run_for(kSecond);
    brokers[0]->kill();
    restart(*brokers[0]);
    world.run_for(3 * kSecond);
    publish(*brokers[0], "orders", 1, "new");
  };
  EXPECT_EQ(must("tail orders --count 1 --brokers " + address(0)), "new\n");
}

}  // namespace
}  // namespace rq::ctl::test
