#include "services/program/server.h"

#include <algorithm>
#include <utility>

#include "io/real/cores.h"
#include "io/real/process.h"
#include "services/program/run.h"

namespace rq::service {
namespace {
constexpr unsigned kHandshakeThreadsMax = 8;
}  // namespace

int serve(const ServerOptions& options, const std::function<io::Program*(io::Host&)>& make) {
  real::grow_file_table(real::raise_file_limit());
  real::RuntimeOptions ports;
  ports.log.program = options.program;
  ports.log.filter = real::LogFilter::parse(real::environment_value("RUST_LOG"), options.program);
  ports.log.format = options.log_format == "json" ? real::LogFormat::json : real::LogFormat::text;
  // One core stays free for the event loop.
  ports.pool.computing_max = std::clamp(real::usable_cores() - 1, 1u, kHandshakeThreadsMax);
  real::Runtime& runtime = real_ports(std::move(ports));
  if (!options.certificate_file.empty()) {
    auto read = runtime.certificates().serve(
        {.certificate = {.file = options.certificate_file}, .private_key = {.file = options.key_file}});
    if (read) read = runtime.certificates().trust({.ca = {.file = options.ca_file}});
    if (!read) return fail("TLS: " + read.error());
  }
  if (!options.loopback_reason.empty())
    runtime.host().log.log(io::Level::info, "listens_on_loopback", "reason=\"" + options.loopback_reason + "\"");
  const io::End end = run(runtime, *make(runtime.host()));
  return end.status == 0 ? 0 : fail(end.reason, end.status);
}

}  // namespace rq::service
