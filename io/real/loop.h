// The event loop: it collects what happened, runs turns while there is something to deliver, and otherwise waits for a socket,
// a worker, the deadline or a signal. One thread; only wake() may be called from others.
//
//  I1 A turn runs when an Op is pending, when the deadline has come, or when somebody asked for one (poke), and never otherwise.
//  I2 Workers cost at most one wake-up per wait, and none while the loop is busy.
//  I3 Behind a turn in which every peer stopped inside a command, the sockets rest for kGatherNs, so that its pieces cost one
//     look together; workers and deadlines end the rest at once.
//  I4 The bell of the workers and the timer are in the epoll set of the sockets. A busy loop waits in that set itself, with one
//     system call, and polls Asio's signals and timers between its waits. After kBusyMs without an event it waits in Asio.
//  I5 A wait relies on the timer only if the clock, read after the last look at the set, says that the timer has not ended.
//     The set reports that end once, and any look may have taken the report.
#pragma once

#include <atomic>
#include <functional>
#include <memory>

#include "core/io/turn.h"

namespace asio {
class io_context;
}

namespace rq::real {

class RealDisk;
class RealNet;
class Pool;

class Loop final : public io::Clock, public io::Waker {
 public:
  static constexpr std::int64_t kGatherNs = 80'000;  // docs/contributing/architecture.md
  static constexpr int kBusyMs = 100;
  static constexpr std::int64_t kPollEveryNs = 10 * kMillisecond;

  Loop();
  ~Loop();

  Instant now() const noexcept override;
  WallTime wall() const noexcept override;
  void wake_at(Instant deadline) override { deadline_ = deadline; }

  // Before the first step. All of them outlive the last one.
  void attach(io::Turn& turn, Pool& pool, RealDisk& disk, RealNet& net);
  void wake();                    // any thread
  void poke() { poked_ = true; }  // loop thread: run a turn at the next step
  asio::io_context& context();

  // Collects and runs one turn if there is a reason for one (true). Otherwise waits, at most until `limit`, and returns false.
  bool step(io::Shard& shard, Instant limit = Instant::never());

 private:
  bool has_turn(Instant at) const;
  bool needs_a_look(Instant at) const;
  void look_at_sockets();
  void wait(Instant until);
  void wait_in_asio();
  void poll_asio(Instant at);
  void gather();
  void arm_timer(Instant until);

  struct Asio;  // Every program includes this header, and Asio is slow to compile.
  const std::unique_ptr<Asio> asio_;
  const int bell_, timer_;  // an eventfd and a timerfd
  io::Turn* turn_ = nullptr;
  Pool* pool_ = nullptr;
  RealDisk* disk_ = nullptr;
  RealNet* net_ = nullptr;
  Instant deadline_ = Instant::never();
  Instant timer_at_ = Instant::never();  // what timer_ is armed for
  bool sockets_armed_ = false;
  bool poked_ = true;
  Instant polled_{};                                      // Asio
  unsigned unseen_turns_ = 0;                             // since the last look at the sockets
  enum : std::uint32_t { kAwake, kWaiting, kGathering };  // what wake() has to do
  std::atomic<std::uint32_t> rest_{kAwake};
};

}  // namespace rq::real
