#include "services/program/command_line.h"

#include <CLI/CLI.hpp>
#include <iostream>

#include "services/program/help_text.h"

namespace rq::service {

std::optional<int> parse(CLI::App& app, int argc, char** argv) {
  app.set_version_flag("--version", app.get_name() + " " RQ_VERSION);
  keep_paragraphs(*app.get_formatter());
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
