// rustqueue-ledger against the Broker, both in the simulated world: runs that prove something, and bugs that they have to find.
#include <gtest/gtest.h>

#include <boost/json.hpp>

#include "bench/soak/soak.h"
#include "sim/broker/auth_server.h"
#include "sim/broker/harness.h"
#include "sim/kit/chaos.h"
#include "sim/kit/program_process.h"
#include "sim/plants/planted.h"

namespace rq::soak {
namespace {

class SoakRun : public testing::Test {
 protected:
  explicit SoakRun(std::uint64_t seed = 1)
      : chaos(Random(seed), 200), broker(seed, [](broker::Config& config) { config.queue.message_timeout_ms = 5'000; }) {}
  void SetUp() override { ASSERT_TRUE(broker.start()); }

  void begin(SoakOptions with) {
    options = std::move(with);
    options.lookup = broker.http_address();
    const auto make = [this](io::Host& host, io::Turn&) -> std::unique_ptr<io::Program> {
      auto made = std::make_unique<Soak>(host, options, "run" + std::to_string(++runs));
      return made;
    };
    process = std::make_unique<sim::ProgramProcess>(broker.world(), "ledger", disk, make);
    process->after_turn = [this](Now) {
      const Soak& now = soak();
      if (now.ended() != nullptr) report = now.report();
    };
    process->boot();
  }
  Soak& soak() { return static_cast<Soak&>(process->program()); }
  bool wait(std::int64_t limit_ms = 600'000) {
    return broker.run_until([&] { return process->ended.has_value(); }, limit_ms);
  }
  bool publishing(std::uint64_t acknowledged = 1) {
    return broker.run_until([&] { return process->running() && soak().progress({}).acknowledged >= acknowledged; }, 60'000);
  }
  void drain(bool enabled) {
    const std::string body = enabled ? R"({"enabled":true})" : R"({"enabled":false})";
    ASSERT_EQ(broker.http("POST", "/v1/drain", body, {{"Content-Type", "application/json"}}).status, 200);
  }
  SoakOptions small() {
    SoakOptions o;
    o.tcp = {broker.tcp_address()};
    o.duration_ns = 5 * kSecond;
    o.grace_ns = 20 * kSecond;
    o.rate = 200;
    return o;
  }

  sim::SimChaos chaos;  // in half of the seeds the state file is written anew now and then, not after 16 MiB
  sim::BrokerHarness broker;
  sim::SimDisk& disk = broker.world().make_disk("ledger");
  SoakOptions options;
  std::unique_ptr<sim::ProgramProcess> process;
  Report report;
  int runs = 0;
};

TEST_F(SoakRun, ACleanRunProvesItself) {
  begin(small());
  ASSERT_TRUE(wait());
  EXPECT_EQ(process->ended->reason, "");
  EXPECT_TRUE(report.proves()) << report.json();
  EXPECT_NEAR(static_cast<double>(report.acknowledged), 1'000, 5);
  EXPECT_EQ(report.unique, report.acknowledged);
  EXPECT_EQ(report.duplicates + report.unconfirmed + report.publish_errors + report.first_attempt_errors, 0u);
  EXPECT_LE(process->idle_turns_max, 2u);
}

class SecuredSoakRun : public SoakRun {
 protected:
  void SetUp() override {
    broker::Config::Security& security = broker.config().security;
    security.tls.present = security.tls.required = broker.world().net().tls_name_needed = true;
    security.auth_http_addresses = {"127.0.0.1:4181"};
    server.answer = [](const std::string& head) {
      return head.find("common_name=own.pem&remote_ip=") == std::string::npos || head.find("&secret=right&") == std::string::npos
                 ? sim::WebServer::status(403)
                 : sim::AuthServer::grant(R"(["subscribe","publish"])", ".*", R"([".*"])");
    };
    server.start();
    SoakRun::SetUp();
  }
  std::string failure_with(Credentials credentials) {
    SoakOptions o = small();
    o.credentials = std::move(credentials);
    begin(o);
    return wait() ? process->ended->reason : "it did not end";
  }

  sim::AuthServer server{broker.world(), broker.world().make_disk("auth"), "auth", "127.0.0.1:4181"};
};

TEST_F(SecuredSoakRun, CredentialsGetItThroughARestart) {
  SoakOptions o = small();
  o.credentials = {"ca.pem", "own.pem", "own.key", "right"};
  begin(o);
  ASSERT_TRUE(publishing(100));
  ASSERT_TRUE(broker.restart());
  ASSERT_TRUE(wait());
  EXPECT_TRUE(report.proves()) << report.json();
  EXPECT_GT(report.acknowledged, 500u);
}

TEST_F(SecuredSoakRun, AWrongSecretIsNamed) {
  EXPECT_NE(failure_with({"ca.pem", "own.pem", "own.key", "wrong"}).find("it answers AUTH with E_UNAUTHORIZED"),
            std::string::npos);
}

TEST_F(SecuredSoakRun, SoIsTheLackOfTls) { EXPECT_NE(failure_with({}).find("TLS required"), std::string::npos); }

TEST_F(SoakRun, ItNeverFallsBackToClearText) {
  SoakOptions o = small();
  o.credentials.ca_file = "ca.pem";
  begin(o);
  ASSERT_TRUE(wait());
  EXPECT_TRUE(process->ended->reason.ends_with("it does not offer TLS")) << process->ended->reason;
}

TEST_F(SoakRun, WithoutDirectBrokersTheFirstMessageMakesTheTopic) {
  SoakOptions o = small();
  o.publish = std::move(o.tcp);
  o.tcp.clear();
  begin(o);
  ASSERT_TRUE(wait());
  EXPECT_TRUE(report.proves()) << report.json() << process->ended->reason;
}

// Behind a front there are others: what one refuses is published again, until its time is over.
TEST_F(SoakRun, WhatAFrontRefusesIsPublishedAgain) {
  SoakOptions o = small();
  o.publish = std::move(o.tcp);
  o.tcp.clear();
  o.duration_ns = 30 * kSecond;
  begin(o);
  for (int i = 1; i <= 3; ++i) {
    ASSERT_TRUE(publishing(static_cast<std::uint64_t>(i) * 200));
    drain(true);
    broker.run_for(i == 3 ? 7'000 : 1'000);
    EXPECT_EQ(soak().progress({}).publish_errors > 0, i == 3);
    drain(false);
  }
  ASSERT_TRUE(wait());
  EXPECT_GE(report.first_attempt_errors, 3u);
  EXPECT_TRUE(report.proves()) << report.json();
  EXPECT_LE(process->idle_turns_max, 2u);
}

TEST_F(SoakRun, ABrokerThatDiesCostsNothingThatItAcknowledged) {
  begin(small());
  ASSERT_TRUE(publishing(100));
  broker.power_loss();
  broker.run_for(1'000);
  ASSERT_TRUE(broker.start());
  ASSERT_TRUE(wait());
  EXPECT_TRUE(report.proves()) << report.json();
  EXPECT_GT(report.publish_errors, 0u);
  EXPECT_GE(report.longest_silence_ns, kSecond);
}

// A Broker with the bug that this program is for: it answers OK before the message is on disk.
TEST_F(SoakRun, ABrokerThatAcknowledgesTooEarlyIsFound) {
  const sim::Planted bug({"acknowledge_before_barrier"});
  ASSERT_TRUE(broker.restart());
  SoakOptions o = small();
  o.rate = 2'000;
  begin(o);
  for (std::uint64_t i = 1; i <= 8; ++i) {
    ASSERT_TRUE(publishing(i * 500));
    broker.power_loss();
    ASSERT_TRUE(broker.start());
  }
  ASSERT_TRUE(wait());
  EXPECT_GT(report.missing, 0u);
  EXPECT_FALSE(report.proves());
}

TEST_F(SoakRun, ALostMessageIsFoundAndNamed) {
  begin(small());
  ASSERT_TRUE(publishing(100));
  const std::string channel = "?topic=soak_run1&channel=ledger";
  ASSERT_EQ(broker.http("POST", "/channel/pause" + channel).status, 200);
  ASSERT_TRUE(broker.run_until([&] { return soak().progress({}).missing >= 50; }));
  ASSERT_EQ(broker.http("POST", "/channel/empty" + channel).status, 200);
  ASSERT_EQ(broker.http("POST", "/channel/unpause" + channel).status, 200);
  ASSERT_TRUE(wait());
  EXPECT_FALSE(report.proves());
  EXPECT_GE(report.missing, 50u);
  const boost::json::value json = boost::json::parse(report.json());
  const boost::json::array& ranges = json.at("missing_ranges").as_array();
  ASSERT_EQ(ranges.size(), 1u);
  EXPECT_EQ(ranges[0].at("count").to_number<std::uint64_t>(), report.missing);
  EXPECT_EQ(ranges[0].at("address").as_string(), broker.tcp_address());
}

TEST_F(SoakRun, AForeignBodyIsFound) {
  begin(small());
  ASSERT_TRUE(publishing(100));
  for (const char* body : {"hello", "soak_run1:", "soak_run1:x", "soak_run2:1", "soak_run1:999999"})
    broker.publish("soak_run1", body);
  ASSERT_TRUE(wait());
  EXPECT_FALSE(report.proves());
  EXPECT_EQ(report.unexpected, 5u);
  EXPECT_EQ(report.missing, 0u);
}

TEST_F(SoakRun, NothingAcknowledgedProvesNothing) {
  SoakOptions o = small();
  o.rate = 1;
  begin(o);
  ASSERT_TRUE(
      broker.run_until([&] { return process->running() && soak().progress({}).state == std::string_view("publishing"); }));
  broker.kill();
  ASSERT_TRUE(wait());
  EXPECT_EQ(process->ended->reason, "");
  EXPECT_EQ(report.acknowledged, 0u);
  EXPECT_GT(report.publish_errors, 0u);
  EXPECT_FALSE(report.proves());
}

TEST_F(SoakRun, SIGTERMEndsPublishingAndReports) {
  SoakOptions o = small();
  o.duration_ns = 3'600 * kSecond;
  begin(o);
  ASSERT_TRUE(publishing(100));
  process->request_stop();
  ASSERT_TRUE(wait(30'000));
  EXPECT_TRUE(report.proves()) << report.json();
}

class SoakKill : public SoakRun, public testing::WithParamInterface<int> {
 protected:
  SoakKill() : SoakRun(static_cast<std::uint64_t>(GetParam())) { broker.world().set_chaos(&chaos); }
};
INSTANTIATE_TEST_SUITE_P(Seeds, SoakKill, testing::Range(1, 21));

// Kills and power losses of the ledger's own machine at any moment, and of the Broker too.
TEST_P(SoakKill, WithAStateFileItGoesOn) {
  Random random(static_cast<std::uint64_t>(GetParam()));
  SoakOptions o = small();
  o.duration_ns = 30 * kSecond;
  o.state_file = "state";
  begin(o);
  for (int i = 0; i < 60; ++i) {
    broker.run_for(static_cast<std::int64_t>(random.below(800)));
    if (process->ended) break;
    process->kill();
    if (random.below(2) == 0) disk.power_loss();
    const bool restarts = random.below(8) == 0;
    ASSERT_TRUE(!restarts || broker.restart());
    process->boot();
  }
  ASSERT_TRUE(wait());
  EXPECT_EQ(process->ended->reason, "");
  EXPECT_TRUE(report.proves()) << report.json();
  EXPECT_EQ(report.topic, "soak_run1");
  EXPECT_GT(report.acknowledged, 2'000u);
}

TEST_F(SoakRun, WithoutRoomForItsStateItEndsAndCanGoOnLater) {
  SoakOptions o = small();
  o.state_file = "state";
  begin(o);
  ASSERT_TRUE(publishing(100));
  disk.fill_up();
  ASSERT_TRUE(wait());
  EXPECT_EQ(process->ended->status, 1);
  EXPECT_TRUE(process->ended->reason.starts_with("--state state: write: ")) << process->ended->reason;
  disk.make_room();
  process->boot();
  ASSERT_TRUE(wait());
  EXPECT_TRUE(report.proves()) << process->ended->reason << report.json();
  EXPECT_EQ(report.topic, "soak_run1");
}

// What was lost while no ledger ran is found by the next one.
TEST_F(SoakRun, AKillHidesNoLoss) {
  SoakOptions o = small();
  o.state_file = "state";
  begin(o);
  ASSERT_TRUE(publishing(100));
  const std::string channel = "?topic=soak_run1&channel=ledger";
  ASSERT_EQ(broker.http("POST", "/channel/pause" + channel).status, 200);
  ASSERT_TRUE(broker.run_until([&] { return soak().progress({}).missing >= 100; }));
  process->kill();
  ASSERT_EQ(broker.http("POST", "/channel/empty" + channel).status, 200);
  ASSERT_EQ(broker.http("POST", "/channel/unpause" + channel).status, 200);
  process->boot();
  ASSERT_TRUE(wait());
  EXPECT_FALSE(report.proves());
  EXPECT_GE(report.missing, 50u) << "all but those of the last batch";
}

}  // namespace
}  // namespace rq::soak
