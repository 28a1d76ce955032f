// Tells which Brokers share a file system, so that its space is counted once.
#pragma once

#include <string>

namespace rq::service {

// The same text for every path on one file system of one running kernel, also from different containers. Empty if it is unknown.
std::string volume_id_of(const std::string& path);

}  // namespace rq::service
