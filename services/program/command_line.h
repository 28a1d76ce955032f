// The command line of every program: help, version and mistakes are answered in one way.
#pragma once

#include <optional>

namespace CLI {
class App;
}

namespace rq::service {

// Reads the arguments into what `app` was told; --version is added, and says its name. Set: everything was said already, and this
// is the exit status: 0 after --help and --version, 2 after wrong use.
std::optional<int> parse(CLI::App& app, int argc, char** argv);

// The same for a server whose options are its whole configuration. It also warns of the variables that seem to configure or to
// protect it, and do not.
std::optional<int> parse_server(CLI::App& app, int argc, char** argv);

}  // namespace rq::service
