// The users in force, by the hashes of their secrets and tokens.
//
//  I1 A secret never works as a token, nor a token as a secret.
//  I2 Only hashes are compared, so the time of a search tells nothing about a secret.
//  I3 A credential keeps its time of last use for as long as it stays in the file.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/broker/peers/auth_grants.h"

namespace rq::broker {

class UserDirectory {
 public:
  enum class Kind : std::uint8_t { secret, token };
  using Connections = std::map<users::Digest, std::uint64_t>;

  void replace(std::vector<users::User> users, const std::string& dead_letter_suffix);
  std::uint64_t generation() const { return generation_; }

  AuthGrants::Ref find(Kind kind, const users::Digest& digest) const;  // null for an unknown one
  AuthGrants::Ref use(Kind kind, const users::Digest& digest, WallTime now);
  std::string json(const Connections& connections, std::int64_t since_ms) const;  // of GET /v1/users

 private:
  struct Credential {
    Kind kind;
    std::size_t user;  // index into users_
    std::optional<std::int64_t> used_at_ms;
  };

  std::vector<AuthGrants::Ref> users_;  // in the order of the file
  std::map<users::Digest, Credential> credentials_;
  std::uint64_t generation_ = 0;
};

}  // namespace rq::broker
