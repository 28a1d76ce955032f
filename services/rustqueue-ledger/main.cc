// rustqueue-ledger: reads options, puts the run on the real ports, says how it goes, prints the report.
#include <fmt/format.h>
#include <sys/stat.h>

#include <cstdio>
#include <string>
#include <variant>

#include "bench/print.h"
#include "bench/soak/soak.h"
#include "io/real/process.h"
#include "services/program/run.h"
#include "services/rustqueue-ledger/command_line.h"

namespace {

using namespace rq;

using service::fail;

std::string base36(std::uint64_t number) {
  std::string digits;
  do digits.insert(digits.begin(), "0123456789abcdefghijklmnopqrstuvwxyz"[number % 36]);
  while ((number /= 36) > 0);
  return digits;
}

// A line on standard error every few seconds.
class Reporter {
 public:
  Reporter(const soak::Soak& soak, Instant now) : soak_(soak), told_at_(now) {}
  void tick(Instant now) {
    if (now - told_at_ < kPeriodNs) return;
    const soak::Soak::Progress p = soak_.progress(now);
    const double seconds = static_cast<double>(now - told_at_) / 1e9;
    fmt::print(stderr,
               "{}: {} acknowledged ({:.0f}/s), {} received ({:.0f}/s), {} outstanding, {} publish errors, {} connections, ",
               p.state, p.acknowledged, static_cast<double>(p.acknowledged - told_.acknowledged) / seconds, p.unique,
               static_cast<double>(p.unique - told_.unique) / seconds, p.missing, p.publish_errors, p.connections);
    fmt::print(stderr, "silent for {:.1f} s, at most {:.1f} s{}{}\n", static_cast<double>(p.silence_ns) / 1e9,
               static_cast<double>(p.longest_silence_ns) / 1e9, p.trouble.empty() ? "" : "; ", p.trouble);
    told_ = p;
    told_at_ = now;
  }

 private:
  static constexpr std::int64_t kPeriodNs = 5 * kSecond - 100 * kMillisecond;  // asked once a second
  const soak::Soak& soak_;
  soak::Soak::Progress told_{};
  Instant told_at_;
};

int run(int argc, char** argv) {
  const auto line = service::parse_ledger_line(argc, argv);
  if (const int* status = std::get_if<int>(&line)) return *status;
  const auto& options = std::get<soak::SoakOptions>(line);
  if (const auto why = soak::refusal(options)) return fail(*why);
  ::umask(077);  // files of the run are their owner's

  real::LogFilter filter = real::LogFilter::parse(real::environment_value("RUST_LOG"), "rustqueue-ledger");
  if (real::environment_value("RUST_LOG").empty()) filter.least.reset();  // what matters is said below
  real::Runtime& ports = service::real_ports({.log = {.program = "rustqueue-ledger", .filter = filter, .fd = 2}});
  auto* soak =
      new soak::Soak(ports.host(), options, base36(static_cast<std::uint64_t>(ports.loop().wall().ns)));  // never destroyed
  Reporter reporter(*soak, ports.loop().now());
  const io::End end = service::run(ports, *soak, {.each_second = [&] { reporter.tick(ports.loop().now()); }});
  if (end.status != 0) return fail(end.reason, end.status);
  return bench::print_report(soak->report().json() + "\n", soak->report().proves() ? 0 : 1);
}

}  // namespace

int main(int argc, char** argv) { rq::service::leave(run(argc, argv)); }
