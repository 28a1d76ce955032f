// Reads the TOML of a users file. An error names a line, and never quotes it.
#pragma once

#include <string_view>

#include "core/users/users.h"

namespace rq::service {

inline constexpr std::string_view kUserKeys[] = {"name", "secrets", "tokens", "publish", "subscribe", "admin"};

users::Parsed parse_users_file(std::string_view text);  // a users::FileParser

}  // namespace rq::service
