#include "services/rustqueue-console/command_line.h"

#include <CLI/CLI.hpp>

#include "services/program/command_line.h"

namespace rq::service {

std::variant<ConsoleLine, int> parse_console_line(int argc, char** argv) {
  ConsoleLine line;
  CLI::App app{"RustQueue's Console: a web page that shows what a cluster does"};
  app.name("rustqueue-console");
  const auto add = [&](const char* flag, const char* variable, std::string& value, const char* what, const char* type) {
    app.add_option(flag, value, what)->envname(variable)->type_name(type)->capture_default_str();
  };
  add("--brokers", "RUSTQUEUE_CONSOLE_BROKERS", line.brokers,
      "the Brokers' HTTP addresses, HOST:PORT with commas between them, instead of Kubernetes", "LIST");
  add("--name", "RUSTQUEUE_NAME", line.name, "of the RustQueue object", "NAME");
  add("--namespace", "POD_NAMESPACE", line.name_space, "its namespace; by default that of this Pod, or of the kubeconfig",
      "NAME");
  add("--kubeconfig", "", line.kubeconfig, "instead of KUBECONFIG, ~/.kube/config and the Pod's own account", "PATH");
  add("--context", "", line.context, "of the kubeconfig", "NAME");
  add("--address", "RUSTQUEUE_CONSOLE_ADDRESS", line.address, "IP:PORT to listen on", "ADDRESS");
  add("--token-file", "RUSTQUEUE_CONSOLE_TOKEN_FILE", line.token_file,
      "file with the token that the Brokers ask the Console for; in Kubernetes /run/secrets/rustqueue/console-token", "PATH");
  add("--static-dir", "RUSTQUEUE_CONSOLE_STATIC_DIR", line.folder, "folder of the web page", "PATH");
  add("--base-path", "RUSTQUEUE_CONSOLE_BASE_PATH", line.base_path,
      "such as /queue: where a proxy shows the Console, if it does not take that away itself", "PATH");
  add("--poll-seconds", "RUSTQUEUE_CONSOLE_POLL_SECONDS", line.poll_seconds, "between two looks at the Brokers, 1 to 5", "N");
  add("--catalog-refresh-seconds", "RUSTQUEUE_CONSOLE_CATALOG_REFRESH_SECONDS", line.refresh_seconds,
      "after which all Topics are counted again, up to 300", "N");
  add("--history-minutes", "RUSTQUEUE_CONSOLE_HISTORY_MINUTES", line.history_minutes, "that charts show, 1 to 60", "N");
  add("--broker-http-port", "RUSTQUEUE_BROKER_HTTP_PORT", line.broker_http_port, "for Brokers without a port", "PORT");
  add("--management-enabled", "RUSTQUEUE_CONSOLE_MANAGEMENT_ENABLED", line.management,
      "true: people may create, change and delete Topics and Channels. One Console alone does so for a queue, beside Kubernetes",
      "BOOL");
  add("--management-unlock-seconds", "RUSTQUEUE_CONSOLE_MANAGEMENT_UNLOCK_SECONDS", line.unlock_seconds,
      "for which changes stay unlocked, 60 to 1800", "N");
  add("--tombstone-seconds", "RUSTQUEUE_CONSOLE_TOMBSTONE_SECONDS", line.tombstone_seconds,
      "for which nobody can make a deleted name again, 60 to 86400", "N");
  add("--discovery", "RUSTQUEUE_CONSOLE_DISCOVERY", line.discovery,
      "HOST:PORT of discovery, which has to be well before anything is changed; by default NAME-discovery:4161", "ADDRESS");
  add("--user-header", "RUSTQUEUE_CONSOLE_USER_HEADER", line.user_header,
      "header in which a proxy in front names the person; it has to take that header from everybody else", "NAME");
  add("--management-users", "RUSTQUEUE_CONSOLE_MANAGEMENT_USERS", line.users,
      "who may change something, with commas between them; by default everybody the proxy names", "LIST");
  add("--management-hosts", "RUSTQUEUE_CONSOLE_MANAGEMENT_HOSTS", line.hosts,
      "names under which changes are taken beside IP addresses, localhost and the Service's, with commas between them", "LIST");
  app.add_option("--log-format", line.log_format, "of the log on standard output; RUST_LOG has its level")
      ->envname("RUSTQUEUE_LOG_FORMAT")
      ->check(CLI::IsMember({"text", "json"}))
      ->capture_default_str();
  if (const auto status = parse(app, argc, argv)) return *status;
  return line;
}

}  // namespace rq::service
