// Makes a failing plan smaller: switches one key after another back to its default and keeps what still fails the same way.
#pragma once

#include <functional>
#include <string>
#include <string_view>

namespace rq::sim {

// Plans are "key=value ..." over the default one. `failure_of` runs one, and returns an empty text if it passes.
std::string minimise(const std::string& plan, std::string_view failure,
                     const std::function<std::string(const std::string& plan)>& failure_of);
// The part of a failure that names what went wrong, without its details: "ledger: L4", "audit", "# has # messages".
std::string failure_kind(std::string_view failure);

}  // namespace rq::sim
