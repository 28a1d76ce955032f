#include "sim/kube/nodes/images.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/hash.h"

namespace rq::sim {

void Images::remove(std::string_view name) {
  if (const auto found = images_.find(name); found != images_.end()) images_.erase(found);
}

const Image* Images::find(std::string_view name) const {
  if (name.starts_with(mirror)) name.remove_prefix(mirror.size());
  const auto found = images_.find(name);
  return found == images_.end() ? nullptr : &found->second;
}

// Upper case is for tags only.
bool Images::is_name(std::string_view name) {
  const std::string_view path = name.substr(0, name.find(':', name.rfind('/') == name.npos ? 0 : name.rfind('/')));
  const auto fits = [](char c) { return c > ' ' && c < 127 && !(c >= 'A' && c <= 'Z'); };
  return !path.empty() && std::ranges::all_of(path, fits) && name.find(' ') == name.npos;
}

std::string Images::id_of(std::string_view name) {
  const std::uint64_t half = hash64(name);
  return fmt::format("{}@sha256:{:016x}{:016x}{:016x}{:016x}", name.substr(0, name.find('@')), half, ~half, half ^ 1, ~half ^ 1);
}

}  // namespace rq::sim
