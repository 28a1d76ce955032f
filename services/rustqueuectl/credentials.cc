#include "services/rustqueuectl/credentials.h"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <utility>

#include "core/ctl/common/brokers.h"
#include "core/http/fields.h"
#include "core/io/token_file.h"
#include "io/real/process.h"
#include "io/real/tls_context.h"

namespace rq::service {
namespace {

using Text = std::expected<std::string, std::string>;

Text content_of(const std::string& path) {
  constexpr std::size_t kBytesMax = 64 << 10;
  std::ifstream file(path, std::ios::binary);
  std::string text(kBytesMax + 1, '\0');
  if (file) text.resize(static_cast<std::size_t>(file.read(text.data(), std::ssize(text)).gcount()));
  if (!file.is_open() || file.bad()) return std::unexpected(fmt::format("{}: {}", path, std::strerror(errno)));
  if (text.size() > kBytesMax) return std::unexpected(path + " is larger than 64 KiB");
  return text;
}

Text token_in(const std::string& path) {
  if (path.empty()) return "";
  const Text text = content_of(path);
  if (!text) return text;
  const auto token = io::parse_token(*text);
  if (!token) return std::unexpected("token file " + path + " " + token.error());
  return std::string(*token);
}

// A pipe, as from `--header-file <(...)`, can be read only once.
bool can_be_read_again(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::is_regular_file(path, ignored);
}

// Where `scripts/run --admin-token` and `scripts/cluster --admin-token` put theirs.
std::string local_token_path() {
  const std::string state = real::environment_value("XDG_STATE_HOME");
  return (state.empty() ? real::environment_value("HOME") + "/.local/state" : state) + "/rustqueue/admin.token";
}

// Each connection reads the files again, so a renewed certificate needs no restart.
std::string check_tls(std::string_view flags, io::TlsClientOptions options) {
  const auto common = real::tls_client_context();
  if (!common) return common.error();
  const auto context = real::tls_client_context(std::move(options), **common);
  return context ? "" : fmt::format("{}: {}", flags, context.error());
}

std::string read_endpoint(const std::string& header_file, ctl::Endpoint& endpoint) {
  if (!header_file.empty()) {
    const Text text = content_of(header_file);
    if (!text) return "--header-file: " + text.error();
    auto headers = http::read_header_file(*text);
    if (!headers) return fmt::format("--header-file: {}: {}", header_file, headers.error());
    endpoint.headers = std::move(*headers);
    if (can_be_read_again(header_file)) endpoint.header_file = header_file;
  }
  return endpoint.ca_file.empty() ? "" : check_tls("--post-ca", {.roots = {.file = endpoint.ca_file}});
}

}  // namespace

std::string read_credentials(const SecretFiles& files, ctl::Command& command) {
  using ctl::Action;
  struct Row {
    std::string_view flag;
    const std::string& path;
    std::string& token;
    bool needed;  // A shared environment may name files that only other commands can read.
  };
  const Action action = command.action;
  for (const Row& row : {Row{"--token-file", files.token, command.tokens.admin, action != Action::consume},
                         Row{"--publish-token-file", files.publish_token, command.tokens.publish, action == Action::publish},
                         Row{"--console-token-file", files.console_token, command.tokens.console,
                             action == Action::doctor || (action == Action::find && files.token.empty())},
                         Row{"--auth-secret-file", files.auth_secret, command.credentials.secret, ctl::subscribes(action)}}) {
    Text token = row.needed ? token_in(row.path) : "";
    if (!token) return fmt::format("{}: {}", row.flag, token.error());
    row.token = std::move(*token);
  }
  if (can_be_read_again(files.auth_secret)) command.credentials.secret_file = files.auth_secret;
  if (!ctl::on_kubernetes(command)) command.tokens.local_admin = token_in(local_token_path()).value_or("");
  if (command.credentials.want_tls() && ctl::asks_brokers(action)) {
    if (std::string wrong = check_tls("--tls-ca, --tls-cert or --tls-key", ctl::tls_of(command, {})); !wrong.empty())
      return wrong;
  }
  return command.post ? read_endpoint(files.headers, *command.post) : "";
}

}  // namespace rq::service
