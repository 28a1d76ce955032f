// JSON as people read it, and as one line.
#pragma once

#include <string>
#include <string_view>

#include "core/kube/json.h"

namespace rq::ctl {

std::string pretty(const kube::Json& value);  // two blanks a level, a line end behind it
std::string compact(const kube::Json& value);

}  // namespace rq::ctl
