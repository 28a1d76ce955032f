#include "services/program/run.h"

#include <fmt/format.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>

#include "core/base/check.h"
#include "io/real/process.h"
#include "io/real/signals.h"

namespace rq::service {
namespace {

real::Runtime* g_ports = nullptr;

void on_check(const char* file, int line, const char* expression) {
  fmt::print(stderr, "Error: check failed at {}:{}: {}\n", file, line, expression);
  std::fflush(stderr);
  if (g_ports != nullptr) g_ports->log().emergency();
}

}  // namespace

int fail(std::string_view why, int status) {
  fmt::print(stderr, "Error: {}\n", why);
  return status;
}

real::Runtime& real_ports(real::RuntimeOptions options) {
  RQ_CHECK(g_ports == nullptr);
  options.seed = real::entropy();
  g_ports = new real::Runtime(std::move(options));
  set_check_handler(&on_check);
  return *g_ports;
}

io::End run(real::Runtime& ports, io::Program& program, const RunOptions& options) {
  io::ProgramShard shard(program);
  if (options.server) {
    // Never destroyed: another SIGTERM does not cut off the last lines.
    auto* signals = new real::StopSignals(ports.loop(), [&, had_terminal = real::has_terminal()](int signal) {
      if (signal == SIGHUP && !had_terminal)
        return ports.log().log(io::Level::info, "sighup_ignored",
                               "reason=\"files such as certificates reload by themselves, and other settings need a restart\"");
      ports.log().log(io::Level::info, "stop_requested", fmt::format("signal={}", signal));
      program.request_stop();
    });
    if (options.catches_hangup) signals->add_hangup();
  }
  Instant next = options.each_second ? ports.loop().now() : Instant::never();
  while (program.ended() == nullptr) {
    if (ports.loop().step(shard, next)) ports.log().flush();
    if (!options.each_second || ports.loop().now() < next) continue;
    next = ports.loop().now() + kSecond;
    options.each_second();
  }
  const io::End& end = *program.ended();
  if (options.server) {
    ports.net().stop();
    ports.log().log(end.status == 0 ? io::Level::info : io::Level::error, "exit", fmt::format("status={}", end.status));
    ports.log().finish();
  }
  return end;
}

void leave(int status) {
  if (g_ports != nullptr) {
    g_ports->net().stop();
    g_ports->log().finish();
  }
  std::fflush(nullptr);
  ::_exit(status);
}

}  // namespace rq::service
