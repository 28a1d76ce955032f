#include "services/rustqueuectl/real_terminal.h"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <string>

#include "services/program/run.h"
#include "services/rustqueuectl/worker_log.h"

namespace rq::service {
namespace {

constexpr int kLookMs = 100;  // the longest time for which a signal goes unnoticed

volatile std::sig_atomic_t g_stop_signal = 0, g_signalled = 0;

bool may_repeat(int number) { return number == SIGHUP || number == SIGPIPE; }

void note_stop_signal(int number) {
  if (!may_repeat(number) || g_signalled == 0) g_stop_signal = number;
  g_signalled = 1;
}

// Unless the signal may repeat, the handler serves once, so a second signal ends a process that is stuck. A signal that the
// parent ignores stays ignored.
void catch_stop_signal(int number) {
  struct sigaction action {};
  if (::sigaction(number, nullptr, &action) != 0 || action.sa_handler == SIG_IGN) return;
  action.sa_handler = &note_stop_signal;
  action.sa_flags = may_repeat(number) ? 0 : static_cast<int>(SA_RESETHAND);
  ::sigfillset(&action.sa_mask);
  ::sigaction(number, &action, nullptr);
}

bool is_ready(int descriptor, short events) {
  pollfd wanted{descriptor, events, 0};
  return ::poll(&wanted, 1, kLookMs) > 0;
}

// Returns 0 or an errno.
int write_all(int descriptor, std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = ::write(descriptor, text.data(), text.size());
    if (written < 0 && errno != EINTR && errno != EAGAIN) return errno;
    if (written > 0) text.remove_prefix(static_cast<std::size_t>(written));
    if (!text.empty() && g_stop_signal != 0) return 0;
    if (written < 0) is_ready(descriptor, POLLOUT);
  }
  return 0;
}

int controlling_terminal() {
  static const int descriptor = ::open("/dev/tty", O_RDONLY | O_CLOEXEC);
  return descriptor;
}

// Waits briefly for input, and gives it to the command. Returns 0 or an errno.
int read_input(ctl::Terminal& terminal) {
  const int descriptor = terminal.wanted() == ctl::Terminal::Input::answer ? controlling_terminal() : STDIN_FILENO;
  if (!is_ready(descriptor, POLLIN)) return 0;
  static std::string buffer(256 << 10, '\0');
  const ssize_t got = ::read(descriptor, buffer.data(), buffer.size());
  if (got < 0) return errno == EINTR || errno == EAGAIN ? 0 : errno;
  terminal.give({buffer.data(), static_cast<std::size_t>(got)});
  return 0;
}

}  // namespace

bool can_ask() { return ::isatty(STDERR_FILENO) == 1 && controlling_terminal() >= 0; }

int fail_in_log(std::string_view reason, bool json_log) {
  const real::Loop clock;
  const std::string line = WorkerLog(clock, json_log).error_line(reason, 1);
  if (line.empty()) return fail(reason);
  write_all(STDERR_FILENO, line);
  return 1;
}

int run_on_terminal(real::Runtime& ports, ctl::Ctl& program, Children& children, bool json_log) {
  catch_stop_signal(SIGINT);
  catch_stop_signal(SIGTERM);
  const bool is_worker = program.command().action == ctl::Action::consume;
  const WorkerLog log(ports.host().clock, json_log);
  if (is_worker) {
    catch_stop_signal(SIGHUP);
    catch_stop_signal(SIGPIPE);
    write_all(STDERR_FILENO, log.start_line(program.command()));
  }
  io::ProgramShard shard(program);
  ctl::Terminal& terminal = program.terminal();
  std::string failure;
  int winding_down_for = 0;  // a signal
  while (program.ended() == nullptr) {
    const bool reads = terminal.wanted() != ctl::Terminal::Input::none;
    if (reads) {
      if (const int error = read_input(terminal)) failure = std::string("cannot read the input: ") + std::strerror(error);
      ports.loop().poke();
    }
    if (g_stop_signal != 0 && winding_down_for != 0) break;
    const int received = g_stop_signal;
    if (received != 0 || !failure.empty()) program.request_stop();
    if (program.ended() == nullptr) {
      if (received != 0) {
        winding_down_for = received;
        g_stop_signal = 0;
        catch_stop_signal(received);
      }
      const Instant now = ports.loop().now();
      if (children.tend(terminal, now) || received != 0) ports.loop().poke();
      ports.loop().step(shard, std::min(children.next_look(now), now + (reads ? 0 : kLookMs * kMillisecond)));
    }
    if (const int error = write_all(STDOUT_FILENO, terminal.take_output()))
      failure = std::string("cannot write the output: ") + std::strerror(error);
    write_all(STDERR_FILENO, terminal.take_errors() + log.take_lines(terminal));
  }
  children.terminate();
  if (const int last = g_stop_signal != 0 ? g_stop_signal : winding_down_for; last != 0) {
    std::signal(last, SIG_DFL);
    std::raise(last);
  }
  if (program.ended() == nullptr) return ctl::Ctl::kInterrupted;  // The first process of a container survives its own signal.
  if (!failure.empty()) return fail(failure);
  const io::End& end = *program.ended();
  if (end.reason.empty()) return end.status;
  const std::string line = is_worker ? log.error_line(end.reason, end.status) : "";
  if (line.empty()) return fail(end.reason, end.status);
  write_all(STDERR_FILENO, line);
  return end.status;
}

}  // namespace rq::service
