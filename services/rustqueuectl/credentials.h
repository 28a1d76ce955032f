// Reads the files with tokens, secrets and headers that a command line names, and checks those of TLS.
#pragma once

#include <string>

#include "core/ctl/common/command.h"
#include "services/rustqueuectl/command_line.h"

namespace rq::service {

// Returns what is wrong with a file, or an empty text. The error names the flag, since a variable may have supplied the path.
std::string read_credentials(const SecretFiles& files, ctl::Command& command);

}  // namespace rq::service
