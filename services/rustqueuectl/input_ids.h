// Reads the ids of `--id -` from standard input.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace rq::service {

// Adds them to `ids`, which is ascending and stays so. Returns what is wrong, or nothing. All ids are read before the command
// changes anything.
std::string add_ids_of_standard_input(std::vector<std::uint64_t>& ids);

}  // namespace rq::service
