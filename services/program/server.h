// main() of a server whose configuration is its command line: rustqueue-discovery, rustqueue-proxy.
#pragma once

#include <functional>
#include <string>

#include "core/io/program.h"

namespace rq::service {

struct ServerOptions {
  std::string program;                         // its name, in each line of the log
  std::string log_format = "text";             // or "json"; RUST_LOG has the level
  std::string loopback_reason{};               // from parse_server()
  std::string certificate_file{}, key_file{};  // Empty: it serves no TLS.
  std::string ca_file{};                       // of the servers to which it then opens TLS
};

// Runs what `make` gives on real ports until it ends; the exit status of the process.
int serve(const ServerOptions& options, const std::function<io::Program*(io::Host&)>& make);

}  // namespace rq::service
