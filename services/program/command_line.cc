#include "services/program/command_line.h"

#include <CLI/CLI.hpp>
#include <iostream>

#include "core/base/quantities.h"
#include "services/program/help_text.h"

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

}  // namespace rq::service
