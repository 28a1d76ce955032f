// What a program looks at before it writes anything into a data directory.
#pragma once

#include <optional>
#include <string>

#include "core/config/config.h"

namespace rq::service {

bool holds_nsqd_data(const std::string& path);
bool holds_broker_data(const std::string& path);

// Why a Broker must not start there: it would be ready, and without the messages that its user expects.
std::optional<std::string> wrong_directory(const std::string& path, const broker::Environment& environment);

// Makes a process of root create its files as the user who owns the data, so that this user's Broker can still open them. It
// keeps its own access to everything. Call it before any thread starts. Returns what is wrong if the process may not do this.
std::optional<std::string> keep_owner(const std::string& path);

// Closes an existing data directory to other users, because the files of earlier releases are readable by all. It changes only
// what this user owns, and a failure is no reason to stay down.
void keep_private(const std::string& path);

}  // namespace rq::service
