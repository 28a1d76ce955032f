#include "services/rustqueuectl/queue_options.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "core/base/hex.h"
#include "core/base/host_port.h"
#include "core/base/quantities.h"
#include "core/base/text.h"
#include "core/base/utc.h"
#include "core/ctl/common/table.h"
#include "core/ctl/worker/consume.h"
#include "core/ctl/worker/poster.h"
#include "core/ctl/worker/rate_limit.h"
#include "core/http/fields.h"
#include "core/wire/tail.h"
#include "services/rustqueuectl/command_line.h"
#include "services/rustqueuectl/since.h"

namespace rq::service {
namespace {

std::vector<std::string_view> items_of(std::string_view list) {
  std::vector<std::string_view> out;
  while (!list.empty()) {
    const std::size_t end = std::min(list.find_first_of(", \t\r\n"), list.size());
    if (end > 0) out.push_back(list.substr(0, end));
    list.remove_prefix(std::min(end + 1, list.size()));
  }
  return out;
}

std::string take_addresses(std::string_view flag, std::string_view list, std::vector<std::string>& out,
                           std::set<std::string>& https) {
  for (const std::string_view item : items_of(list)) {
    const auto url = ctl::read_broker_address(item);
    if (!url) return fmt::format("{}: \"{}\" is not an HTTP address such as 10.0.0.7:4151", flag, ctl::printable(item));
    if (std::ranges::count(out, url->address()) == 0) out.push_back(url->address());
    if (url->https) https.insert(url->address());
  }
  return {};
}

std::string flags_of(const CtlWords& words) {
  std::string out;
  const auto add = [&](std::string_view flag, const std::string& value) {
    if (!value.empty()) out += fmt::format(" {} {}", flag, ctl::shell_word(value));
  };
  add("--brokers", words.brokers);
  add("--lookup", words.lookup);
  add("--token-file", words.files.token);
  add("--tls-ca", words.command.credentials.ca_file);
  add("--tls-cert", words.command.credentials.certificate_file);
  add("--tls-key", words.command.credentials.key_file);
  if (words.brokers.empty() && words.lookup.empty()) {
    add("-n", words.name_space);
    add("--name", words.name == "rustqueue" ? "" : words.name);
    add("--context", words.context);
    add("--kubeconfig", words.kubeconfig);
    add("--server", words.server);
  }
  return out.empty() ? out : out.substr(1);
}

// Collects the first complaint about a value.
struct Values {
  std::string wrong{};

  std::optional<std::int64_t> duration_ns(std::string_view flag, const std::string& text, std::int64_t least_ns = kSecond) {
    if (text.empty()) return std::nullopt;
    const auto read = read_duration(text);
    if (read && *read >= least_ns) return read;
    if (wrong.empty())
      wrong =
          read ? fmt::format("{} must be at least {}", flag, duration_text(least_ns))
               : fmt::format("{}: \"{}\" is not a duration such as 30s or 1h30m, of at most a year", flag, ctl::printable(text));
    return std::nullopt;
  }
  std::optional<std::uint64_t> number(std::string_view flag, const std::string& text, std::uint64_t least) {
    if (text.empty()) return std::nullopt;
    auto read = parse_decimal(trimmed(text, " \t\r\n"));
    if (const auto unit = SettingUnit::of(flag); unit && !read) read = unit->parse(text);
    if (read && *read >= least) return read;
    if (wrong.empty()) wrong = fmt::format("{}: \"{}\" is not a number of at least {}", flag, ctl::printable(text), least);
    return std::nullopt;
  }
};

std::string take_rejections(const CtlWords& words, std::set<int>& out) {
  const bool posts = !words.post.empty();
  for (const std::string& list : words.reject) {
    for (const std::string_view item : items_of(list)) {
      const auto status = static_cast<int>(std::min<std::uint64_t>(parse_decimal(item).value_or(0), 1'000));
      if (posts ? status < 300 || status > 599 : status < 1 || status > 255)
        return fmt::format("--reject: \"{}\" is not {}", ctl::printable(item),
                           posts ? "an HTTP status from 300 to 599" : "an exit status from 1 to 255");
      if (ctl::Poster::is_refusal(status))
        return fmt::format("--reject: {} is also the status of an outage, which would turn the whole backlog into dead letters",
                           status);
      out.insert(status);
    }
  }
  return {};
}

std::string take_rate(std::string_view text, Rate& out) {
  if (text.empty()) return {};
  const std::optional<Rate> rate = parse_rate(text);
  if (!rate) return fmt::format("--rate: \"{}\" is not {}", ctl::printable(text), kRateExpected);
  out = *rate;
  return {};
}

std::string take_worker_options(const CtlWords& words, ctl::Command& command) {
  constexpr std::int64_t kPostTimeoutNs = 600 * kSecond;  // as in the client libraries
  command.route = ctl::Route::direct;                     // Only HTTP goes through the API server.
  Values values;
  if (const auto backoff = values.duration_ns("--backoff", words.backoff, 0)) command.backoff_ms = *backoff / kMillisecond;
  command.timeout_ns =
      values.duration_ns("--timeout", words.timeout, kMillisecond).value_or(words.post.empty() ? 0 : kPostTimeoutNs);
  command.parallel = values.number("--parallel", words.parallel, 1).value_or(1);
  if (command.parallel > ctl::Consume::kParallelMax)
    return fmt::format("--parallel must be at most {}", ctl::Consume::kParallelMax);
  if (std::string wrong = take_rejections(words, command.reject); !wrong.empty()) return wrong;
  if (std::string wrong = take_rate(words.rate, command.rate); !wrong.empty()) return wrong;
  if (const std::string format = lower(words.log_format); !format.empty() && format != "text" && format != "json")
    return fmt::format("--log-format or RUSTQUEUE_LOG_FORMAT: \"{}\" is not text or json", ctl::printable(words.log_format));
  if (words.post.empty() && !words.content_type.empty()) return "--content-type needs --post";
  if (words.post.empty())
    return (words.files.headers + words.post_ca + words.hold).empty() ? values.wrong
                                                                      : "--header-file, --post-ca and --hold need --post";
  auto given = http::parse_url_with_user(trimmed(words.post, " \t\r\n"));
  if (!given) return "--post: " + given.error();  // The URL may contain a secret.
  if (!given->url.https && !words.post_ca.empty()) return "--post-ca has no effect without an https:// URL";
  ctl::Endpoint& endpoint = command.post.emplace(
      ctl::Endpoint{.url = std::move(given->url), .authorization = std::move(given->authorization), .ca_file = words.post_ca});
  const std::string& type = endpoint.content_type = trimmed(words.content_type, " \t\r\n");
  const std::size_t slash = type.find('/');
  if (!type.empty() && (slash == type.npos || !http::is_token(type.substr(0, slash)) || ctl::printable(type) != type))
    return fmt::format("--content-type: \"{}\" is not a media type such as application/json", ctl::printable(type));
  endpoint.hold_ns = values.duration_ns("--hold", words.hold, 0);
  return values.wrong;
}

}  // namespace

std::string take_environment(CtlWords& words) {
  const auto variable = [](const char* name) {
    const char* value = std::getenv(name);
    return std::string(trimmed(value == nullptr ? "" : value, " \t\r\n"));
  };
  const bool named =
      !(words.brokers + words.lookup + words.name_space + words.name + words.kubeconfig + words.context + words.server).empty();
  if (!(words.brokers + words.lookup).empty() && !(words.name_space + words.name).empty())
    return "--brokers and --lookup cannot be combined with --namespace or --name, which name a cluster on Kubernetes";
  if (words.name_space.empty()) words.name_space = variable("RUSTQUEUE_NAMESPACE");
  if (words.name.empty()) words.name = variable("RUSTQUEUE_NAME");
  if (!named && !words.direct && !words.proxied && ctl::asks_brokers(words.command.action)) {
    words.lookup = variable("RUSTQUEUE_LOOKUP");
    if ((words.lookup + words.name_space + words.name).empty()) words.brokers = variable("RUSTQUEUE_BROKERS");
    // A guess could send a delete to the wrong cluster.
    if (!words.lookup.empty() && !(words.name_space + words.name).empty())
      return fmt::format("RUSTQUEUE_LOOKUP and {} name two clusters; unset one, or choose with --lookup or -n",
                         words.name_space.empty() ? "RUSTQUEUE_NAME" : "RUSTQUEUE_NAMESPACE");
  }
  if (words.name.empty()) words.name = "rustqueue";
  if (words.log_format.empty()) words.log_format = variable("RUSTQUEUE_LOG_FORMAT");
  for (const FileFlag& flag : file_flags(words))
    if (flag.value.empty()) flag.value = variable(flag.variable);
  const ctl::Credentials& own = words.command.credentials;
  return own.certificate_file.empty() == own.key_file.empty() ? "" : "--tls-cert and --tls-key must be given together";
}

std::string take_cluster_options(const CtlWords& words, ctl::Command& command) {
  command.cluster_flags = flags_of(words);
  if (words.brokers.empty() && words.lookup.empty()) return words.proxies.empty() ? "" : "--proxies needs --brokers or --lookup";
  if (!words.brokers.empty() && !words.lookup.empty()) return "--brokers cannot be combined with --lookup";
  if (!words.kubeconfig.empty() || !words.context.empty() || !words.server.empty() || words.proxied)
    return "--brokers and --lookup cannot be combined with --kubeconfig, --context, --server or --proxied";
  if (std::string error = take_addresses("--brokers", words.brokers, command.brokers, command.https); !error.empty())
    return error;
  if (std::string error = take_addresses("--proxies", words.proxies, command.proxies, command.https); !error.empty())
    return error;
  for (const std::string_view item : items_of(words.lookup)) {
    const bool bare = item.find("://") == item.npos;
    auto url = http::parse_url(fmt::format("{}{}", bare ? "http://" : "", item));
    if (!url) return fmt::format("--lookup: \"{}\": {}", ctl::printable(item), url.error());
    if (bare && !split_host_port(url->authority)) url->port = 4161;
    command.lookups.push_back(std::move(*url));
  }
  return ctl::on_kubernetes(command) ? "--brokers and --lookup need at least one address" : "";
}

std::string take_queue_options(const CtlWords& words, bool terminal, ctl::Command& command) {
  using ctl::Action;
  if (command.action == Action::drain_begin && lower(words.switched) == "disable") command.action = Action::drain_end;
  if (command.action == Action::drain_end && command.freeze) return "--freeze applies only to enable";
  if (command.action == Action::configure && words.ttl.empty() && !words.reliable) return "--ttl or --reliable is required";
  const bool names_one = !command.id.empty() || !command.unique_id.empty();
  if (command.action == Action::find && !names_one && command.contains.empty())
    return "--id, --unique-id or --contains is required";
  if (command.action == Action::cancel && !names_one && words.ids.empty()) return "--id or --unique-id is required";
  if (command.action == Action::publish && names_one && words.message.empty() && !command.whole)
    return "--unique-id names one message, so give a MESSAGE or --whole";
  if (command.action == Action::consume) {
    if (std::string wrong = take_worker_options(words, command); !wrong.empty()) return wrong;
  }
  if (command.action == Action::letters_list && command.channel.empty()) {
    if (command.raw || words.all || !(command.id + command.via + words.limit + words.body_bytes).empty())
      return "name a TOPIC and a CHANNEL to see their dead letters";
    command.action = Action::letters_overview;
  }
  command.raw_to_terminal = command.raw && terminal;
  if (command.raw && command.format == ctl::Format::json) return "--raw cannot be combined with -o json";
  command.state = lower(command.state) == "in-flight" ? "in_flight" : lower(command.state);
  if (!words.message.empty()) command.message = words.message;
  if (!words.since.empty()) {
    command.since = read_since(words.since);
    const std::string wrong = command.since ? since_refusal(words.since)
                                            : "is not a duration such as 2h, a time such as 2026-03-01T14:30:00Z, or oldest";
    const char* flag = command.action == Action::rewind ? "--to" : command.action == Action::find ? "--since" : "--from";
    if (!wrong.empty()) return fmt::format("{}: \"{}\" {}", flag, ctl::printable(words.since), wrong);
  }

  Values values;
  if (words.reliable) command.policy = DeliveryPolicy{};
  if (const auto ttl = values.duration_ns("--ttl", words.ttl)) {
    if (*ttl % kSecond != 0) return "--ttl must be a whole number of seconds";
    command.policy = DeliveryPolicy::of_ttl(static_cast<std::uint64_t>(*ttl / kSecond));
  }
  if (const auto grace = values.duration_ns("--grace", words.grace, 0)) {
    if (*grace % kSecond != 0) return "--grace must be a whole number of seconds";
    command.grace_seconds = static_cast<std::uint64_t>(*grace / kSecond);
  }
  command.interval_ns = values.duration_ns("--interval", words.interval).value_or(command.interval_ns);
  command.defer_ms = values.duration_ns("--defer", words.defer, 0).value_or(0) / kMillisecond;
  const bool tails = ctl::subscribes(command.action);
  command.limit = values.number(tails ? "--count" : "--limit", words.limit, 1)
                      .value_or(tails || words.all || command.action == Action::letters_redrive ? UINT64_MAX : 20);
  const bool brief = command.format == ctl::Format::table && !command.raw && !names_one;
  const std::uint64_t brief_bytes = command.action == Action::letters_list ? 60 : 200;  // Further columns follow a letter's.
  command.body_bytes = std::min(values.number("--body-bytes", words.body_bytes, 0).value_or(brief ? brief_bytes : UINT64_MAX),
                                ctl::kMessageBytesMax);
  const bool one_as_json = command.format == ctl::Format::json && names_one;
  if (command.action == Action::find && !words.body && !command.raw && !one_as_json) command.body_bytes = 0;

  for (const std::string_view item : items_of(words.up_to)) {
    if (const auto ms = item.starts_with("time=") ? parse_decimal(item.substr(5)) : std::nullopt) {
      if (*ms > INT64_MAX / kMillisecond) return fmt::format("--up-to: \"{}\" is not a Unix time in milliseconds", item);
      command.up_to_ms = static_cast<std::int64_t>(*ms);
      continue;
    }
    const std::size_t equals = item.rfind('=');
    if (equals == item.npos || !wire::parse_tail(item.substr(equals + 1)))
      return fmt::format("--up-to: \"{}\" is not BROKER=ID", ctl::printable(item));
    command.up_to.emplace(item.substr(0, equals), item.substr(equals + 1));
  }
  return values.wrong;
}

std::string invocation_of(const std::string& program, const std::vector<std::string>& arguments) {
  std::string out = program;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    if (arguments[i] == "--up-to") {
      ++i;
    } else if (!arguments[i].starts_with("--up-to=")) {
      out += " " + ctl::shell_word(arguments[i]);
    }
  }
  return out;
}

}  // namespace rq::service
