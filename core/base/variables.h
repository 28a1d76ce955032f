// What all servers know about the variables of their environment.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace rq {

inline constexpr std::string_view kVariablePrefix = "RUSTQUEUE_";

// Kubernetes sets these for every Service of the namespace, such as one named rustqueue-brokers. `name` follows the prefix.
inline bool is_service_link(std::string_view name, std::string_view value) {
  constexpr std::size_t kNowhere = std::string_view::npos;
  if (name.ends_with("SERVICE_HOST") || name.find("SERVICE_PORT") != kNowhere) return true;
  if (name.ends_with("PORT") && value.find("://") != kNowhere) return true;
  const std::size_t port = name.rfind("PORT_");
  return port != kNowhere && name.substr(port + 5).find_first_of("0123456789") == 0;
}

struct OwnVariable {
  std::string name;  // with the prefix
  bool set = false;  // by itself, or by its flag or key
};

// The variable that is `name` with other words in front, as PROXY_HTTP_ADDRESS is for HTTP_ADDRESS and the reverse. Or null.
const OwnVariable* namesake(std::string_view name, std::span<const OwnVariable> own);

// The answer to "did you mean": a namesake, or else a variable that `name` is a part of or misspells. Null if none is near.
const OwnVariable* meant_variable(std::string_view name, std::span<const OwnVariable> own);

}  // namespace rq
