#include "services/program/stray_variables.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>

#include "core/base/known_variables.h"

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
  const OwnVariable* twin = namesake(name, own);
  if (twin != nullptr ? twin->set : !of_its_family && !seems_to_protect(name)) return {};
  const OwnVariable* meant = meant_variable(name, own);
  return fmt::format("{} has no effect on {}{}", variable, program,
                     meant == nullptr ? "" : "; did you mean " + meant->name + "?");
}

std::string environment_refusal(std::string_view program, std::span<const OwnVariable> own) {
  for (char** each = environ; *each != nullptr; ++each) {
    const std::string_view entry = *each;
    const std::size_t equals = entry.find('=');
    if (equals == entry.npos) continue;
    if (std::string refusal = variable_refusal(program, own, entry.substr(0, equals), entry.substr(equals + 1)); !refusal.empty())
      return refusal;
  }
  return {};
}

}  // namespace rq::service
