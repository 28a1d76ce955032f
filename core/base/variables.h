// What all servers know about the variables of their environment.
#pragma once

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

}  // namespace rq
