// The certificates, the key and the CAs that a program's own TLS lives on: read at start, and again while it runs, so that
// renewed files count for new connections without a restart.
//
//  I1 What is in use was read together and fits together. Files that do not, or that cannot be read, leave the last good ones in
//     use, and the log says so once.
//  I2 Workers read, each side's files at most once at a time.
#pragma once

#include <expected>
#include <memory>
#include <string>

#include "core/io/ports.h"
#include "io/real/loop.h"
#include "io/real/net.h"
#include "io/real/pool.h"
#include "io/real/tls_context.h"

namespace rq::real {

class Certificates {
 public:
  static constexpr std::int64_t kPeriodNs = 10 * kSecond;

  Certificates(Loop& loop, Pool& pool, RealNet& net, io::LogSink& log, std::int64_t period_ns);
  ~Certificates();

  // Before the loop runs; both read at once, and an error names the file and says what is wrong with it.
  std::expected<void, std::string> serve(TlsOptions options);  // what start_tls() shows, and whom it lets in
  std::expected<void, std::string> trust(TlsOptions options);  // whom start_tls_client() believes

 private:
  using Made = std::expected<TlsContext, std::string>;
  struct Side {
    const char* name;  // in the log
    Made (*make)(const TlsOptions&);
    void (RealNet::*use)(TlsContext);
    bool watched = false, reading = false;
    TlsOptions configured{};
    TlsOptions latest{};  // with the texts that were tried last
    std::string failure{};
  };
  struct Reading;
  struct Timer;

  std::expected<void, std::string> begin(Side& side, TlsOptions options);
  void wait();
  void read_again();
  void finish(Reading& reading);

  Loop& loop_;
  Pool& pool_;
  RealNet& net_;
  io::LogSink& log_;
  const std::int64_t period_ns_;
  const std::unique_ptr<Timer> timer_;
  Side server_{"server", +[](const TlsOptions& options) { return tls_server_context(options); }, &RealNet::use_tls};
  Side client_{"client", +[](const TlsOptions& options) { return tls_client_context(options); }, &RealNet::use_client_tls};
};

}  // namespace rq::real
