// The highest feature level that this program reads and writes.
#pragma once

#include <cstdint>

namespace rq::storage {

// It is a function in a file of its own, so that the tests of the rollback fence can link a Broker with a lower one.
std::uint32_t feature_level_max();

}  // namespace rq::storage
