// consume, while an administrator does everything that can be done to its Channel.
#include "tests/ctl/worker.h"

namespace rq::ctl::test {
namespace {

class Administered : public Consuming {
 protected:
  Administered() { create("jobs"); }

  std::string id_in_flight() {
    const std::string rows = run("peek jobs billing --state in-flight").out;
    return lines_of(rows) < 2 ? "0001000000000001" : rows.substr(rows.find('\n') + 1, 16);
  }
  // The most messages that a worker with one endless run gets after `take` has deprived it of the first.
  std::int64_t drawn_after(const std::function<void()>& take, std::string* said = nullptr) {
    std::int64_t most = 0;
    run_ns = 1'000 * kSecond;
    publish_everywhere("jobs", 5);
    meanwhile = [&](sim::ProgramProcess& process, const Result& so_far) {
      world.run_for(2 * kSecond);
      run_ns = kMillisecond;  // of later runs
      take();
      publish_everywhere("jobs", 20);
      for (int look = 0; look < 10; ++look) {
        world.run_for(kSecond);
        most = std::max(most, of_clients("in_flight"));
      }
      if (said != nullptr) *said = so_far.err;
      interrupt(process);
    };
    must("consume jobs billing -- work");
    return most;
  }
};

TEST_F(Administered, ABusyWorkerDrawsNothingHoweverItsMessageIsTaken) {
  const std::function<void()> empty = [&] { must("channel empty jobs billing --yes"); };
  const std::function<void()> ways[] = {empty,
                                        [&] { must("topic empty jobs --yes"); },
                                        [&] { must("dead-letters move jobs billing --yes " + id_in_flight()); },
                                        [&] { must("channel delete jobs billing --yes"); },
                                        [&] { world.run_for(900 * kSecond); },
                                        [&] {
                                          for (const auto& broker : brokers) {
                                            broker->kill();
                                            restart(*broker);
                                          }
                                        },
                                        [&] {
                                          must("topic configure jobs --ttl 1s --yes");
                                          world.run_for(2 * kSecond);
                                          must("topic configure jobs --reliable --yes");
                                        }};
  for (const auto& way : ways) {
    std::string said;
    EXPECT_EQ(drawn_after(way, &said), 0) << "way " << &way - ways;
    EXPECT_TRUE(has(said, " is lost")) << "way " << &way - ways << ": " << said;
  }
  bugs.set({"consume_stays_ready_while_busy"});
  EXPECT_GT(drawn_after(empty), 0);
}

class AdministeredAtRandom : public Administered, public testing::WithParamInterface<int> {};

// Most runs are short, some fail, and some hang for longer than a message can be touched.
TEST_P(AdministeredAtRandom, TheWorkerKeepsItsBoundsAndThenHandlesEverything) {
  random = world.random("seed " + std::to_string(GetParam()));
  const std::int64_t parallel = 1 + GetParam() % 4;
  bool troubled = true;
  failures = 50;
  time_of = [&](const Terminal::Run&) {
    return troubled && random.chance(8) ? 950 * kSecond
                                        : static_cast<std::int64_t>(random.below(troubled ? 3'000 : 20)) * kMillisecond;
  };
  const std::vector<std::string> changes{"channel pause jobs billing",
                                         "channel unpause jobs billing",
                                         "channel unpause jobs billing",
                                         "topic pause jobs",
                                         "topic unpause jobs",
                                         "topic unpause jobs",
                                         "channel empty jobs billing",
                                         "topic empty jobs",
                                         "channel delete jobs billing",
                                         "topic delete jobs",
                                         "channel rewind jobs billing --to oldest",
                                         "dead-letters redrive jobs billing",
                                         "dead-letters purge jobs billing",
                                         "topic configure jobs --ttl 2s",
                                         "topic configure jobs --reliable",
                                         "dead-letters move jobs billing",
                                         "dead-letters move jobs billing",
                                         "drain",
                                         "restart"};
  const auto disturb = [&] {
    const std::string& change = changes[random.below(changes.size())];
    const std::size_t victim = random.below(3);
    if (change == "restart") {
      brokers[victim]->kill();
      restart(*brokers[victim]);
    } else if (change == "drain") {
      must("drain " + address(victim) + " enable --freeze --yes" + by_address());
      world.run_for(3 * kSecond);
      must("drain " + address(victim) + " disable" + by_address());
    } else {
      run(change + " --yes " + (has(change, " move ") ? id_in_flight() : ""));  // Its target may be gone.
    }
  };
  tokens.admin = "the admin";
  meanwhile = [&](sim::ProgramProcess& process, const Result&) {
    for (int round = 0; round < 60; ++round) {
      publish(*brokers[random.below(3)], "jobs", 1 + static_cast<int>(random.below(6)));
      world.run_for(static_cast<std::int64_t>(random.below(2'000)) * kMillisecond);
      disturb();
      world.run_for(static_cast<std::int64_t>(random.below(2'000)) * kMillisecond);
      const kube::Json list = boost::json::parse(must("clients -o json"));
      for (const kube::Json& client : kube::list_at(list, {"clients"})) {
        EXPECT_LE(kube::number_at(client, {"ready_count"}), parallel);
        EXPECT_LE(kube::number_at(client, {"in_flight"}), parallel);
      }
    }
    troubled = false;
    failures = 0;
    for (const char* line : {"topic create jobs --reliable --yes", "channel create jobs billing", "topic unpause jobs",
                             "channel unpause jobs billing"})
      must(line);
    for (int i = 0; i < 30; ++i) publish(*brokers[static_cast<std::size_t>(i % 3)], "jobs", 1, "last " + std::to_string(i));
    EXPECT_TRUE(world.run_until([&] { return running.empty() && handled.size() - handled.count("x") == 30; }, 1'000 * kSecond));
    for (int look = 0; look < 100 && depth("jobs billing") > 0; ++look) world.run_for(10 * kSecond);
    interrupt(process);
  };
  must("consume jobs billing --parallel " + std::to_string(parallel) + " -- work");
  EXPECT_EQ(most_running, static_cast<std::size_t>(parallel));
  EXPECT_EQ(depth("jobs billing"), 0);
}
INSTANTIATE_TEST_SUITE_P(Seeds, AdministeredAtRandom, testing::Range(0, 4));

}  // namespace
}  // namespace rq::ctl::test
