#include "services/rustqueue-console/command_line.h"

#include <CLI/CLI.hpp>

#include "services/program/command_line.h"

namespace rq::service {

std::variant<ConsoleLine, int> parse_console_line(int argc, char** argv) {
  ConsoleLine line;
  CLI::App app{"The RustQueue Console: a web UI for monitoring a cluster, retrying failed jobs and managing Topics"};
  app.name("rustqueue-console");
  const auto add = [&](const char* flag, const char* variable, std::string& value, const char* what, const char* type) {
    app.add_option(flag, value, what)->envname(variable)->type_name(type)->capture_default_str();
  };
  add("--brokers", "RUSTQUEUE_CONSOLE_BROKERS", line.brokers,
      "Comma-separated Broker HTTP addresses (HOST:PORT); without it, Brokers are found through Kubernetes", "LIST");
  add("--name", "RUSTQUEUE_NAME", line.name, "Name of the RustQueue object", "NAME");
  add("--namespace", "POD_NAMESPACE", line.name_space,
      "Namespace of the RustQueue object (default: that of the Pod or the kubeconfig context)", "NAME");
  add("--pod-name", "POD_NAME", line.pod, "Name of this Pod; with it, management waits until no other Console Pod runs", "NAME");
  add("--kubeconfig", "", line.kubeconfig,
      "Kubeconfig file (default: KUBECONFIG, then ~/.kube/config, then the Pod's service account)", "PATH");
  add("--context", "", line.context, "Kubeconfig context (default: the current context)", "NAME");
  add("--address", "RUSTQUEUE_CONSOLE_ADDRESS", line.address, "Listen address, IP:PORT or :PORT for all interfaces", "ADDRESS");
  add("--token-file", "RUSTQUEUE_CONSOLE_TOKEN_FILE", line.token_file,
      "File with the Brokers' console token (default on Kubernetes: /run/secrets/rustqueue/console-token)", "PATH");
  add("--static-dir", "RUSTQUEUE_CONSOLE_STATIC_DIR", line.folder, "Directory with the web UI's files", "PATH");
  add("--base-path", "RUSTQUEUE_CONSOLE_BASE_PATH", line.base_path,
      "URL prefix, such as /queue, for a reverse proxy that does not strip it", "PATH");
  add("--poll-seconds", "RUSTQUEUE_CONSOLE_POLL_SECONDS", line.poll_seconds, "Interval between polls of the Brokers, 1 to 5",
      "N");
  add("--catalog-refresh-seconds", "RUSTQUEUE_CONSOLE_CATALOG_REFRESH_SECONDS", line.refresh_seconds,
      "Interval between full refreshes of the Topic statistics, up to 300", "N");
  add("--history-minutes", "RUSTQUEUE_CONSOLE_HISTORY_MINUTES", line.history_minutes, "Time range of the charts, 1 to 60", "N");
  add("--grace-seconds", "RUSTQUEUE_CONSOLE_GRACE_SECONDS", line.grace_seconds,
      "Age from which a backlog can be an anomaly, 1 to 86400", "N");
  add("--broker-http-port", "RUSTQUEUE_BROKER_HTTP_PORT", line.broker_http_port, "HTTP port for Broker addresses that have none",
      "PORT");
  add("--management-enabled", "RUSTQUEUE_CONSOLE_MANAGEMENT_ENABLED", line.management,
      "Allow users to create, change and delete Topics and Channels. Needs Kubernetes; run only one such Console per queue",
      "BOOL");
  app.add_flag("--dead-letters{true}", line.dead_letters,
               "Allow users to list, retry and discard failed jobs. Each Broker needs security.console_dead_letters")
      ->envname("RUSTQUEUE_CONSOLE_DEAD_LETTERS");
  add("--management-unlock-seconds", "RUSTQUEUE_CONSOLE_MANAGEMENT_UNLOCK_SECONDS", line.unlock_seconds,
      "How long management stays unlocked for a browser, 60 to 1800", "N");
  add("--tombstone-seconds", "RUSTQUEUE_CONSOLE_TOMBSTONE_SECONDS", line.tombstone_seconds,
      "How long clients cannot recreate a deleted Topic or Channel, 60 to 86400", "N");
  add("--discovery", "RUSTQUEUE_CONSOLE_DISCOVERY", line.discovery,
      "HOST:PORT of discovery, which must be healthy before any change (default: NAME-discovery:4161)", "ADDRESS");
  add("--user-header", "RUSTQUEUE_CONSOLE_USER_HEADER", line.user_header,
      "Header in which an authenticating proxy passes the user name; the proxy must strip it from incoming requests", "NAME");
  add("--management-users", "RUSTQUEUE_CONSOLE_MANAGEMENT_USERS", line.users,
      "Comma-separated users who may make changes (default: every user that the proxy authenticates)", "LIST");
  add("--management-hosts", "RUSTQUEUE_CONSOLE_MANAGEMENT_HOSTS", line.hosts,
      "Comma-separated host names allowed for management requests, in addition to IPs, localhost and the Service's names",
      "LIST");
  app.add_option("--log-format", line.log_format, "Format of the log on stdout; RUST_LOG sets the level")
      ->envname("RUSTQUEUE_LOG_FORMAT")
      ->check(CLI::IsMember({"text", "json"}))
      ->capture_default_str();
  if (const auto status = parse_server(app, argc, argv, {{"--address", line.address}}, line.loopback_reason)) return *status;
  return line;
}

}  // namespace rq::service
