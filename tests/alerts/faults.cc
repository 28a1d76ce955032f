// A fault for every alert of the chart. A new alert needs a case here: cause the fault, watch for longer than the alert's `for`,
// and name what fires. A new critical finding of `doctor` needs a case that calls outage().
#include "core/diagnosis/diagnosis.h"
#include "core/users/users.h"
#include "sim/cluster/held_fault.h"
#include "tests/alerts/scraped.h"

namespace rq::op {
namespace {

constexpr std::string_view kSmallVolume =
    R"(,"maxMessageBytes":1048576,"minFreeBytes":1048576,"maintenanceStartupDelaySeconds":0)";

sim::DiskFaults taking(std::int64_t ms) { return {.latency_ns_min = ms * kMillisecond, .latency_ns_max = ms * kMillisecond}; }

TEST(Codes, those_that_can_be_critical_are_written_for_the_judge) {
  std::ofstream file("critical-codes");
  EXPECT_TRUE(file << fmt::format("{}", fmt::join(diagnosis::kCriticalCodes, " ")));
}

TEST_F(Scraped, a_healthy_cluster_and_its_rollout) {
  begin(R"(,"followOwners":true)");
  const auto traffic = [&] { post(pods("proxy").at(0), "/pub?topic=t", "m"); };
  watch(1, traffic);
  change(R"({"maxTopics":77})");
  watch(6, traffic);
  fires({});
}

// --- Brokers

TEST_F(Scraped, a_hung_disk) {
  begin();
  disk("q-1").faults = {.stall = 1024, .stall_ns_max = 600 * kSecond};
  const auto producer = connect("q-1");
  producer->pub("t", "m");
  watch(2);
  outage({"storage_stalled"});
  fires({"BrokerStalled q-1"});
}

TEST_F(Scraped, a_slow_disk) {
  begin();
  disk("q-1").faults = taking(100);
  std::vector<std::unique_ptr<sim::Client>> producers(3);
  for (auto& producer : producers) producer = connect(pods("proxy").at(0));
  watch(7, [&] {
    for (const auto& producer : producers) producer->pub("t", "m");
  });
  fires({"BrokerSlow q-1", "ProxyAvoidsBroker"});
}

TEST_F(Scraped, a_very_slow_disk_beside_idle_ones) {
  begin();
  disk("q-1").faults = taking(1'500);
  watch(12, [&] { post("q-1", "/pub?topic=t", "m"); });
  fires({"FsyncP99High q-1"});
}

TEST_F(Scraped, a_failed_sync) {
  begin();
  disk("q-1").faults.sync_fail = 1024;
  EXPECT_NE(post("q-1", "/pub?topic=t", "m"), 200);
  disk("q-1").faults.sync_fail = 0;
  watch(2);
  fires({"StorageErrors q-1", "BrokerRestarted q-1"});
}

TEST_F(Scraped, a_crash_during_a_publish) {
  begin(R"(,"maxBrokers":1)");
  sim::SimDisk& volume = disk("q-0");
  volume.faults = taking(1'000);
  const auto producer = connect(pods("proxy").at(0));
  producer->pub("t", "m");
  world.run_for(500 * kMillisecond);
  k8s.crash("q-0");
  volume.faults = {};
  watch(1);
  fires({"AmbiguousPublish", "BrokerRestarted q-0"});
}

TEST_F(Scraped, an_empty_volume) {
  begin();
  remove("PersistentVolumeClaim", "data-q-1");
  remove("Pod", "q-1");
  watch(2);
  outage({"broker_returned_empty"});
  fires({"BrokerReturnedEmpty q-1"});
}

TEST_F(Scraped, a_clock_that_was_ahead) {
  begin();
  process("q-1").wall_offset_ns += 8 * 3'600 * kSecond;
  publish("q-1", "t");
  process("q-1").wall_offset_ns -= 8 * 3'600 * kSecond;
  watch(6);
  fires({"TimestampsAhead q-1"});
}

TEST_F(Scraped, the_only_Broker_cannot_start) {
  begin(R"(,"maxBrokers":1)");
  disk("q-0").put("/data/FORMAT", "damaged");
  k8s.crash("q-0");
  watch(4);
  outage({"broker_unreachable", "proxy_without_broker"});
  fires({"BrokerDown q-0", "BrokerUnavailable q-0", "StorageErrors q-0", "BrokerMetricsMissing", "DiscoverySourceUnavailable",
         "ProxyWithoutDiscovery", "ProxyHasNoPublishBackend"});
}

TEST_F(Scraped, a_Broker_whose_Pod_has_no_address) {
  begin();
  cordon(node_of("q-1"), true);
  remove("Pod", "q-1");
  watch(4);
  outage({"broker_unreachable"});
  fires({"BrokerUnavailable q-1"});
}

TEST_F(Scraped, a_Broker_that_never_ran) {
  begin();
  change(R"({"minBrokers":4})");
  watch(4);
  fires({});
}

TEST_F(Scraped, a_full_disk) {
  begin(R"(,"maxBrokers":1,"protectiveEvictionEnabled":false)");
  disk("q-0").claims_full = true;
  watch(7, [&] { post("q-0", "/pub?topic=t", "m"); });
  outage({"publishes_refused", "disk_pressure"});
  fires({"BrokerDiskPressure q-0", "PublishThrottling q-0", "ProxyHasNoPublishBackend"});
}

TEST_F(Scraped, a_Channel_fills_the_disk_until_it_is_evicted) {
  begin(std::string(kSmallVolume) + R"(,"maxBrokers":2,"protectiveEvictionEnabled":true)");
  disk("q-0").capacity = 300 << 20;
  for (int i = 0; i < 105; ++i) EXPECT_EQ(post("q-0", "/pub?topic=t", std::string(1 << 20, 'x')), 200);
  watch(11);
  disk("q-0").claims_full = true;
  watch(5);
  outage({"disk_pressure", "messages_evicted"});
  fires({"ChannelHoldsDisk q-0", "BrokerDiskPressure q-0", "ProtectiveEviction q-0"});
}

TEST_F(Scraped, no_user_and_then_a_damaged_users_file) {
  put("Secret", R"({"apiVersion":"v1","kind":"Secret","metadata":{"name":"users"},"stringData":{"users.toml":"users = []"}})");
  begin(R"(,"maxBrokers":1,"usersSecretName":"users")");
  for (int i = 0; i < 3; ++i) {
    const auto client = connect("q-0");
    client->send(std::string("AUTH\n\0\0\0\x01s", 10));
    EXPECT_TRUE(client->wait_closed());
  }
  merge("Secret", "users", R"({"stringData":{"users.toml":"[[damaged"}})");
  watch(4);
  outage({"admits_nobody"});
  fires({"BrokerAdmitsNobody q-0", "UsersFileInvalid q-0"});
}

TEST_F(Scraped, a_frozen_Broker) {
  begin(R"(,"maxBrokers":2)");
  merge("RustQueue", "q", R"({"metadata":{"annotations":{"rustqueue.io/pause-reconciliation":"true"}}})");
  world.run_for(10 * kSecond);
  EXPECT_EQ(post("q-1", "/v1/drain", R"({"enabled":true,"freeze_deliveries":true})"), 200);
  watch(6);
  outage({"broker_frozen"});
  fires({"BrokerDeliversNothing q-1"});
}

TEST_F(Scraped, a_Broker_waits_for_a_Console_that_does_not_run) {
  begin(R"(,"maxBrokers":2)");
  change(R"({"consoleManagementEnabled":true})");
  watch(7);
  outage({"broker_fences_stale"});
  fires({"BrokerDeliversNothing q-1"});
}

// --- clients that are turned away

class TurnedAway : public Scraped {
 protected:
  // The Brokers and the proxies get certificates, and clients without TLS keep working.
  void begin_with_tls() {
    for (const char* name : {"broker-tls", "proxy-tls"})
      put("Secret", fmt::format(R"({{"apiVersion":"v1","kind":"Secret","metadata":{{"name":"{0}"}},
                                    "stringData":{{"tls.crt":"c","tls.key":"{0}","ca.crt":"a"}}}})",
                                name));
    begin(R"(,"maxBrokers":1,"clientTlsSecretName":"broker-tls","proxyTlsSecretName":"proxy-tls")");
    for (const std::string& pod : {std::string("q-0"), proxy()}) process(pod).tls.certificate = sim::cluster::good_certificate();
  }
  std::string proxy() { return pods("proxy").at(0); }

  // Every ten seconds, a new producer with TLS tries its luck.
  void watch_producers(int minutes) {
    sim::Client producer(world, world.make_disk("producer"), "producer");
    Instant next_at;
    watch(minutes, [&] {
      if (world.now() < next_at) return;
      next_at = world.now() + 10 * kSecond;
      ASSERT_TRUE(producer.connect(process(proxy()).ip() + ":4150"));
      producer.identify(R"({"feature_negotiation":true,"tls_v1":true})");
      if (producer.answer(500).type == 0) producer.start_tls();
    });
  }
  void leak_into(const std::string& pod) {
    std::vector<std::unique_ptr<sim::Client>> leaked(8);
    for (auto& client : leaked) {
      client = connect(pod);
      client->identify("{}");
      world.run_for(100 * kMillisecond);
    }
    watch(3);
    outage({"admits_nobody"});
  }
};

TEST_F(TurnedAway, a_leak_of_connections_at_a_Broker) {
  begin(R"(,"maxBrokers":1,"brokerConfig":{"limits.max_connections":5})");
  leak_into("q-0");
  fires({"BrokerAdmitsNobody q-0"});
}

TEST_F(TurnedAway, a_leak_of_connections_at_a_proxy) {
  begin(R"(,"maxBrokers":1,"podTemplate":{"proxy":{"env":[{"name":"RUSTQUEUE_PROXY_MAX_CONNECTIONS","value":"5"}]}})");
  leak_into(proxy());
  fires({"ProxyAdmitsNobody"});
}

TEST_F(TurnedAway, a_revoked_service_is_no_outage) {
  put("Secret", fmt::format(R"({{"apiVersion":"v1","kind":"Secret","metadata":{{"name":"users"}},
                                "stringData":{{"users.toml":"[[users]]\nname = 'shop'\npublish = ['t']\nsecrets = ['{}']"}}}})",
                            users::hash_text(users::digest_of("s"))));
  begin(R"(,"maxBrokers":1,"usersSecretName":"users")");
  std::vector<std::unique_ptr<sim::Client>> hosts(4);
  for (auto& host : hosts) host = connect("q-0");
  hosts[0]->send(std::string("AUTH\n\0\0\0\x01s", 10));
  EXPECT_EQ(hosts[0]->answer().type, 0);
  std::size_t attempts = 0;
  watch(7, [&] {
    sim::Client& revoked = *hosts[1 + attempts++ % 3];
    revoked.connect(process("q-0").ip() + ":4150");
    revoked.send(std::string("AUTH\n\0\0\0\x01r", 10));
  });
  outage({});
  fires({"ClientsRefused q-0"});
}

TEST_F(TurnedAway, a_certificate_runs_out) {
  begin_with_tls();
  const std::int64_t now_ns = k8s.now().wall.ns;
  process("q-0").tls.certificate->validity = {{now_ns - 3'600 * kSecond}, {now_ns + 180 * kSecond}};
  watch(4);
  outage({"certificate_expired"});
  fires({"CertificateExpiresSoon q-0", "CertificateExpired q-0"});
}

TEST_F(TurnedAway, a_short_lived_certificate_is_healthy_until_its_last_quarter) {
  begin_with_tls();
  const std::int64_t now_ns = k8s.now().wall.ns;
  process(proxy()).tls.certificate->validity = {{now_ns - 16 * 3'600 * kSecond}, {now_ns + 8 * 3'600 * kSecond}};
  watch_producers(3);
  outage({});
  fires({});
}

TEST_F(TurnedAway, the_certificate_of_a_proxy_has_expired) {
  begin_with_tls();
  process(proxy()).tls.certificate->validity.expires = k8s.now().wall;
  watch_producers(4);
  outage({"certificate_expired"});
  fires({"CertificateExpired", "ProxyAdmitsNobody"});
}

TEST_F(TurnedAway, a_proxy_trusts_another_CA) {
  begin_with_tls();
  process(proxy()).tls.trusted_ca = "another";
  watch_producers(4);
  outage({"admits_nobody"});
  fires({"ProxyAdmitsNobody", "BrokerAdmitsNobody q-0"});
}

TEST_F(TurnedAway, the_certificate_of_a_Broker_lacks_its_name) {
  begin_with_tls();
  process("q-0").tls.certificate->has_names = false;
  watch(2);
  outage({"certificate_lacks_name"});
  fires({"CertificateLacksName q-0"});
}

// --- Topics and Channels

TEST_F(Scraped, an_old_backlog) {
  begin(R"(,"maxBrokers":1)");
  publish("q-0", "t");
  process("q-0").wall_offset_ns += 1'800 * kSecond;
  watch(6);
  fires({"BacklogAge q-0"});
}

TEST_F(Scraped, a_hung_consumer) {
  begin(R"(,"maxBrokers":1,"brokerConfig":{"queue.max_ack_gap":2,"queue.max_delivery_attempts":10})");
  for (int i = 0; i < 9; ++i) publish("q-0", "t");
  const auto consumer = connect("q-0");
  consumer->send("SUB t c\nRDY 9\n");
  watch(12);
  fires({"MessagesTimeOut q-0", "ChannelBlocked q-0", "DeadLetters q-0"});
}

TEST_F(Scraped, a_job_that_blocks_its_key) {
  begin(
      R"(,"maxBrokers":1,"storageFeatureLevel":4,"topics":[{"name":"t","home":1,"channels":[{"name":"c","maxRunningPerKey":1}]}])");
  EXPECT_EQ(post("q-0", "/mpub?topic=t&key=acme", "bad\nnext"), 200);
  const auto consumer = connect("q-0");
  consumer->send("SUB t c\nRDY 9\n");
  watch(15);
  fires({"KeyBlocked q-0", "MessagesTimeOut q-0"});
}

TEST_F(Scraped, Topics_at_their_limits) {
  begin(R"(,"maxBrokers":1,"topics":[{"name":"t","maxBacklogBytes":"8MiB","overflow":"drop_oldest"},
           {"name":"capped","maxBacklogBytes":"8MiB"}])");
  for (int i = 0; i < 10; ++i) post("q-0", "/pub?topic=t", std::string(1 << 20, 'x'));
  for (int i = 0; i < 2; ++i) post("q-0", "/pub?topic=capped", std::string(7 << 20, 'x'));
  watch(2);
  outage({"topic_dropping", "topic_full"});
  fires({"TopicDropsMessages q-0", "TopicNearLimit q-0"});
}

TEST_F(Scraped, no_room_for_a_declared_Topic) {
  begin(R"(,"maxBrokers":1,"maxTopics":2,"topics":[{"name":"t"}])");
  publish("q-0", "undeclared");
  change(R"({"topics":[{"name":"t"},{"name":"declared"}]})");
  watch(4);
  outage({"topics_not_created"});
  fires({"TopicsNotCreated q-0"});
}

TEST_F(Scraped, a_home_that_does_not_exist) {
  begin(R"(,"topics":[{"name":"t","home":1},{"name":"u","home":4}])");
  watch(3);
  outage({"home_unavailable"});
  fires({"HomeUnavailable"});
}

TEST_F(Scraped, a_history_on_a_volume_that_was_short) {
  begin(R"(,"maxBrokers":1,"topics":[{"name":"t","keepFinishedSeconds":86400,"channels":[{"name":"c"}]}])");
  EXPECT_EQ(post("q-0", "/pub?topic=t", "m"), 200);
  EXPECT_EQ(post("q-0", "/channel/empty?topic=t&channel=c", ""), 200);
  watch(3);
  disk("q-0").claims_full = true;
  watch(7);
  fires({"HistoryReleased q-0", "BrokerDiskPressure q-0", "ProxyHasNoPublishBackend"});
}

TEST_F(Scraped, a_shortened_history_and_then_a_damaged_topics_file) {
  begin(R"(,"maxBrokers":1,"topics":[{"name":"t","keepFinishedSeconds":86400}])");
  publish("q-0", "t");
  change(R"({"topics":[{"name":"t"}]})");
  watch(3);
  watch(2, [&] { disk("q-0").put("/etc/rustqueue/topics.toml", "[[damaged"); });
  fires({"HistoryShortened q-0", "TopicsFileInvalid q-0"});
}

TEST_F(Scraped, a_pause_on_one_owner) {
  begin();
  EXPECT_EQ(post("q-1", "/topic/pause?topic=t"), 200);
  watch(6);
  fires({"OwnersDiffer"});
}

// --- discovery and the operator

TEST_F(Scraped, discovery_misses_a_Broker_while_another_has_no_room_to_wait) {
  begin(R"(,"followOwners":true,"protectiveEvictionEnabled":false)");
  cut(pods("discovery"), {"q-1"});
  disk("q-0").claims_full = true;
  watch(4);
  fires({"DiscoveryLookupIncomplete", "BrokerDiskPressure q-0", "BootstrapExtensionEnded q-0"});
}

TEST_F(Scraped, a_load_balancer_gets_no_address) {
  begin(R"(,"maxBrokers":1,"followOwners":true,"externalAccess":{"enabled":true,"sourceRanges":["203.0.113.0/24"]})");
  watch(11);
  fires({"BrokerWithoutExternalAddress", "ExternalAccessNotReady"});
}

TEST_F(Scraped, a_volume_loses_its_Broker) {
  begin(R"(,"maxBrokers":2)");
  change(R"({"maxBrokers":1})");
  merge("StatefulSet", "q", R"({"spec":{"replicas":1}})");
  watch(6);
  fires({"VolumeNotRead"});
}

TEST_F(Scraped, a_proxy_is_cut_from_discovery) {
  begin();
  cut({pods("proxy").at(0)}, pods("discovery"));
  watch(2);
  fires({"ProxyWithoutDiscovery"});
}

TEST_F(Scraped, a_proxy_hangs) {
  begin(R"(,"maxBrokers":1)");
  const std::string proxy = pods("proxy").at(0);
  watch(3, [&] { process(proxy).stand_still(30 * kSecond); });
  outage({});
  fires({"ProxyDown"});
}

TEST_F(Scraped, every_proxy_hangs) {
  begin(R"(,"maxBrokers":1)");
  watch(3, [&] {
    for (const std::string& proxy : pods("proxy")) process(proxy).stand_still(30 * kSecond);
  });
  outage({"proxy_unreachable"});
  fires({"ProxyDown", "ProxyHasNoPublishBackend"});
}

TEST_F(Scraped, discovery_reaches_no_Broker) {
  begin(R"(,"maxBrokers":1)");
  cut(pods("discovery"), {"q-0"});
  watch(3);
  outage({"discovery_unreachable"});
  fires({"DiscoverySourceUnavailable", "ProxyWithoutDiscovery"});
}

TEST_F(Scraped, the_API_server_is_out_of_reach) {
  begin(R"(,"maxBrokers":1)");
  cut_off("op-1");
  for (const std::string& pod : pods("discovery")) cut_off(process(pod).name());
  watch(6);
  fires({"OperatorHasNoLeader", "DiscoverySourceStale"});
}

TEST_F(Scraped, many_requeued_messages) {
  begin(R"(,"maxBrokers":1,"brokerConfig":{"limits.node_gap_bytes":100000})");
  for (int i = 0; i < 200; ++i) publish("q-0", "t");
  const auto consumer = connect("q-0");
  consumer->send("SUB t c\nRDY 1\n");
  while (const auto message = consumer->message(1'000)) consumer->req(message->id, 3'000'000);
  watch(6);
  fires({"ChannelGapsFilling q-0"});
}

TEST_F(Scraped, an_invalid_spec) {
  begin(R"(,"maxBrokers":1)");
  change(R"({"maxTopics":1,"topics":[{"name":"a"},{"name":"b"}]})");
  watch(16);
  fires({"NotReady"});
}

TEST_F(Scraped, a_scale_down_waits_for_a_long_delay) {
  begin(R"(,"maxBrokers":2)");
  EXPECT_EQ(post("q-1", "/pub?topic=t&defer=3500000", "m"), 200);
  change(R"({"maxBrokers":1})");
  watch(7);
  fires({"Stalled"});
}

TEST_F(Scraped, unique_IDs_at_their_limit) {
  begin(R"(,"maxBrokers":1,"brokerConfig":{"limits.node_unique_bytes":"64"},"topics":[{"name":"t","home":1,"uniqueSeconds":0}])");
  EXPECT_EQ(post("q-0", "/pub?topic=t&unique_id=a", "m"), 200);
  watch(1);
  EXPECT_EQ(post("q-0", "/pub?topic=t&unique_id=b", "m"), 429);
  watch(3);
  outage({"unique_ids_filling"});
  fires({"UniqueIdsFilling q-0"});
}

TEST_F(Scraped, a_failed_rollout) {
  begin(R"(,"rollout":{"timeoutSeconds":60},"protectiveEvictionEnabled":false)");
  change(R"({"minFreeBytes":2199023255552})");
  watch(4);
  fires({"RolloutFailed", "BrokerDiskPressure q-2"});
}

TEST_F(Scraped, Kodo_loses_a_Gateway_and_two_Brokers) {
  world.net().fragment = false;
  start_operator("op-1");
  create(R"({"image":"rq:1","minBrokers":3,"maxBrokers":3,"storageFeatureLevel":2,"maxMessageBytes":104857600,
      "connectionDeliveryInflightBytes":134217728,"brokerResources":{"cpuRequest":"1","memoryRequest":"2Gi"},
      "bootstrapRetentionSeconds":180,"imagePullPolicy":"Never","kodoCompatibility":{"enabled":true}})");
  world.run_for(180 * kSecond);
  ASSERT_EQ(pods(kGateway).size(), 3u) << story();
  scrape();
  cut(pods("discovery"), {"q-1", "q-2"});
  world.partition("prometheus", process(pods(kGateway).at(0)).name());
  watch(2);
  fires({"KodoGatewayMetricsMissing", "KodoGatewayBelowStartupQuorum", "KodoStatsInventoryIncomplete",
         "DiscoveryLookupIncomplete"});
}

}  // namespace
}  // namespace rq::op
