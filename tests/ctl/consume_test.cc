// consume, with runs that take virtual time.
#include <set>

#include "sim/plants/planted.h"
#include "tests/ctl/cluster.h"

namespace rq::ctl::test {
namespace {

// In billing, a single wasted delivery makes a dead letter.
class Consuming : public ThreeBrokers {
 protected:
  Consuming() : ThreeBrokers("[[topics]]\nname = 'orders'\nchannels = [{name = 'billing', max_deliveries = 1}]") {
    on_run = [this](sim::ProgramProcess& process, const Terminal::Run& each) {
      most_running = std::max(most_running, ++running);
      started.push_back(world.now());
      world.at(run_ns, [this, &process, each] {
        --running;
        const bool fails = random.chance(failures);
        if (!fails) handled.insert(each.input);
        static_cast<Ctl&>(process.program()).terminal().exited({each.number, fails ? "exit status 1" : ""});
        process.process().poke();
      });
    };
  }
  void fill(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) publish(*brokers[i % 3], "orders", 1, std::to_string(i));
  }
  std::size_t letters() {
    world.run_for(kSecond);
    return lines_of(must("dead-letters list orders billing")) - 1;
  }
  sim::Planted bugs;
  static void interrupt(sim::ProgramProcess& process) {
    process.program().request_stop();
    process.process().poke();
  }

  Random random = world.random("runs");
  std::int64_t run_ns = 10 * kMillisecond;
  std::uint32_t failures = 0;  // in 1,024
  int running = 0, most_running = 0;
  std::multiset<std::string> handled;
  std::vector<Instant> started;
};

TEST_F(Consuming, ACountTakesNoMessageThatItDoesNotHandle) {
  fill(30);
  must("consume orders billing --count 7 --parallel 5 -- work");
  for (int i = 0; i < 23; ++i) must("consume orders billing --count 1 -- work");
  EXPECT_EQ(handled.size(), 30u);
  EXPECT_EQ(most_running, 5);
  EXPECT_EQ(depth("orders billing"), 0);
  EXPECT_EQ(letters(), 0u);
  fill(3);
  bugs.set({"consume_asks_every_owner"});
  run("consume orders billing --count 1 -- work");
  EXPECT_GT(letters(), 0u);
}

TEST_F(Consuming, ALongRunKeepsItsMessage) {
  run_ns = 150 * kSecond;
  fill(1);
  must("consume orders billing --count 1 -- work");
  EXPECT_EQ(letters(), 0u);
  fill(1);
  bugs.set({"consume_never_touches"});
  EXPECT_EQ(run("consume orders billing --count 1 -- work").status, 1);
  EXPECT_EQ(letters(), 1u);
}

TEST_F(Consuming, TheBackoffDoubles) {
  failures = 1'024;
  fill(1);
  EXPECT_TRUE(has(run("consume orders shipping --count 4 --backoff 2s -- work").err, "failed for 4 of 4"));
  for (std::size_t i = 1; i < 4; ++i) EXPECT_EQ((started.at(i) - started[i - 1]) / kSecond, 1 << i);
}

TEST_F(Consuming, ABusyOwnerStarvesNoOtherAndAStopWaitsForTheRuns) {
  run_ns = kSecond;
  publish(*brokers[0], "orders", 100);
  meanwhile = [&](sim::ProgramProcess& process, const Result&) {
    world.run_for(3 * kSecond);
    publish(add_broker("rustqueue-3"), "orders", 1, "late");
    EXPECT_TRUE(world.run_until([&] { return handled.contains("late") && running > 0; }, 15 * kSecond));
    interrupt(process);
  };
  must("consume orders billing -- work");
  EXPECT_EQ(depth("orders billing"), 101 - std::ssize(started));
  EXPECT_EQ(letters(), 0u);
}

TEST_F(Consuming, EveryMessageIsHandledThroughFailuresCrashesAndPartitions) {
  run_ns = 700 * kMillisecond;
  failures = 100;
  fill(300);
  meanwhile = [&, name = "ctl-" + std::to_string(processes + 1)](sim::ProgramProcess& process, const Result&) {
    for (int round = 0; round < 30; ++round) {
      world.run_for(static_cast<std::int64_t>(random.between(1, 3'000)) * kMillisecond);
      const std::size_t victim = random.below(3);
      random.chance(512) ? brokers[victim]->kill() : world.partition(name, "rustqueue-" + std::to_string(victim));
      world.run_for(static_cast<std::int64_t>(random.below(round % 10 == 9 ? 90'000 : 2'000)) * kMillisecond);
      world.heal();
      if (!brokers[victim]->running()) restart(*brokers[victim]);
    }
    world.run_for(200 * kSecond);
    interrupt(process);
  };
  must("consume orders shipping --parallel 2 -- work");
  EXPECT_EQ(std::set(handled.begin(), handled.end()).size(), 300u);
  EXPECT_EQ(most_running, 2);
  EXPECT_EQ(depth("orders shipping"), 0);
}

TEST_F(Consuming, ALineWithoutItsPartsOrAClusterWithoutBrokersIsRefused) {
  for (const char* line : {"consume orders billing", "consume orders billing work", "consume orders -- work now",
                           "consume orders billing --parallel 0 -- work"})
    EXPECT_EQ(run(line).status, 2) << line;
  for (const auto& broker : brokers) broker->kill();
  EXPECT_TRUE(has(run("consume orders billing -- work").err, "no Broker could be followed"));
}

}  // namespace
}  // namespace rq::ctl::test
