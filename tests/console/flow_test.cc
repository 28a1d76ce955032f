// Consumers that are slow or hold a message on purpose are told from those that hang or die.
#include "tests/console/incidents.h"

namespace rq::console {
namespace {

class Flowing : public Incidents {
 protected:
  Flowing() { ack_window = 10'000; }
  std::unique_ptr<sim::Client> join(int broker) {
    auto client = std::make_unique<sim::Client>(*world, *disk, fmt::format("worker-{}", ++asked));
    EXPECT_TRUE(client->connect(fmt::format("b{}:4150", broker)));
    client->identify(R"({"msg_timeout":900000})");
    client->send("SUB orders billing\nRDY 1\n");
    return client;
  }
  void finish_all_on_first_broker() {
    subscribe(5);
    answer = [](const std::string& id) { return "FIN " + id + "\n"; };
  }
  // A worker dies on a new message, and the next one finishes it.
  void die_once() {
    publish(1, "orders", 1);
    const auto dying = join(2);
    EXPECT_TRUE(dying->message());
    dying->close();
    const auto next = join(2);
    next->fin(next->message().value().id);
    world->run_for(100 * kMillisecond);
    next->close();
    world->run_for(100 * kMillisecond);
  }
};

TEST_F(Flowing, LongJobsAreNoFaultAndAGrowingBacklogAsksForMoreWorkers) {
  publish(0, "orders", 50);
  pass(70);
  const auto worker = join(1);
  int seconds = 0;
  bool grows = false;
  each_second = [&] {
    if (++seconds % 20 == 0) worker->fin(worker->message().value().id);
    if (grows) publish(0, "orders", 1);
  };
  pass(1);
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(findings(), "");
    EXPECT_EQ(why(), "clients_busy");
  }
  grows = true;
  for (int i = 0; i < 3; ++i) EXPECT_EQ(findings(), "backlog_growing orders/billing: rustqueuectl topics orders\n");
}

TEST_F(Flowing, AWorkerIsRateLimitedWhileItKeepsItsRateAndStalledOnceItDoesNot) {
  publish(0, "orders", 50);
  sim::Client worker(*world, *disk, "limited");
  ASSERT_TRUE(worker.connect("b1:4150"));
  worker.identify(R"({"rate_per_hour":20})");
  worker.send("SUB orders billing\nRDY 1\n");
  const std::string id = worker.message().value().id;
  worker.rdy(0);
  worker.fin(id);
  bool grows = false;
  each_second = [&] {
    worker.send("NOP\n");
    if (grows) publish(0, "orders", 1);
  };
  pass(150);
  EXPECT_EQ(findings(), "");
  EXPECT_EQ(why(), "rate_limited");
  grows = true;
  ASSERT_EQ(findings(), "backlog_growing orders/billing: rustqueuectl topics orders\n");
  EXPECT_TRUE(found[0].detail.ends_with("limited to 20/h in all, which is slower than its producers; raise their --rate"));
  pass(220);
  EXPECT_EQ(findings(), "backlog_stalled orders/billing: rustqueuectl clients orders billing\n");
}

TEST_F(Flowing, AMessageMayBeHeldForMinutesWhileOthersAreFinished) {
  publish(1, "orders", 1);
  const auto holder = join(2);
  finish_all_on_first_broker();
  each_second = [&] {
    publish(0, "orders", 1);
    holder->send("NOP\n");
  };
  pass(320);
  EXPECT_EQ(findings(), "");
  EXPECT_EQ(why(), "flowing");
  pass(280);
  EXPECT_EQ(findings(), "consumers_hung orders/billing: rustqueuectl clients orders billing\n");
  EXPECT_EQ(why(), "unanswered");
  EXPECT_LT(found.at(0).detail.find("its log"), found.at(0).detail.find("restart"));
}

TEST_F(Flowing, WorkersThatKeepDyingAreNamedButOneRestartOfAllIsNot) {
  for (int i = 0; i < 5; ++i) die_once();
  EXPECT_EQ(findings(), "");
  for (int i = 0; i < 4; ++i) {
    pass(15);
    die_once();
  }
  EXPECT_EQ(findings(), "consumers_die orders/billing: rustqueuectl clients orders billing\n");
  EXPECT_EQ(why(), "dying");
  pass(60);
  EXPECT_EQ(findings(), "");
  pass(600);
  die_once();
  EXPECT_EQ(findings(), "");
}

TEST_F(Flowing, TheSuccessorOfADeadWorkerIsNotTakenForHung) {
  publish(0, "orders", 3);
  auto worker = join(1);
  each_second = [&, seconds = 0]() mutable {
    if (++seconds != 2 && seconds != 4) return;
    worker->close();
    worker = join(1);
  };
  EXPECT_EQ(findings(), "");
  EXPECT_EQ(why(), "clients_busy");
}

}  // namespace
}  // namespace rq::console
