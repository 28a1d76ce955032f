// The files that a running Broker reads again. Their drills add and remove each key under load, and judge every key after each
// edit.
#pragma once

#include <string>
#include <vector>

namespace rq::sim::drills {

std::vector<std::string> reloadable_settings();  // as settings of sim/kit/drawn.h, one for each key and direction

}  // namespace rq::sim::drills
