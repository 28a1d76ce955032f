// Flags and environment of rustqueue-discovery.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <variant>

#include "core/discovery/discovery.h"

namespace rq::service {

struct DiscoveryLine {
  std::string log_format = "text";
  std::string address = "127.0.0.1:4161", loopback_reason;
  std::string external_address, external_file;
  std::string brokers;
  std::string name_space, service = "rustqueue-brokers";
  std::uint64_t slice_timeout_ms = 1'500;
  std::string kubeconfig, context;
  std::uint16_t broker_http_port = 4151;
  std::string registry_token_file, fallback_token_files;
  std::string allowed_origins;
  bool kodo = false, kodo_cleanup = false;
  std::string kodo_gateway;
  std::uint32_t shutdown_delay_seconds = 0;
};

// The options, or the exit status of a process that has said all it was asked to.
std::variant<DiscoveryLine, int> parse_discovery_line(int argc, char** argv);
// The failure names the flag and what is wrong with it.
// `api` replaces the search for a kubeconfig or a service account.
std::expected<discovery::Options, std::string> discovery_options(const DiscoveryLine& line, const kube::Config* api = nullptr);

}  // namespace rq::service
