// What discovery makes of a real Broker whose disk hangs, or that returns without its data.
#include "sim/plants/planted.h"
#include "tests/discovery/owners_stage.h"

namespace rq::sim {
namespace {

class SickBroker : public OtherOwners {
 protected:
  DiskFaults& faults(std::size_t broker) { return brokers[broker]->process().disk().faults; }
  void hang(std::size_t broker) {
    faults(broker).stall = 1024;
    faults(broker).stall_ns_max = 60 * kSecond;
    Client& client = h.client();
    EXPECT_TRUE(client.connect(brokers[broker]->config.network.tcp_address));
    client.pub("t", "m");
  }
  // The node ids, with "!" behind a stalled one.
  std::string listed(const std::string& target) {
    const wire::Producers read = wire::read_producers(bytes_of(of_discovery(target))).value();
    std::string out;
    for (const wire::Producer& one : read.list)
      out += std::to_string(one.node_id) + (std::ranges::count(read.stalled, one) > 0 ? "!" : "");
    return out;
  }
  bool stays_in_lookups_after_a_creation() {
    post(0, "/topic/create?topic=t");
    hang(0);
    run(3);
    for (int second = 0; second < 30; ++second, run(1))
      if (!has(of_discovery("/lookup?topic=t"), R"("node_id":1)")) return false;
    return true;
  }
  bool is_reported_after_a_start_in(const std::string& directory) {
    run(5);
    brokers[0]->kill();
    run(20);
    brokers[0]->config.storage.data_path = directory;
    brokers[0]->boot();
    run(6);
    return has(get(0, "/metrics"), "\nrustqueue_returned_empty 1\n");
  }
};

TEST_F(SickBroker, AStalledOneIsOfferedOnlyWhileNoOtherServes) {
  const std::string head = of_discovery("/v1/publishers/head");
  hang(0);
  run(6);
  EXPECT_EQ(listed("/v1/publishers") + " " + listed("/v1/brokers"), "23 1!23");
  EXPECT_NE(of_discovery("/v1/publishers/head"), head);
  EXPECT_TRUE(has(of_discovery("/nodes"), R"("node_id":1)"));
  hang(1);
  brokers[2]->broker().set_drain(true, false);
  run(6);
  EXPECT_EQ(listed("/v1/publishers"), "1!2!");
  faults(0).stall = faults(1).stall = 0;
  brokers[2]->broker().set_drain(false, false);
  run(75);
  EXPECT_EQ(of_discovery("/v1/publishers/head"), head);
}

TEST_F(SickBroker, ItStaysInLookupsIfItsDiskHangsJustAfterACreation) { EXPECT_TRUE(stays_in_lookups_after_a_creation()); }

TEST_F(SickBroker, ARegistryThatWaitsForTheDiskIsCaught) {
  const Planted bug({"registry_waits_for_a_hung_disk"});
  EXPECT_FALSE(stays_in_lookups_after_a_creation());
}

TEST_F(SickBroker, OnlyAReturnWithoutTheDataThatItHadIsReported) {
  EXPECT_FALSE(is_reported_after_a_start_in("second")) << "it had no Topic";
  post(0, "/pub?topic=t", "m");
  EXPECT_FALSE(is_reported_after_a_start_in("second"));
  brokers[0]->broker().set_drain(true, true);
  EXPECT_TRUE(is_reported_after_a_start_in("third"));
  create(0, "c");
  brokers[0]->broker().set_drain(true, false);
  EXPECT_FALSE(is_reported_after_a_start_in("fourth")) << "it was drained";
}

TEST_F(SickBroker, OneThatDiscoveryNoLongerPollsSaysSoAndIsCounted) {
  brokers[0]->kill();
  brokers[0]->config.node.discovery_urls.clear();
  brokers[0]->boot();
  run(30);
  EXPECT_FALSE(has(get(0, "/v1/observe/head"), "discovery_unreachable"));
  h.world().partition("discovery", "broker-0");
  run(16);
  EXPECT_TRUE(has(get(0, "/v1/observe/head"), "discovery_unreachable"));
  EXPECT_TRUE(has(of_discovery("/metrics"), "\nrustqueue_discovery_unreachable_brokers 1\n"));
}

}  // namespace
}  // namespace rq::sim
