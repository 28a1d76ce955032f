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
    EXPECT_TRUE(has(said, " was taken back")) << "way " << &way - ways << ": " << said;
  }
  bugs.set({"consume_stays_ready_while_busy"});
  EXPECT_GT(drawn_after(empty), 0);
}

}  // namespace
}  // namespace rq::ctl::test
