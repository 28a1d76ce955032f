// What main() of every program does around its machines: real ports, signals, the log, the exit status.
//
//   int run(int argc, char** argv) {
//     ...                                                              // configuration in
//     real::Runtime& ports = service::real_ports({.log = {.program = "rustqueue-discovery"}});
//     auto* program = new discovery::Discovery(ports.host(), options);
//     const io::End end = service::run(ports, *program);
//     return end.status == 0 ? 0 : service::fail(end.reason, end.status);
//   }
//   int main(int argc, char** argv) { service::leave(run(argc, argv)); }
#pragma once

#include <functional>
#include <string_view>

#include "core/io/program.h"
#include "io/real/runtime.h"

namespace rq::service {

// "Error: <why>" on standard error; the status is given back.
int fail(std::string_view why, int status = 1);

// The ports of this process, made once and never destroyed; the seed is drawn here. A check that fails from then on says where on
// standard error, and what was logged before is not lost.
real::Runtime& real_ports(real::RuntimeOptions options);

struct RunOptions {
  // A server stops gracefully at SIGTERM and SIGINT, and its log says so and how it ended. Anything else is killed by them.
  bool server = true;
  // SIGHUP stops a server like SIGTERM if it has a terminal. Without one, somebody expects a reload, so the server goes on.
  bool catches_hangup = true;
  std::function<void()> each_second{};  // between two turns
};

// Until the program has ended. What it called may still be on its way then, so it is only destroyed by who knows better.
io::End run(real::Runtime& ports, io::Program& program, const RunOptions& options = {});

// Ends the process: what was printed and logged is written, nothing is destroyed.
[[noreturn]] void leave(int status);

}  // namespace rq::service
