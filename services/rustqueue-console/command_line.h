// Flags and environment of rustqueue-console.
#pragma once

#include <expected>
#include <string>
#include <variant>

#include "core/console/console.h"

namespace rq::service {

// As they were written: console_options() says what is wrong with them, and names the variable.
struct ConsoleLine {
  std::string log_format = "json";
  std::string address = "127.0.0.1:4180", loopback_reason;
  std::string brokers;
  std::string name_space, name = "rustqueue", pod;
  std::string kubeconfig, context;
  std::string token_file;
  std::string folder = "/usr/share/rustqueue-console";
  std::string base_path;
  std::string poll_seconds = "2", refresh_seconds = "30", history_minutes = "15", grace_seconds = "60";
  std::string broker_http_port = "4151";
  std::string management = "false", unlock_seconds = "1800", tombstone_seconds = "600";
  std::string dead_letters = "false";
  std::string discovery;
  std::string user_header, users, hosts;
};

// The options, or the exit status of a process that has said all it was asked to.
std::variant<ConsoleLine, int> parse_console_line(int argc, char** argv);
// `api` replaces the search for a kubeconfig or a service account.
std::expected<console::Options, std::string> console_options(const ConsoleLine& line, const kube::Config* api = nullptr);

}  // namespace rq::service
