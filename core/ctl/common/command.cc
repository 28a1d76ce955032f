#include "core/ctl/common/command.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/hex.h"
#include "core/base/host_port.h"
#include "core/base/text.h"
#include "core/ctl/common/brokers.h"
#include "core/ctl/common/size.h"
#include "core/ctl/common/table.h"
#include "core/io/token_file.h"
#include "core/nsq/names.h"

namespace rq::ctl {
namespace {

constexpr std::string_view kBlanks = " \t\r\n";

constexpr bool is_digit(char c) { return c >= '0' && c <= '9'; }
constexpr bool is_inner(char c) { return is_digit(c) || (c >= 'a' && c <= 'z') || c == '-' || c == '.'; }

// Enough to write it into a query. Whether there is such a Topic is for the Brokers to say.
bool is_topic_name(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return is_inner(lower(c)) || c == '_' || c == '#'; });
}

// "2" and "pod/q-2" mean q-2.
void complete_pod_name(std::string& name, const std::string& queue) {
  if (name.starts_with("pod/")) name.erase(0, 4);
  if (!name.empty() && std::ranges::all_of(name, is_digit)) name.insert(0, queue + "-");
}

std::string check_name(std::string_view kind, std::string& name) {
  name = trimmed(name, kBlanks);
  if (nsq::valid_name(name)) return {};
  return fmt::format("\"{}\" is not a valid {} name: names have 1 to 64 characters from A-Z a-z 0-9 . _ -", printable(name),
                     kind);
}

std::string check_target(Command& command) {
  std::string wrong = check_name("Topic", command.argument);
  if (wrong.empty() && !command.channel.empty()) wrong = check_name("Channel", command.channel);
  if (wrong.empty() && !command.via.empty()) wrong = check_name("Channel", command.via);
  if (!wrong.empty() || command.id.empty()) return wrong;
  command.id = lower(trimmed(command.id, kBlanks));
  return parse_hex16(command.id) ? "" : fmt::format("\"{}\" is not a message id of 16 hexadecimal digits", printable(command.id));
}

std::string check_place(Command& command) {
  const bool drains = command.action == Action::drain_begin || command.action == Action::drain_end;
  if (on_kubernetes(command)) {
    complete_pod_name(command.broker, command.name);
    return drains ? "on Kubernetes the operator drains Brokers; use `maintenance`, or name Brokers with --brokers or --lookup"
                  : "";
  }
  if (const auto url = read_broker_address(command.broker)) command.broker = url->address();
  return asks_brokers(command.action) ? "" : "this command needs Kubernetes, so it cannot be combined with --brokers or --lookup";
}

}  // namespace

std::optional<http::Url> read_broker_address(std::string_view text) {
  text = trimmed(text, kBlanks);
  auto url = http::parse_url(text.find("://") == text.npos ? "http://" + std::string(text) : std::string(text));
  if (!url || url->target != "/") return std::nullopt;
  if (!split_host_port(url->authority)) url->port = url->https ? kBrokerHttpsPort : kBrokerHttpPort;
  return std::move(*url);
}

std::optional<std::string> read_token(std::string_view text) {
  const auto token = io::parse_token(text);
  return token ? std::optional(std::string(*token)) : std::nullopt;
}

std::string shell_word(std::string_view text) {
  const auto is_plain = [](char c) { return is_inner(lower(c)) || std::string_view("_/:=,@").find(c) != std::string_view::npos; };
  if (!text.empty() && std::ranges::all_of(text, is_plain)) return std::string(text);
  std::string out = "'";
  for (const char c : text) out += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return out + "'";
}

std::string no_brokers_text(const Command& command) {
  return on_kubernetes(command) ? fmt::format("RustQueue \"{}\" has no Broker Pods", command.name)
                                : "the lookup server lists no Brokers";
}

bool is_kube_name(std::string_view text) {
  constexpr std::string_view kNoEnd = "-.";
  return !text.empty() && text.size() <= 253 && std::ranges::all_of(text, is_inner) && kNoEnd.find(text.front()) == kNoEnd.npos &&
         kNoEnd.find(text.back()) == kNoEnd.npos;
}

std::string check(Command& command) {
  for (const auto& [what, name] : {std::pair{"namespace", &command.name_space}, std::pair{"name", &command.name}}) {
    *name = trimmed(*name, kBlanks);
    if (!is_kube_name(*name))
      return fmt::format("{} \"{}\": Kubernetes names may contain only lower-case letters, digits and -", what, printable(*name));
  }
  if (std::string wrong = check_place(command); !wrong.empty()) return wrong;
  const bool may_name_topic = command.action == Action::clients || command.action == Action::letters_overview;
  if (names_topic(command.action) || (may_name_topic && !command.argument.empty())) return check_target(command);
  std::string& argument = command.argument;
  argument = trimmed(argument, kBlanks);
  switch (command.action) {
    case Action::rollout_rollback:
      if (argument.empty()) return "the image to roll back to is blank";
      if (argument.find_first_of(kBlanks) != argument.npos)
        return fmt::format("\"{}\" is not a valid image reference", printable(argument));
      return {};
    case Action::storage: {
      const auto size = read_size(argument);
      if (!size) return fmt::format("\"{}\" is not a size such as 500Gi", printable(argument));
      argument = *size;
      return {};
    }
    case Action::maintenance_begin:
    case Action::maintenance_end:
      complete_pod_name(argument, command.name);
      if (argument.empty()) return "the Broker's name is blank";
      if (!is_kube_name(argument))
        return fmt::format("\"{}\" is not a Broker name such as {}-0", printable(argument), command.name);
      return {};
    case Action::topics:
      if (!argument.empty() && !is_topic_name(argument))
        return fmt::format("\"{}\" is not a valid Topic name", printable(argument));
      return {};
    default:
      return {};
  }
}

}  // namespace rq::ctl
