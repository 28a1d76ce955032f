// Discovery's second listener, for consumers outside the cluster. It has its own port and its own connections, so that nobody
// from outside can crowd out the proxies and Brokers.
//
//  I1 It serves only /lookup and /ping, and no answer has an internal address. An owner without an external one is left out.
//  I2 A file that cannot be read or is wrong changes nothing: the addresses of the last good one stay. Before the first good one,
//     a lookup gets 503 and not an empty list.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "core/discovery/answers.h"
#include "core/discovery/external_addresses.h"
#include "core/discovery/secret_watch.h"
#include "core/http/server.h"
#include "core/io/file_read.h"

namespace rq::discovery {

struct ExternalOptions {
  std::string address, file;
};

class ExternalListener {
 public:
  static constexpr std::int64_t kPeriodNs = 2 * kSecond;  // between two readings of the file

  ExternalListener(io::Host& host, ExternalOptions options);

  void start() { server_.listen(options_.address); }
  void expire(Now now) { server_.expire(now); }
  void serve(const View& view);
  void settle(Now now);
  Instant next_deadline() const;

  void stop();
  void close_all() { server_.close_all(); }
  bool at_rest() const { return server_.connections() == 0 && !op_.in_flight; }

  const http::Server& server() const { return server_; }
  const ExternalAddresses* addresses() const { return addresses_ ? &*addresses_ : nullptr; }

 private:
  void log_left_out(const Catalog& catalog);
  void on_file_step(io::Op&);
  std::expected<ExternalAddresses, std::string> file_content();

  io::Host& host_;
  const ExternalOptions options_;
  http::Server server_;
  SecretWatch secrets_;
  io::FileRead file_;
  io::Op op_;
  Instant next_reading_{};  // never() once it has stopped
  std::optional<ExternalAddresses> addresses_;
  std::string defect_;              // of the latest reading
  std::set<std::string> left_out_;  // the Brokers that the log has named
  bool compared_ = true;            // the latest reading, with the Brokers
  bool told_ = false;               // that it listens
};

}  // namespace rq::discovery
