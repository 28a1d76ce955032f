// The command line of rustqueuectl, which kubectl runs as `kubectl rustqueue` where it is called kubectl-rustqueue.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/ctl/common/command.h"
#include "core/http/url.h"
#include "core/users/users.h"

namespace rq::service {

// The files whose content a Command needs.
struct SecretFiles {
  std::string token{}, publish_token{}, console_token{}, auth_secret{}, headers{};
};

// The arguments of `new-user` or `new-secret`.
struct NewCredentials {
  users::User user{};
  std::string directory = ".", secret_file{};
  bool wanted() const { return !user.name.empty() || !secret_file.empty(); }
};

// The arguments of `check-topics`.
struct TopicsCheck {
  std::vector<std::string> paths{};
  bool strict = false;
};

struct CtlLine {
  ctl::Command command;
  bool name_space_given = false;  // otherwise the context has it
  std::string kubeconfig{}, context{};
  std::optional<http::Url> server{};  // instead of these
  SecretFiles files{};
  NewCredentials generate{};    // instead of the command
  TopicsCheck check{};          // likewise
  bool ids_from_input = false;  // Standard input has further ids for `command.ids`.
  bool names_target = false;    // A flag or a variable says something about the cluster, if only with an empty value.
  bool json_log = false;        // of a worker
};

// What was asked for, or the exit status of a process that has said all it was to say: 0 after --help, 2 after wrong use.
// `arguments` are those behind the program's name; `terminal`: somebody reads standard output as it comes.
std::variant<CtlLine, int> parse_ctl_line(std::string_view program, std::vector<std::string> arguments, bool terminal);

// "500ms", "90s", "10m", "1h30m"; a number alone is seconds. Nothing: it is no time, or more than a year.
std::optional<std::int64_t> read_duration(std::string_view text);

}  // namespace rq::service
