// What a command changes of the RustQueue object: a merge patch of its spec, which the operator carries out. What a patch does
// not name stays as it is.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/ctl/common/command.h"
#include "core/kube/json.h"

namespace rq::ctl {

struct Change {
  kube::Json patch;
  std::string done;                  // one line, once the API server has it
  std::vector<std::string> notes{};  // a line each, for people
};

// The failure says why this cannot be asked of the queue as it is now.
std::expected<Change, std::string> change_of(const Command& command, const kube::Json& queue, WallTime now);

}  // namespace rq::ctl
