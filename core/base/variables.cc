#include "core/base/variables.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/edit_distance.h"

namespace rq {
namespace {

// "DATA" for DATA_DIR and DATA_PATH. Other names stay as they are.
std::string_view without_kind_of_path(std::string_view name) {
  for (const std::string_view ending : {"_DIR", "_FILE", "_PATH"})
    if (name.ends_with(ending)) return name.substr(0, name.size() - ending.size());
  return name;
}

}  // namespace

const OwnVariable* namesake(std::string_view name, std::span<const OwnVariable> own) {
  const auto found = std::ranges::find_if(own, [&](const OwnVariable& each) {
    if (!each.name.starts_with(kVariablePrefix)) return false;
    const std::string rest = each.name.substr(kVariablePrefix.size() - 1);
    return rest.ends_with(fmt::format("_{}", name)) || (rest.rfind('_') > 0 && name.ends_with(rest));
  });
  return found == own.end() ? nullptr : &*found;
}

const OwnVariable* meant_variable(std::string_view name, std::span<const OwnVariable> own) {
  if (const OwnVariable* found = namesake(name, own)) return found;
  if (const std::string_view stem = without_kind_of_path(name); stem != name)
    for (const OwnVariable& each : own)
      if (without_kind_of_path(each.name) == fmt::format("{}{}", kVariablePrefix, stem)) return &each;
  const auto distance = [&](const OwnVariable& each) {
    const bool has_it = name.find('_') != name.npos && each.name.find(fmt::format("_{}", name)) != each.name.npos;
    return std::pair(!has_it, edit_distance(fmt::format("{}{}", kVariablePrefix, name), each.name));
  };
  const auto nearest = std::ranges::min_element(own, {}, distance);
  return nearest != own.end() && distance(*nearest) <= std::pair(true, name.size() / 3) ? &*nearest : nullptr;
}

}  // namespace rq
