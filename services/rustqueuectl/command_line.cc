#include "services/rustqueuectl/command_line.h"

#include <fmt/format.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <cstdlib>
#include <iostream>
#include <utility>

#include "core/base/edit_distance.h"
#include "core/base/hex.h"
#include "core/base/known_variables.h"
#include "core/base/quantities.h"
#include "core/base/text.h"
#include "core/base/time.h"
#include "core/ctl/common/id_list.h"
#include "core/ctl/common/table.h"
#include "services/program/stray_variables.h"
#include "services/rustqueuectl/completion.h"
#include "services/rustqueuectl/queue_options.h"
#include "services/rustqueuectl/since.h"
#include "services/rustqueuectl/usage.h"

namespace rq::service {
namespace {

constexpr std::string_view kBlanks = " \t\r\n";

std::string called(std::string_view program) {
  const std::string_view name = program.substr(program.rfind('/') + 1);
  return name.starts_with("kubectl-") ? "kubectl rustqueue" : "rustqueuectl";
}

// As people type it: -n=prod, and --wait 10m beside --wait=10m.
std::vector<std::string> as_meant(std::vector<std::string> arguments) {
  std::vector<std::string> out;
  for (std::string& each : arguments) {
    if (each == "--") {
      out.insert(out.end(), &each, arguments.data() + arguments.size());
      break;
    }
    const bool time = !each.empty() && each.find_first_not_of("0123456789._") != each.npos && read_duration(each);
    if (time && !out.empty() && (out.back() == "--wait" || out.back() == "--watch")) {
      out.back() += "=" + each;
    } else if (each.size() > 2 && each[0] == '-' && each[1] != '-' && each[2] == '=') {
      out.push_back(each.substr(0, 2));
      out.push_back(each.substr(3));
    } else {
      out.push_back(std::move(each));
    }
  }
  return out;
}

// The flag of the command, or the global one, that `given` may be a misspelling or the start of. Empty if there is none.
std::string nearest_flag(const CLI::App* command, std::string_view given) {
  given = given.substr(0, given.find('='));
  if (given == "--json") return "-o json";
  const std::string wanted = "--" + std::string(given.substr(std::min(given.find_first_not_of('-'), given.size())));
  std::string nearest;
  std::size_t least = std::min<std::size_t>(3, wanted.size() / 2);
  for (; command != nullptr; command = command->get_parent())
    for (const CLI::Option* option : command->get_options())
      for (const std::string& name : option->get_lnames()) {
        const std::string flag = "--" + name;
        const std::size_t distance =
            wanted.size() > 4 && flag != wanted && flag.starts_with(wanted) ? 1 : edit_distance(wanted, flag);
        if (distance < std::exchange(least, std::min(least, distance))) nearest = flag;
      }
  return nearest;
}

// What is wrong, in one line, and where there is help.
std::string complaint(const CLI::App& app, const CLI::ParseError& error) {
  const CLI::App* command = &app;
  std::string path = app.get_name();
  while (!command->get_subcommands().empty()) {
    command = command->get_subcommands().front();
    path += " " + command->get_name();
  }
  std::string out = ctl::printable(error.what());
  const auto commands = command->get_subcommands([](const CLI::App*) { return true; });
  const std::vector<std::string> rest = app.remaining(true);
  const auto word = std::ranges::find_if(rest, [](const std::string& each) { return !each.starts_with('-'); });
  const std::string flag = rest.empty() || !rest.front().starts_with('-') ? "" : nearest_flag(command, rest.front());
  if (!flag.empty() && flag != rest.front()) {
    out = fmt::format("unknown flag {}; did you mean {}?", ctl::printable(rest.front().substr(0, rest.front().find('='))), flag);
  } else if (!commands.empty() && word == rest.end() && rest.empty()) {
    out = "a command is missing";
  } else if (!commands.empty() && word != rest.end()) {
    out = fmt::format("unknown command \"{}\"", ctl::printable(*word));
    const auto near =
        std::ranges::min_element(commands, {}, [&](const CLI::App* each) { return edit_distance(*word, each->get_name()); });
    if (edit_distance(*word, (*near)->get_name()) <= 2) out += fmt::format("; did you mean \"{}\"?", (*near)->get_name());
  } else if (!rest.empty()) {
    out = fmt::format("unexpected argument {}", ctl::printable(rest.front()));
  }
  return fmt::format("{} (see {} --help)", out, path);
}

ctl::SortBy sort_of(std::string_view text) {
  using ctl::SortBy;
  if (text == "in-flight") return SortBy::in_flight;
  if (text == "deferred") return SortBy::deferred;
  if (text == "stored") return SortBy::stored;
  if (text == "disk") return SortBy::disk;
  if (text == "age") return SortBy::age;
  return text == "name" ? SortBy::name : SortBy::waiting;
}

// The failure is what is wrong with a value.
std::string take(const CtlWords& words, bool terminal, CtlLine& out) {
  using ctl::Action;
  using ctl::Format;
  ctl::Command& command = out.command = words.command;
  if (command.action == Action::maintenance_begin && lower(words.switched) == "disable") command.action = Action::maintenance_end;
  const std::string format = lower(words.output);
  command.format = format == "json"                                    ? Format::json
                   : format == "table" || (format.empty() && terminal) ? Format::table
                                                                       : Format::plain;
  command.route = words.direct ? ctl::Route::direct : words.proxied ? ctl::Route::proxied : ctl::Route::either;
  command.sort = sort_of(lower(words.sort));
  command.name = words.name;
  out.name_space_given = !trimmed(words.name_space, kBlanks).empty();
  if (out.name_space_given) command.name_space = words.name_space;
  out.kubeconfig = words.kubeconfig;
  out.context = words.context;
  if (!words.server.empty()) {
    auto url = http::parse_url(words.server);
    if (!url) return fmt::format("--server: \"{}\": {}", ctl::printable(words.server), url.error());
    if (!words.kubeconfig.empty() || !words.context.empty()) return "--server cannot be combined with --kubeconfig or --context";
    out.server = std::move(*url);
  }
  const auto duration = [](const char* flag, const std::string& text, std::int64_t& value) {
    const auto read = read_duration(text);
    value = read.value_or(0);
    return read && *read > 0 ? std::string()
                             : fmt::format("{}: \"{}\" is not a duration such as 10m", flag, ctl::printable(text));
  };
  const bool follows = command.action == Action::rollout_status;
  if (follows && words.follow) command.wait_ns = INT64_MAX;
  if (!words.wait.empty() && (!follows || words.follow)) {
    if (std::string wrong = duration(follows ? "--timeout" : "--wait", words.wait, command.wait_ns.emplace()); !wrong.empty())
      return wrong;
  }
  if (!words.every.empty()) {
    if (std::string wrong = duration("--watch", words.every, command.every_ns); !wrong.empty()) return wrong;
    command.screen = terminal && command.format == Format::table;
  }
  out.files = words.files;
  out.ids_from_input = std::ranges::count(words.ids, "-") > 0;
  out.json_log = lower(words.log_format) == "json";
  const std::string wrong = take_cluster_options(words, command);
  return wrong.empty() ? take_queue_options(words, terminal, command) : wrong;
}

std::string ambiguous_time(const CtlWords& words) {
  for (const std::string* text : {&words.wait, &words.every, &words.ttl, &words.grace, &words.interval, &words.defer,
                                  &words.backoff, &words.timeout, &words.hold})
    if (std::string doubt = duration_doubt(*text); !doubt.empty()) return doubt;
  return words.since.empty() ? "" : since_doubt(words.since);
}

// The libraries' variable for TLS would leave the connection in clear text.
void warn_of_stray_variables(CtlWords& words) {
  constexpr std::string_view kPrefix = "RUSTQUEUE_";
  if (!ctl::asks_brokers(words.command.action) || words.command.credentials.want_tls()) return;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view name = std::string_view(*entry).substr(0, std::string_view(*entry).find('='));
    const std::string_view own = name.starts_with(kPrefix) ? name.substr(kPrefix.size()) : "";
    const bool is_about_tls = own.starts_with("TLS") || own.starts_with("SSL") || own.starts_with("CA");
    if (is_about_tls && std::ranges::none_of(file_flags(words), [&](const FileFlag& flag) { return flag.variable == name; }))
      std::cerr << "Warning: " << ctl::printable(name) << " is ignored. RUSTQUEUE_TLS_CA or --tls-ca turns on TLS.\n";
  }
}

std::string take_ids(const std::vector<std::string>& values, CtlLine& out) {
  if (values.empty()) return {};
  ctl::IdList list("--id");
  for (const std::string& value : values)
    if (value != "-") list.add(value + " ");
  auto ids = std::move(list).finish();
  if (!ids) return ids.error();
  // A single letter is looked up first, and gets a report of its own.
  if (ids->size() == 1 && !out.ids_from_input && out.command.action != ctl::Action::cancel)
    out.command.id = hex16(ids->front());
  else
    out.command.ids = std::move(*ids);
  return {};
}

bool has_command(const CLI::App& app, const std::string& name) {
  return !app.get_subcommands([&](const CLI::App* each) { return each->get_name() == name; }).empty();
}

bool names_target(const CLI::App& app, const CtlWords& words) {
  const auto given = [&](const char* flag) { return app.count(flag) > 0; };
  const auto set = [](const char* variable) { return std::getenv(variable) != nullptr; };
  return words.direct || words.proxied || !words.command.broker.empty() || !words.proxies.empty() ||
         std::ranges::any_of(std::array{"--namespace", "--name", "--context", "--kubeconfig", "--server"}, given) ||
         std::ranges::any_of(
             std::array{"KUBECONFIG", "RUSTQUEUE_LOOKUP", "RUSTQUEUE_BROKERS", "RUSTQUEUE_NAMESPACE", "RUSTQUEUE_NAME"}, set);
}

int refuse(std::string_view why, int status) {
  std::cerr << "Error: " << why << "\n";
  return status;
}

}  // namespace

std::optional<std::int64_t> read_duration(std::string_view text) {
  constexpr std::int64_t kYearNs = kSecond * 86'400 * 366;
  const auto ns = parse_nanoseconds(text);
  return ns && *ns <= kYearNs && *ns % kMillisecond == 0 ? ns : std::nullopt;
}

std::variant<CtlLine, int> parse_ctl_line(std::string_view program, std::vector<std::string> arguments, bool terminal) {
  CLI::App app{"Inspect and manage a RustQueue cluster, on Kubernetes or by the addresses of its Brokers."};
  app.name(called(program));
  CtlWords words;
  describe_usage(app, words);
  const auto own_end = std::ranges::find(arguments, "--");
  const bool helps_with_all = std::find(arguments.begin(), own_end, "--help-all") != own_end;
  std::replace(arguments.begin(), own_end, std::string("--help-all"), std::string("--help"));
  if (!arguments.empty() && arguments.front() == "help") {  // It takes any words, which a subcommand of CLI11 does not.
    arguments.erase(arguments.begin());
    arguments.emplace_back("--help");
    if (const std::string& name = arguments.front(); !name.starts_with('-') && !has_command(app, name)) arguments.pop_back();
  }
  if (arguments.empty()) {
    hide_rare_flags(app);
    std::cerr << app.help();
    return 2;
  }
  words.command.invocation = invocation_of(app.get_name(), arguments);
  arguments = as_meant(std::move(arguments));
  const std::vector<std::string> verbatim(std::ranges::find(arguments, "--"), arguments.end());
  std::ranges::reverse(arguments);  // as CLI11 takes them
  try {
    app.parse(std::move(arguments));
  } catch (const CLI::Success& asked) {
    if (!helps_with_all) hide_rare_flags(app);  // A hidden flag has no name in an error, so this comes last.
    return app.exit(asked);
  } catch (const CLI::ParseError& error) {
    return refuse(complaint(app, error), 2);
  }
  if (app.got_subcommand("help")) {  // behind a global flag, as an alias puts it
    words.help_for.insert(words.help_for.begin(), "help");
    return parse_ctl_line(program, words.help_for, terminal);
  }
  if (app.got_subcommand("version")) return app.exit(CLI::CallForVersion(app.version(), 0));
  if (!words.shell.empty()) {
    std::cout << completion_script(words.shell);
    return 0;
  }
  if (words.generate.wanted()) return CtlLine{.command = {}, .generate = words.generate};
  if (!words.check.paths.empty()) return CtlLine{.command = {}, .check = words.check};
  for (const char* flag : {"--brokers", "--lookup"})  // NSQ's tools add up such flags, but here one overrides that of an alias.
    if (app.count(flag) > 1)
      std::cerr << "Warning: only the last " << flag << " is used. Separate several addresses by commas.\n";
  std::vector<std::string>& command = words.command.program;
  if (!words.post.empty() && !command.empty()) return refuse("--post cannot be combined with a command", 2);
  if (words.command.action == ctl::Action::consume && words.post.empty()) {  // CLI11 would split an argument such as [a,b].
    if (verbatim.size() < 2 || command.empty() || command.front() != verbatim[1])
      return refuse("expected consume TOPIC CHANNEL -- COMMAND, or consume TOPIC CHANNEL --post URL", 2);
    command.assign(verbatim.begin() + 1, verbatim.end());
  }
  CtlLine line;
  line.names_target = names_target(app, words);
  if (const std::string wrong = environment_refusal("rustqueuectl", variables_of("rustqueuectl")); !wrong.empty())
    return refuse(ctl::printable(wrong), 2);
  if (const std::string wrong = take_environment(words); !wrong.empty()) return refuse(wrong, 2);
  if (const std::string wrong = ambiguous_time(words); !wrong.empty()) return refuse(wrong, 2);
  if (const std::string wrong = take(words, terminal, line); !wrong.empty()) return refuse(wrong, 2);
  if (const std::string wrong = take_ids(words.ids, line); !wrong.empty()) return refuse(wrong, 1);
  if (const std::string wrong = ctl::check(line.command); !wrong.empty()) return refuse(wrong, 1);
  warn_of_stray_variables(words);
  return line;
}

}  // namespace rq::service
