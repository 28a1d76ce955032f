#include "services/rustqueued/salvage.h"

#include <fmt/format.h>

#include <cstdio>

#include "core/storage/salvage/salvage.h"
#include "services/program/run.h"
#include "services/rustqueued/data_directory.h"

namespace rq::service {
namespace {

class Mend final : public io::Program {
 public:
  Mend(io::Host& host, const std::string& path) : salvage(host, path) {}
  void start(Now) override { salvage.start(); }
  void expire(Now) override {}
  void settle(Now) override { salvage.settle(); }
  Instant next_deadline() const override { return Instant::never(); }
  const io::End* ended() const override { return salvage.done() ? &end_ : nullptr; }

  storage::Salvage salvage;

 private:
  const io::End end_;
};

}  // namespace

int salvage_directory(const std::string& path) {
  if (const auto owner_lost = keep_owner(path)) fmt::print(stderr, "Warning: {}\n", *owner_lost);
  real::RuntimeOptions options;
  options.log.program = "rustqueued";
  options.log.fd = 2;
  real::Runtime& ports = real_ports(options);
  Mend program(ports.host(), path);
  run(ports, program, {.server = false});
  std::fputs(program.salvage.report().c_str(), stdout);
  std::fflush(stdout);
  return program.salvage.ok() ? 0 : 1;
}

}  // namespace rq::service
