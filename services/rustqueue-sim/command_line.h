// The flags of rustqueue-sim. A flag that would have no effect beside the others is refused.
#pragma once

#include <string>
#include <variant>

#include "sim/table/series.h"

namespace rq::service {

struct SimCommand {
  const sim::Runner* runner = nullptr;
  sim::Series series;     // without the plan of its planted bug, and without its export
  std::string export_to;  // a directory; empty: nothing is exported
  bool list = false, list_plants = false;
};

// The number is the exit status, after the help or an error has been printed.
std::variant<SimCommand, int> parse_sim_command(int argc, char** argv);

}  // namespace rq::service
