#include "services/program/command_line.h"

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <iostream>

#include "core/base/quantities.h"
#include "services/program/help_text.h"
#include "services/program/stray_variables.h"

namespace rq::service {
namespace {

// A flag whose name ends in a unit also takes other units. Whatever has none is left to the flag's own reader.
void accept_units(CLI::Option& option) {
  const auto unit = SettingUnit::of(option.get_name());
  if (!unit) return;
  option.transform([unit, name = option.get_name()](std::string text) {
    const auto value = unit->parse(text);
    if (!value || text.find_first_not_of("0123456789 ") == std::string::npos) return text;
    if (const std::string doubt = unit->doubt(text); !doubt.empty()) std::cerr << "Warning: " << name << ": " << doubt << "\n";
    return std::to_string(*value);
  });
}

}  // namespace

std::optional<int> parse(CLI::App& app, int argc, char** argv) {
  app.set_version_flag("--version", app.get_name() + " " RQ_VERSION);
  keep_paragraphs(*app.get_formatter());
  for (CLI::Option* option : app.get_options()) accept_units(*option);
  try {
    app.parse(argc, argv);
  } catch (const CLI::Success& asked) {
    return app.exit(asked);
  } catch (const CLI::Error& error) {
    std::cerr << "error: " << error.what() << "\n\n" << app.help();
    return 2;
  }
  return std::nullopt;
}

std::optional<int> parse_server(CLI::App& app, int argc, char** argv) {
  if (const auto status = parse(app, argc, argv)) return status;
  std::vector<OwnVariable> own;
  for (const CLI::Option* option : app.get_options())
    if (!option->get_envname().empty()) own.push_back({option->get_envname(), option->count() > 0});
  for (char** entry = environ; *entry != nullptr; ++entry)
    if (const std::string doubt = stray_variable_doubt(app.get_name(), own, *entry); !doubt.empty())
      std::cerr << "Warning: " << doubt << "\n";
  return std::nullopt;
}

}  // namespace rq::service
