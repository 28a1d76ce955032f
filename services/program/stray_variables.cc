#include "services/program/stray_variables.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "core/base/edit_distance.h"
#include "core/base/variables.h"

namespace rq::service {
namespace {

// "PROXY_" for rustqueue-proxy.
std::string family_of(std::string_view program) {
  std::string family;
  for (const char c : program.substr(program.find('-') + 1)) family += static_cast<char>(std::toupper(c));
  return family + "_";
}

bool has_word(std::string_view name, std::string_view word) {
  return fmt::format("_{}_", name).find(fmt::format("_{}_", word)) != std::string::npos;
}

bool seems_to_protect(std::string_view name) {
  constexpr std::string_view kWords[] = {"TOKEN", "TLS", "AUTH", "SECRET", "PASSWORD", "SECURITY", "BIND"};
  return std::ranges::any_of(kWords, [&](std::string_view word) { return has_word(name, word); });
}

// One name is the other with words in front, as HTTP_ADDRESS and PROXY_HTTP_ADDRESS are.
const OwnVariable* namesake(std::string_view name, std::span<const OwnVariable> own) {
  const auto found = std::ranges::find_if(own, [&](const OwnVariable& each) {
    if (!each.name.starts_with(kVariablePrefix)) return false;
    const std::string rest = each.name.substr(kVariablePrefix.size() - 1);
    return rest.ends_with(fmt::format("_{}", name)) || (rest.rfind('_') > 0 && name.ends_with(rest));
  });
  return found == own.end() ? nullptr : &*found;
}

const OwnVariable* misspelt(std::string_view variable, std::span<const OwnVariable> own) {
  const auto distance = [&](const OwnVariable& each) { return edit_distance(variable, each.name); };
  const auto nearest = std::ranges::min_element(own, {}, distance);
  return nearest != own.end() && distance(*nearest) <= (variable.size() - kVariablePrefix.size()) / 4 ? &*nearest : nullptr;
}

}  // namespace

std::string stray_variable_doubt(std::string_view program, std::span<const OwnVariable> own, std::string_view entry) {
  const std::size_t equals = entry.find('=');
  if (!entry.starts_with(kVariablePrefix) || equals == std::string_view::npos) return {};
  const std::string_view variable = entry.substr(0, equals), value = entry.substr(equals + 1);
  const std::string_view name = variable.substr(kVariablePrefix.size());
  if (value.empty() || is_service_link(name, value) || std::ranges::find(own, variable, &OwnVariable::name) != own.end())
    return {};

  // The proxy's RUSTQUEUE_DISCOVERY_URLS only looks like a variable of discovery.
  const bool of_its_family = name.starts_with(family_of(program)) && name != "DISCOVERY_URLS";
  const OwnVariable* meant = namesake(name, own);
  if (meant != nullptr && meant->set) return {};
  if (meant == nullptr && !of_its_family && !seems_to_protect(name)) return {};
  if (meant == nullptr) meant = misspelt(variable, own);
  return fmt::format("{} has no effect on {}{}", variable, program,
                     meant == nullptr ? "" : "; did you mean " + meant->name + "?");
}

}  // namespace rq::service
