// `new-user` and `new-secret`, which need no cluster. Secrets go into new private files and only their hashes are printed, so the
// output can be appended to the users file.
#pragma once

#include <expected>
#include <string>

#include "core/users/users.h"

namespace rq::service {

// Each returns what to print. After an error it leaves no file behind, and it never replaces one.
std::expected<std::string, std::string> new_user(users::User user, const std::string& directory);
std::expected<std::string, std::string> new_secret(const std::string& path);

}  // namespace rq::service
