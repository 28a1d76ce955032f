// Whatever sockets, workers and pauses do, a deadline of the real loop fires. Each case ends in silence, so that only the timer
// can wake the loop. A slow machine changes which orders are tried, but not the verdict.
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>
#include <unistd.h>

#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>

#include "io/real/runtime.h"
#include "tests/io/port_world.h"

namespace rq::test {
namespace {

// Wakes a loop that has slept for good. The limit of a step cannot do that, because it depends on the same timer.
class LoopWatchdog {
 public:
  explicit LoopWatchdog(real::Loop& loop) : thread_([this, &loop](const std::stop_token& stop) { watch(loop, stop); }) {}
  bool gave_up() const { return ticks_ >= kTicksMax; }

 private:
  // It counts ticks instead of reading the clock, so a pause of the whole machine uses up only one.
  static constexpr std::chrono::milliseconds kTick{100};
  static constexpr int kTicksMax = 300;

  void watch(real::Loop& loop, const std::stop_token& stop) {
    std::mutex mutex;
    std::condition_variable_any stopped;
    std::unique_lock lock(mutex);
    while (!stopped.wait_for(lock, stop, kTick, [&] { return stop.stop_requested(); })) {
      if (++ticks_ >= kTicksMax) loop.wake();
    }
  }

  std::atomic<int> ticks_{0};
  std::jthread thread_;
};

// A loop with one connection to itself, and the things that can happen to it before a deadline.
class DisturbedLoop {
 public:
  explicit DisturbedLoop(unsigned threads) : runtime_({.net = {.threads = threads}, .log = {.fd = STDERR_FILENO}}) {
    net().listen(listen_, "127.0.0.1:0");
    finish(listen_);
    net().accept(accept_, listen_.stream());
    net().connect(connect_, net().local_address(listen_.stream()), Instant::never());
    finish(connect_);
    finish(accept_);
    net().read_some(read_, accept_.stream(), chunks_);
  }
  ~DisturbedLoop() {
    for (const WaitOp* op : {&accept_, &connect_, &listen_}) net().close(op->stream());
    while (read_.in_flight || write_.in_flight || job_.in_flight) loop().step(shard_);
  }

  void set_deadline(std::int64_t ns) {
    RC_LOG() << fmt::format("a deadline in {} ns\n", ns);
    shard_.deadline = loop().now() + ns;
    loop().poke();
    loop().step(shard_);
  }
  void receive_byte(bool midway) {
    RC_LOG() << (midway ? "a byte inside a command\n" : "the last byte of a command\n");
    const ConstBuf byte = bytes_of(std::string_view("x"));
    net().write_some(write_, connect_.stream(), {&byte, 1});
    finish(write_);
    finish(read_);
    read_.midway = midway;
    net().read_some(read_, accept_.stream(), chunks_);
  }
  void start_worker(std::int64_t ns) {
    RC_LOG() << fmt::format("a job of {} ns\n", ns);
    finish(job_);
    job_ns_ = ns;
    runtime_.host().offload.run(
        job_, [](void* job_ns) noexcept { sleep_ns(*static_cast<std::int64_t*>(job_ns)); }, &job_ns_);
  }
  static void pause_between_steps(std::int64_t ns) {
    RC_LOG() << fmt::format("a pause of {} ns between steps\n", ns);
    sleep_ns(ns);
  }
  // A step polls Asio after it has read the clock, so a slow handler acts like a preemption at that place.
  void pause_in_next_step(std::int64_t ns) {
    RC_LOG() << fmt::format("a pause of {} ns in the next step\n", ns);
    sleep_ns(real::Loop::kPollEveryNs);
    asio::post(loop().context(), [ns] { sleep_ns(ns); });
  }

  bool deadline_fires() {
    return step_until([this] { return shard_.deadline == Instant::never(); });
  }

 private:
  static void sleep_ns(std::int64_t ns) { std::this_thread::sleep_for(std::chrono::nanoseconds(ns)); }
  real::Loop& loop() { return runtime_.loop(); }
  real::RealNet& net() { return runtime_.net(); }

  bool step_until(const std::function<bool()>& done) {
    while (!done() && !watchdog_.gave_up()) loop().step(shard_);
    return !watchdog_.gave_up();
  }
  void finish(const io::Op& op) {
    const bool succeeded = step_until([&] { return !op.in_flight; }) && !op.error;
    RC_ASSERT(succeeded);
  }

  ChunkPool chunks_{4096, 4};
  QuietShard shard_;
  WaitOp listen_, accept_, connect_, write_, job_;
  WaitRead read_;
  std::int64_t job_ns_ = 0;
  real::Runtime runtime_;
  LoopWatchdog watchdog_{runtime_.loop()};
};

// Cases are short and do not shrink, since each failure takes the watchdog's whole patience.
std::int64_t draw_below(std::int64_t end) {
  return *rc::gen::noShrink(rc::gen::resize(rc::kNominalSize, rc::gen::inRange<std::int64_t>(0, end)));
}

RC_GTEST_PROP(RealDeadline, FiresWhateverSocketsWorkersAndPausesDo, ()) {
  constexpr std::int64_t kSpanNs = 3 * real::Loop::kPollEveryNs;
  DisturbedLoop loop(draw_below(4) == 0 ? 2 : 0);
  loop.set_deadline(draw_below(kSpanNs));
  for (std::int64_t rounds = 1 + draw_below(3); rounds > 0; --rounds) {
    if (draw_below(2) == 0) loop.set_deadline(draw_below(kSpanNs));
    if (draw_below(4) == 0) loop.start_worker(draw_below(kSpanNs));
    if (draw_below(4) != 0) loop.receive_byte(draw_below(4) != 0);
    if (draw_below(4) == 0) DisturbedLoop::pause_between_steps(draw_below(kMillisecond));
    if (draw_below(2) == 0) loop.pause_in_next_step(draw_below(kSpanNs));
  }
  RC_ASSERT(loop.deadline_fires());
}

}  // namespace
}  // namespace rq::test
