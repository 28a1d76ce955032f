#include "io/real/signals.h"

#include <fcntl.h>
#include <unistd.h>

#include <csignal>

namespace rq::real {

bool has_terminal() {
  const int terminal = ::open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  if (terminal >= 0) ::close(terminal);
  return terminal >= 0;
}

StopSignals::StopSignals(Loop& loop, std::function<void(int)> on_stop)
    : loop_(loop), signals_(loop.context(), SIGINT, SIGTERM), on_stop_(std::move(on_stop)) {
  std::signal(SIGPIPE, SIG_IGN);
  wait();
}

void StopSignals::add_hangup() {
  struct sigaction before {};
  ::sigaction(SIGHUP, nullptr, &before);
  if (before.sa_handler != SIG_IGN) signals_.add(SIGHUP);
}

void StopSignals::wait() {
  signals_.async_wait([this](std::error_code failed, int signal) {
    if (failed) return;
    on_stop_(signal);
    loop_.poke();
    wait();
  });
}

}  // namespace rq::real
