#include "core/ctl/command.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/text.h"
#include "core/ctl/size.h"
#include "core/ctl/table.h"

namespace rq::ctl {
namespace {

constexpr std::string_view kBlanks = " \t\r\n";

constexpr bool is_digit(char c) { return c >= '0' && c <= '9'; }
constexpr bool is_inner(char c) { return is_digit(c) || (c >= 'a' && c <= 'z') || c == '-' || c == '.'; }

// Enough to write it into a query. Whether there is such a Topic is for the Brokers to say.
bool is_topic_name(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return is_inner(lower(c)) || c == '_' || c == '#'; });
}

}  // namespace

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
      if (argument.starts_with("pod/")) argument.erase(0, 4);
      if (!argument.empty() && std::ranges::all_of(argument, is_digit)) argument.insert(0, command.name + "-");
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
