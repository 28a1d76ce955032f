// The command line of every program: help, version and mistakes are answered in one way.
#pragma once

#include <initializer_list>
#include <optional>
#include <string>

namespace CLI {
class App;
}

namespace rq::service {

// Reads the arguments into what `app` was told; --version is added, and says its name. Set: everything was said already, and this
// is the exit status: 0 after --help and --version, 2 after wrong use.
std::optional<int> parse(CLI::App& app, int argc, char** argv);

// An option of `app` whose default is an address on loopback (core/base/listen_default.h).
struct ListenFlag {
  const char* flag;
  std::string& address;
};

// The same for a server whose options are its whole configuration. It also refuses a misspelt variable, and warns of another
// program's that looks like its own. If the environment asks for it, the listeners that nobody has set move to all interfaces.
// Otherwise `loopback_reason` tells the log how to move them.
std::optional<int> parse_server(CLI::App& app, int argc, char** argv, std::initializer_list<ListenFlag> listeners,
                                std::string& loopback_reason);

}  // namespace rq::service
