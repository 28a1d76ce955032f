// Plants one bug, and forces no rare path.
#pragma once

#include <string_view>

#include "core/io/ports.h"

namespace rq::queue {

struct OneBug final : io::Chaos {
  bool fire(const char*, std::uint32_t) override { return false; }
  bool planted(const char* bug) override { return bug == name; }
  std::string_view name;
};

}  // namespace rq::queue
