#include "io/real/loop.h"

#include <linux/futex.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <utility>

#include "io/real/clock.h"
#include "io/real/disk.h"
#include "io/real/net.h"
#include "io/real/pool.h"

namespace rq::real {
namespace {

// The turn that takes input is followed by one that learns of its writes. A look between them would rarely find anything.
constexpr unsigned kUnseenTurnsMax = 2;
constexpr unsigned kUnseenTurnsWithThreads = 64;  // The loop's own sockets are then only listeners and connects.

timespec timespec_of(Instant at) { return {at.ns / kSecond, at.ns % kSecond}; }

}  // namespace

struct Loop::Asio {
  asio::io_context context{1};
  asio::executor_work_guard<asio::io_context::executor_type> work{context.get_executor()};
  asio::posix::stream_descriptor sockets{context};
};

Loop::Loop()
    : asio_(std::make_unique<Asio>()),
      bell_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      timer_(::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK)) {
  RQ_CHECK(bell_ >= 0 && timer_ >= 0);
}

Loop::~Loop() {
  if (asio_->sockets.is_open()) asio_->sockets.release();  // the set belongs to the net
  ::close(bell_);
  ::close(timer_);
}

asio::io_context& Loop::context() { return asio_->context; }

Instant Loop::now() const noexcept { return monotonic_now(); }

WallTime Loop::wall() const noexcept {
  timespec t{};
  ::clock_gettime(CLOCK_REALTIME, &t);
  return {t.tv_sec * kSecond + t.tv_nsec};
}

void Loop::attach(io::Turn& turn, Pool& pool, RealDisk& disk, RealNet& net) {
  turn_ = &turn;
  pool_ = &pool;
  disk_ = &disk;
  net_ = &net;
  asio_->sockets.assign(net.fd());
  net.end_waits_on(bell_);
  net.end_waits_on(timer_);
  ::prctl(PR_SET_TIMERSLACK, 1, 0, 0, 0);  // 50 us otherwise, nearly as much as gather() waits
}

void Loop::wake() {
  const std::uint32_t rest = rest_.exchange(kAwake);
  if (rest == kWaiting) RQ_CHECK(::eventfd_write(bell_, 1) == 0);
  if (rest == kGathering) ::syscall(SYS_futex, &rest_, FUTEX_WAKE_PRIVATE, 1, nullptr, nullptr, 0);
}

bool Loop::step(io::Shard& shard, Instant limit) {
  const bool gathers = net_->take_midway() && !turn_->pending() && !poked_;
  if (gathers) gather();
  net_->collect_results();
  if (pool_->has_finished()) {
    pool_->finish_all();
    disk_->flush();  // calls that waited behind the finished ones
  }
  const Instant at = now();
  poll_asio(at);
  if (gathers || needs_a_look(at)) look_at_sockets();
  net_->expire(at);
  if (has_turn(at)) {
    poked_ = false;
    ++unseen_turns_;
    turn_->run(shard);
    disk_->flush();
    net_->flush();
    return true;
  }
  if (net_->relaying()) return false;
  wait(std::min({deadline_, net_->next_deadline(), limit}));
  return false;
}

bool Loop::has_turn(Instant at) const { return turn_->pending() || poked_ || deadline_ <= at; }

// Input that is there counts before a deadline does. Without a turn the loop waits, and the wait is its look.
bool Loop::needs_a_look(Instant at) const {
  if (net_->relaying()) return true;
  if (std::min(deadline_, net_->next_deadline()) <= at) return unseen_turns_ > 0;
  return has_turn(at) && unseen_turns_ >= (net_->threaded() ? kUnseenTurnsWithThreads : kUnseenTurnsMax);
}

void Loop::look_at_sockets() {
  net_->collect();
  unseen_turns_ = 0;
}

void Loop::poll_asio(Instant at) {
  if (at < polled_ + kPollEveryNs) return;
  polled_ = at;
  asio_->context.poll();
}

void Loop::wait(Instant until) {
  arm_timer(until);
  net_->flush();  // what was called outside a turn
  rest_.store(kWaiting);
  if (!turn_->pending() && !pool_->has_finished() && !net_->has_results()) {
    unseen_turns_ = 0;
    if (!net_->collect(kBusyMs)) wait_in_asio();
  }
  rest_.store(kAwake);
}

void Loop::wait_in_asio() {
  if (!std::exchange(sockets_armed_, true))
    asio_->sockets.async_wait(asio::posix::descriptor_base::wait_read, [this](std::error_code) { sockets_armed_ = false; });
  asio_->context.run_one();
  look_at_sockets();
}

void Loop::gather() {
  const timespec at = timespec_of(std::min({now() + kGatherNs, deadline_, net_->next_deadline()}));
  rest_.store(kGathering);
  if (!pool_->has_finished()) {
    ::syscall(SYS_futex, &rest_, FUTEX_WAIT_BITSET_PRIVATE, kGathering, &at, nullptr, FUTEX_BITSET_MATCH_ANY);
  }
  rest_.store(kAwake);
}

void Loop::arm_timer(Instant until) {
  if (timer_at_ <= now()) timer_at_ = Instant::never();  // I5
  // A timer that ends too early costs one idle step; moving it costs a system call each time.
  if (until >= timer_at_) return;
  timer_at_ = until;
  const itimerspec once{.it_interval = {}, .it_value = timespec_of(std::max(until, Instant{1}))};  // 0 would disarm it
  RQ_CHECK(::timerfd_settime(timer_, TFD_TIMER_ABSTIME, &once, nullptr) == 0);
}

}  // namespace rq::real
