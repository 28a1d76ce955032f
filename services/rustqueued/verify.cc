#include "services/rustqueued/verify.h"

#include <fmt/format.h>

#include <cstdio>

#include "core/storage/opener/opener.h"
#include "core/storage/opener/verify.h"
#include "io/real/process.h"
#include "services/program/run.h"

namespace rq::service {
namespace {

// The opener works in turns and needs no other logic beside it.
class Verify final : public io::Program {
 public:
  Verify(io::Host& host, storage::OpenOptions options) : opener(host, std::move(options)) {}
  void start(Now) override { opener.start(); }
  void expire(Now) override {}
  void settle(Now) override {}
  Instant next_deadline() const override { return Instant::never(); }
  const io::End* ended() const override { return opener.done() ? &end_ : nullptr; }

  storage::Opener opener;

 private:
  const io::End end_;
};

}  // namespace

int verify_directory(const std::string& path) {
  real::RuntimeOptions options;
  options.log.program = "rustqueued";
  options.log.fd = 2;
  real::Runtime& ports = real_ports(options);
  storage::OpenOptions open;
  open.data_path = path;
  open.node_id = 0;
  open.read_only = true;
  open.reads_sealed = true;
  open.pid = real::process_id();
  Verify program(ports.host(), open);
  run(ports, program, {.server = false});
  const storage::VerifyReport report = storage::verify_report(program.opener);
  if (!program.opener.in_use()) std::fputs(report.text.c_str(), stdout);
  for (const storage::Fault& fault : program.opener.faults()) fmt::print(stderr, "Error: {}\n", fault.message());
  if (!report.ok) fmt::print(stderr, "{}\n", program.opener.next_step());
  std::fflush(stdout);
  return report.ok ? 0 : 1;
}

}  // namespace rq::service
