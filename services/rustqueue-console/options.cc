// What a command line of rustqueue-console means, and what is wrong with it.
#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/host_port.h"
#include "core/base/text.h"
#include "core/console/own_hosts.h"
#include "core/http/headers.h"
#include "services/program/kube_config.h"
#include "services/program/lists.h"
#include "services/rustqueue-console/command_line.h"

namespace rq::service {
namespace {

constexpr std::string_view kBlanks = " \t\r\n";

struct Number {
  const char* variable;
  const std::string& text;
  std::uint64_t min, max;
};

std::expected<std::int64_t, std::string> read(const Number& number) {
  const auto value = parse_decimal(trimmed(number.text, kBlanks));
  if (value && *value >= number.min && *value <= number.max) return static_cast<std::int64_t>(*value);
  return std::unexpected(
      fmt::format("{}: \"{}\" is not an integer from {} to {}", number.variable, number.text, number.min, number.max));
}

std::expected<console::KubeQueue, std::string> queue_of(const ConsoleLine& line, std::uint16_t port, const kube::Config* api) {
  if (!trimmed(line.brokers, kBlanks).empty())
    return std::unexpected<std::string>("RUSTQUEUE_CONSOLE_BROKERS contains no Broker address");
  KubeSources sources = KubeSources::from_environment();
  sources.file = line.kubeconfig;
  sources.context = line.context;
  auto config = api != nullptr ? *api : find_kube_config(sources);
  if (!config) return std::unexpected(config.error() + " (set RUSTQUEUE_CONSOLE_BROKERS=HOST:PORT to run without Kubernetes)");
  if (!line.name_space.empty()) config->name_space = line.name_space;
  config->user_agent = "rustqueue-console/" RQ_VERSION;
  return console::KubeQueue{std::move(*config), port, trimmed(line.management, kBlanks) == "true" ? line.pod : ""};
}

// "" or "/a/b": with a "/" in front and none at the end.
std::expected<std::string, std::string> base_path_of(std::string_view text) {
  std::string path(trimmed(text, kBlanks));
  while (path.ends_with('/')) path.pop_back();
  if (path.empty()) return path;
  const bool plain = std::all_of(path.begin(), path.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           std::string_view("/-._~").find(c) != std::string_view::npos;
  });
  if (plain && path.front() == '/' && path.find("//") == std::string::npos) return path;
  return std::unexpected(fmt::format("RUSTQUEUE_CONSOLE_BASE_PATH: \"{}\" is not a path such as /queue", text));
}

std::expected<console::ManagementOptions, std::string> management_of(const ConsoleLine& line) {
  console::ManagementOptions out;
  out.discovery = trimmed(line.discovery, kBlanks);
  if (out.discovery.empty()) out.discovery = line.name + "-discovery:4161";
  if (!split_host_port(out.discovery)) out.discovery = join_host_port(out.discovery, 4'161);
  if (!is_host_port(out.discovery))
    return std::unexpected(fmt::format("RUSTQUEUE_CONSOLE_DISCOVERY: \"{}\" is not a valid HOST:PORT", line.discovery));
  out.user_header = trimmed(line.user_header, kBlanks);
  if (!out.user_header.empty() && !http::is_token(out.user_header))
    return std::unexpected(fmt::format("RUSTQUEUE_CONSOLE_USER_HEADER: \"{}\" is not a valid header name", line.user_header));
  out.users = items_of(line.users);
  if (!out.users.empty() && out.user_header.empty())
    return std::unexpected<std::string>(
        "RUSTQUEUE_CONSOLE_MANAGEMENT_USERS needs RUSTQUEUE_CONSOLE_USER_HEADER to identify the user");
  out.hosts = items_of(line.hosts);
  if (const auto wrong = std::ranges::find_if_not(out.hosts, console::is_host_name); wrong != out.hosts.end())
    return std::unexpected(fmt::format(
        "RUSTQUEUE_CONSOLE_MANAGEMENT_HOSTS: \"{}\" is not a host name such as ops.example, without scheme, port or wildcard",
        *wrong));
  return out;
}

}  // namespace

std::expected<console::Options, std::string> console_options(const ConsoleLine& line, const kube::Config* api) {
  const auto port = read({"RUSTQUEUE_BROKER_HTTP_PORT", line.broker_http_port, 1, 65'535});
  if (!port) return std::unexpected(port.error());
  const auto period = read({"RUSTQUEUE_CONSOLE_POLL_SECONDS", line.poll_seconds, 1, 5});
  if (!period) return std::unexpected(period.error());
  const Number numbers[] = {
      {"RUSTQUEUE_CONSOLE_CATALOG_REFRESH_SECONDS", line.refresh_seconds, static_cast<std::uint64_t>(*period), 300},
      {"RUSTQUEUE_CONSOLE_HISTORY_MINUTES", line.history_minutes, 1, 60},
      {"RUSTQUEUE_CONSOLE_MANAGEMENT_UNLOCK_SECONDS", line.unlock_seconds, 60, 1'800},
      {"RUSTQUEUE_CONSOLE_TOMBSTONE_SECONDS", line.tombstone_seconds, 60, 86'400},
      {"RUSTQUEUE_CONSOLE_GRACE_SECONDS", line.grace_seconds, 1, 86'400},
  };
  std::int64_t values[std::size(numbers)];
  for (std::size_t i = 0; i < std::size(numbers); ++i) {
    const auto value = read(numbers[i]);
    if (!value) return std::unexpected(value.error());
    values[i] = *value;
  }
  const std::string_view management = trimmed(line.management, kBlanks);
  if (management != "true" && management != "false")
    return std::unexpected(
        fmt::format("RUSTQUEUE_CONSOLE_MANAGEMENT_ENABLED: \"{}\" is neither true nor false", line.management));
  const std::string_view letters = trimmed(line.dead_letters, kBlanks);
  if (letters != "true" && letters != "false")
    return std::unexpected(fmt::format("RUSTQUEUE_CONSOLE_DEAD_LETTERS: \"{}\" is neither true nor false", line.dead_letters));

  console::Options options;
  options.period_ns = *period * kSecond;
  options.refresh_ns = values[0] * kSecond;
  options.history_ns = values[1] * 60 * kSecond;
  options.grace_seconds = static_cast<std::uint64_t>(values[4]);
  options.name = line.name;
  options.management_wanted = management == "true";
  if (options.management_wanted || letters == "true") {
    auto wanted = management_of(line);
    if (!wanted) return std::unexpected(wanted.error());
    wanted->session_ns = values[2] * kSecond;
    wanted->tombstone_ns = values[3] * kSecond;
    wanted->topics = options.management_wanted;
    wanted->dead_letters = letters == "true";
    options.management = std::move(*wanted);
  }
  options.folder = line.folder;
  options.address = line.address;
  if (!split_host_port(options.address) && !options.address.starts_with(':'))
    return std::unexpected(fmt::format("RUSTQUEUE_CONSOLE_ADDRESS: \"{}\" is not a valid IP:PORT", options.address));
  auto base = base_path_of(line.base_path);
  if (!base) return std::unexpected(base.error());
  options.base_path = std::move(*base);
  const auto broker_port = static_cast<std::uint16_t>(*port);
  for (const std::string& item : items_of(line.brokers)) {
    std::string broker = split_host_port(item) ? item : join_host_port(item, broker_port);
    if (!is_host_port(broker))
      return std::unexpected(fmt::format("RUSTQUEUE_CONSOLE_BROKERS: \"{}\" is not a valid HOST:PORT", item));
    options.brokers.push_back(std::move(broker));
  }
  if (!line.token_file.empty()) options.token_file = line.token_file;
  if (options.brokers.empty()) {
    auto queue = queue_of(line, broker_port, api);
    if (!queue) return std::unexpected(queue.error());
    options.queue = std::move(*queue);
    if (!options.token_file) options.token_file = "/run/secrets/rustqueue/console-token";
  }
  return options;
}

}  // namespace rq::service
