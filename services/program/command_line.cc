#include "services/program/command_line.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cstdlib>
#include <iostream>
#include <memory>

#include "core/base/listen_default.h"
#include "core/base/quantities.h"
#include "services/program/help_text.h"
#include "services/program/stray_variables.h"

namespace rq::service {
namespace {

int refuse_use(std::string_view why) {
  std::cerr << "error: " << why << "\n";
  return 2;
}

// A flag whose name ends in a unit also takes other units. Whatever has none is left to the flag's own reader.
// An ambiguous value goes to `refusal`, because CLI11 would silently skip a variable whose value fails a check.
void accept_units(CLI::Option& option, const std::shared_ptr<std::string>& refusal) {
  const auto unit = SettingUnit::of(option.get_name());
  if (!unit) return;
  const std::string name = option.get_name() + (option.get_envname().empty() ? "" : " or " + option.get_envname());
  option.transform([unit, refusal, name](std::string text) {
    const auto value = unit->parse(text);
    if (!value || text.find_first_not_of("0123456789 ") == std::string::npos) return text;
    if (const std::string doubt = unit->doubt(text); !doubt.empty()) *refusal = name + ": " + doubt;
    return std::to_string(*value);
  });
}

// Returns the reason for the log, which is empty if no listener stays on loopback by default.
std::string place_listeners(const CLI::App& app, std::initializer_list<ListenFlag> listeners, bool everywhere) {
  std::vector<std::string> remedies;
  for (const ListenFlag& each : listeners) {
    if (app.count(each.flag) > 0) continue;
    const std::string all_interfaces = each.address.substr(each.address.rfind(':'));
    if (everywhere) {
      each.address = all_interfaces;
    } else {
      remedies.push_back(fmt::format("{} {}", each.flag, all_interfaces));
    }
  }
  if (remedies.empty()) return {};
  return fmt::format("only this machine can connect; to admit others, pass {}", fmt::join(remedies, " and "));
}

}  // namespace

std::optional<int> parse(CLI::App& app, int argc, char** argv) {
  app.set_version_flag("--version", app.get_name() + " " RQ_VERSION);
  keep_paragraphs(*app.get_formatter());
  const auto refusal = std::make_shared<std::string>();
  for (CLI::Option* option : app.get_options()) accept_units(*option, refusal);
  try {
    app.parse(argc, argv);
  } catch (const CLI::Success& asked) {
    return app.exit(asked);
  } catch (const CLI::Error& error) {
    std::cerr << "error: " << error.what() << "\n\n" << app.help();
    return 2;
  }
  return refusal->empty() ? std::nullopt : std::optional(refuse_use(*refusal));
}

std::optional<int> parse_server(CLI::App& app, int argc, char** argv, std::initializer_list<ListenFlag> listeners,
                                std::string& loopback_reason) {
  if (const auto status = parse(app, argc, argv)) return status;
  const char* variable = std::getenv(std::string(kListenEverywhereVariable).c_str());
  const std::string_view everywhere = variable != nullptr ? variable : "false";
  if (everywhere != "true" && everywhere != "false")
    return refuse_use(fmt::format("{}: must be true or false", kListenEverywhereVariable));
  loopback_reason = place_listeners(app, listeners, everywhere == "true");
  std::vector<OwnVariable> own{{std::string(kListenEverywhereVariable), variable != nullptr}};
  for (const CLI::Option* option : app.get_options())
    if (!option->get_envname().empty()) own.push_back({option->get_envname(), option->count() > 0});
  if (const std::string refusal = environment_refusal(app.get_name(), own); !refusal.empty()) return refuse_use(refusal);
  for (char** entry = environ; *entry != nullptr; ++entry)
    if (const std::string doubt = stray_variable_doubt(app.get_name(), own, *entry); !doubt.empty())
      std::cerr << "Warning: " << doubt << "\n";
  return std::nullopt;
}

}  // namespace rq::service
