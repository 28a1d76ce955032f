// What ends a wait of the real loop, and what a loop that never waits still notices.
#include <signal.h>
#include <unistd.h>

#include <thread>

#include "io/real/runtime.h"
#include "io/real/signals.h"
#include "tests/io/port_world.h"

namespace rq::test {
namespace {

class RealLoop : public testing::Test {
 protected:
  static constexpr std::int64_t kPatienceNs = 60 * kSecond;
  // After so long, the loop has stopped waiting by itself and waits in Asio.
  static constexpr std::int64_t kQuietNs = 2 * real::Loop::kBusyMs * kMillisecond;

  real::Loop& loop() { return runtime_.loop(); }

  // `each_step` runs before every step. False: only the limit has ended the last wait.
  bool step_until(auto done, auto each_step) {
    const Instant limit = loop().now() + kPatienceNs;
    while (!done() && loop().now() < limit) {
      each_step();
      loop().step(shard_, limit);
    }
    return loop().now() < limit;
  }
  bool sleep_until(auto done) {
    return step_until(done, [] {});
  }
  bool work_until(auto done) {
    return step_until(done, [this] { loop().poke(); });
  }

  QuietShard shard_;
  real::Runtime runtime_{real::RuntimeOptions{.log = {.fd = STDERR_FILENO}}};
};

TEST_F(RealLoop, ASignalArrivesWhetherTheLoopSleepsWorksOrWakesOften) {
  int signals = 0;
  const real::StopSignals stop(loop(), [&](int) { ++signals; });
  ::raise(SIGTERM);
  EXPECT_TRUE(sleep_until([&] { return signals == 1; }));
  ::raise(SIGTERM);
  EXPECT_TRUE(work_until([&] { return signals == 2; }));
  ::raise(SIGTERM);
  EXPECT_TRUE(step_until([&] { return signals == 3; }, [this] { loop().wake_at(loop().now() + kMillisecond); }));
}

TEST_F(RealLoop, AWorkerEndsAShortWaitAndALongOne) {
  for (std::int64_t work_ns : {std::int64_t{0}, kMillisecond, kQuietNs, std::int64_t{0}, kQuietNs}) {
    WaitOp job;
    runtime_.host().offload.run(
        job, [](void* ns) noexcept { std::this_thread::sleep_for(std::chrono::nanoseconds(*static_cast<std::int64_t*>(ns))); },
        &work_ns);
    ASSERT_TRUE(sleep_until([&] { return !job.in_flight; })) << work_ns;
  }
}

TEST_F(RealLoop, ADeadlineEndsAShortWaitAndALongOne) {
  for (const std::int64_t wait_ns : {kMillisecond, kQuietNs, kMillisecond, kQuietNs}) {
    const Instant deadline = shard_.deadline = loop().now() + wait_ns;
    loop().poke();
    ASSERT_TRUE(sleep_until([&] { return shard_.expired_at >= deadline; })) << wait_ns;
  }
}

TEST_F(RealLoop, ALoopThatNeverWaitsStillSeesItsSockets) {
  real::RealNet& net = runtime_.net();
  WaitOp listen, accept, connect;
  net.listen(listen, "127.0.0.1:0");
  ASSERT_TRUE(work_until([&] { return !listen.in_flight; }));
  net.accept(accept, listen.stream());
  net.connect(connect, net.local_address(listen.stream()), Instant::never());
  ASSERT_TRUE(work_until([&] { return !accept.in_flight && !connect.in_flight; }));
  EXPECT_FALSE(accept.error || connect.error);
}

}  // namespace
}  // namespace rq::test
