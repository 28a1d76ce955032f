#include "io/real/certificates.h"

#include <fmt/format.h>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <utility>

#include "core/base/json_writer.h"
#include "core/base/utc.h"

namespace rq::real {
namespace {

// False: a file could not be read.
bool read_files(TlsOptions& options) {
  bool good = true;
  for (io::Pem* pem : {&options.certificate, &options.private_key, &options.ca}) good = !read_pem(*pem) && good;
  return good;
}

}  // namespace

struct Certificates::Reading final : Job {
  Reading(Certificates& owner_, Side& side_)
      : owner(owner_), side(side_), make(side_.make), fresh(side_.configured), latest(side_.latest) {}
  void execute() noexcept override {
    changed = !read_files(fresh) || fresh != latest;
    if (changed) made = make(fresh);
  }
  void finish() override {
    owner.finish(*this);
    delete this;
  }

  Certificates& owner;
  Side& side;
  Made (*const make)(const TlsOptions&);
  TlsOptions fresh;
  const TlsOptions latest;
  bool changed = false;
  Made made{nullptr};
};

struct Certificates::Timer : asio::steady_timer {
  using asio::steady_timer::basic_waitable_timer;
};

Certificates::Certificates(Loop& loop, Pool& pool, RealNet& net, io::LogSink& log, std::int64_t period_ns)
    : loop_(loop), pool_(pool), net_(net), log_(log), period_ns_(period_ns), timer_(std::make_unique<Timer>(loop.context())) {}
Certificates::~Certificates() = default;

std::expected<void, std::string> Certificates::serve(TlsOptions options) { return begin(server_, std::move(options)); }
std::expected<void, std::string> Certificates::trust(TlsOptions options) { return begin(client_, std::move(options)); }

std::expected<void, std::string> Certificates::begin(Side& side, TlsOptions options) {
  RQ_CHECK(!side.watched);
  side.configured = std::move(options);
  side.latest = side.configured;
  read_files(side.latest);
  Made made = side.make(side.latest);
  if (!made) return std::unexpected(std::move(made.error()));
  (net_.*side.use)(std::move(*made));
  if (!server_.watched && !client_.watched) wait();
  side.watched = true;
  return {};
}

void Certificates::wait() {
  timer_->expires_after(std::chrono::nanoseconds(period_ns_));
  timer_->async_wait([this](std::error_code failed) {
    if (!failed) read_again();
  });
}

void Certificates::read_again() {
  for (Side* side : {&server_, &client_}) {
    if (!side->watched || side->reading) continue;
    side->reading = true;
    pool_.submit(*new Reading(*this, *side));
  }
  wait();
}

void Certificates::finish(Reading& reading) {
  Side& side = reading.side;
  side.reading = false;
  const std::string failure = reading.made ? std::string() : std::move(reading.made.error());
  const bool told = std::exchange(side.failure, failure) == failure;
  if (!reading.changed) return;
  side.latest = std::move(reading.fresh);
  loop_.poke();  // a turn, after which the log is written
  if (!failure.empty()) {
    if (!told)
      log_.log(io::Level::warn, "certificates_unusable", fmt::format("side={} reason={}", side.name, json_quoted(failure)));
    return;
  }
  const std::optional<io::Validity> valid = certificate_validity(**reading.made);
  (net_.*side.use)(std::move(*reading.made));
  log_.log(io::Level::info, "certificates_reloaded",
           fmt::format("side={}{}", side.name, valid ? " expires=" + rfc3339_seconds(valid->expires.ns / kSecond) : ""));
}

}  // namespace rq::real
