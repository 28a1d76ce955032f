// The rules of all simulations. The build reads them from the comments that state them, and fails if two share a name.
#pragma once

#include <span>
#include <string_view>

namespace rq::sim {

struct Rule {
  std::string_view name, sentence, place;
};

std::span<const Rule> rules();

}  // namespace rq::sim
