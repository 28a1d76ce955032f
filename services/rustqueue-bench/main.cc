// rustqueue-bench: reads options, puts the load generator on the real ports, runs it, prints the report.
#include <fmt/format.h>
#include <unistd.h>

#include <cstdio>
#include <optional>
#include <string>

#include "bench/load/load_shard.h"
#include "bench/load/report.h"
#include "bench/print.h"
#include "io/real/address.h"
#include "io/real/look_up.h"
#include "io/real/process.h"
#include "services/program/run.h"
#include "services/rustqueue-bench/command_line.h"

namespace {

using namespace rq;

using service::fail;

// Asked once before the run, so that a mistyped name is its end and not that of every connection.
bool is_known(const std::string& address) {
  if (real::parse_address(address)) return true;
  const std::optional<real::HostPort> name = real::parse_host_port(address);
  return name && !real::look_up(*name).empty();
}

// Twelve or so digits that grow with time.
std::string base36(std::uint64_t number) {
  std::string digits;
  do digits.insert(digits.begin(), "0123456789abcdefghijklmnopqrstuvwxyz"[number % 36]);
  while ((number /= 36) > 0);
  return digits;
}

// One line on a terminal, rewritten every second.
class Progress {
 public:
  Progress() : on_(::isatty(2) == 1) {}
  bool on() const { return on_; }
  void show(const load::LoadShard& shard) {
    const load::Phase* phase = shard.phase();
    if (!on_ || phase == nullptr) return;
    fmt::print(stderr, "\r\x1b[K{}{}: {} published, {} received", shard.warming() ? "warm-up, " : "", phase->state_name(),
               phase->published(), phase->received());
    std::fflush(stderr);
  }
  void clear() const {
    if (on_) fmt::print(stderr, "\r\x1b[K");
  }

 private:
  bool on_;
};

int run(int argc, char** argv) {
  service::BenchCommandLine line = service::parse_bench_command_line(argc, argv);
  if (line.exit_status) return *line.exit_status;
  if (const auto why = load::refusal(line.options)) return fail(*why);
  if (!is_known(line.options.address)) return fail(fmt::format("--address {}: no such host and port", line.options.address));
  const std::uint64_t files = real::raise_file_limit(), connections = line.options.producers + line.options.consumers;
  if (connections + 16 > files) return fail(fmt::format("{} connections exceed the limit of {} open files", connections, files));

  real::Runtime& ports = service::real_ports({.log = {.program = "rustqueue-bench"}});
  auto* shard = new load::LoadShard(ports.host(), line.options, base36(static_cast<std::uint64_t>(ports.loop().wall().ns)),
                                    real::entropy());  // never destroyed: connections may still be open at the end
  Progress progress;
  service::RunOptions options{.server = false};
  if (progress.on()) options.each_second = [&] { progress.show(*shard); };
  const io::End end = service::run(ports, *shard, options);
  progress.clear();
  if (end.status != 0) return fail(end.reason, end.status);
  const load::Report report{line.options, shard->phase()->names(), shard->phase()->result(), shard->phase()->latency()};
  return bench::print_report(line.json ? report.json() + "\n" : report.text(), report.valid() ? 0 : 1);
}

}  // namespace

int main(int argc, char** argv) { rq::service::leave(run(argc, argv)); }
