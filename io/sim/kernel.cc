#include "io/sim/kernel.h"

#include <fmt/format.h>

namespace rq::sim {

void Kernel::print(std::string_view what, std::string_view who, std::uint64_t a, std::uint64_t b, std::string_view detail) const {
  fmt::print("{:14.6f} ms  {:<18} {} {} {} {}\n", static_cast<double>(now.ns) / 1e6, what, who, a, b, detail);
}

}  // namespace rq::sim
