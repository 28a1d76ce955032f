#include "core/broker/peers/user_directory.h"

#include <utility>

#include "core/base/check.h"
#include "core/base/json_writer.h"

namespace rq::broker {

void UserDirectory::replace(std::vector<users::User> users, const std::string& dead_letter_suffix) {
  const auto before = std::exchange(credentials_, {});
  const auto add = [&](Kind kind, const users::Digest& digest) {
    const auto old = before.find(digest);
    const Credential credential{kind, users_.size(), old == before.end() ? std::nullopt : old->second.used_at_ms};
    const bool is_unique = credentials_.emplace(digest, credential).second;
    RQ_CHECK(is_unique);
  };
  users_.clear();
  for (users::User& user : users) {
    for (const users::Digest& digest : user.secrets) add(Kind::secret, digest);
    for (const users::Digest& digest : user.tokens) add(Kind::token, digest);
    users_.push_back(AuthGrants::of_user(std::move(user), dead_letter_suffix));
  }
  ++generation_;
}

AuthGrants::Ref UserDirectory::find(Kind kind, const users::Digest& digest) const {
  const auto found = credentials_.find(digest);
  return found != credentials_.end() && found->second.kind == kind ? users_[found->second.user] : AuthGrants::Ref();
}

AuthGrants::Ref UserDirectory::use(Kind kind, const users::Digest& digest, WallTime now) {
  AuthGrants::Ref grants = find(kind, digest);
  if (grants) credentials_.find(digest)->second.used_at_ms = now.ms();
  return grants;
}

std::string UserDirectory::json(const Connections& connections, std::int64_t since_ms) const {
  constexpr std::size_t kShownBytes = 15;  // "sha256:" and eight digits, which is enough to find it in the file
  std::string out;
  JsonWriter json(out);
  const auto put_credentials = [&](std::string_view key, const std::vector<users::Digest>& digests) {
    json.key(key).begin_array();
    for (const users::Digest& digest : digests) {
      const auto open = connections.find(digest);
      json.begin_object().key("hash_prefix").value(users::hash_text(digest).substr(0, kShownBytes));
      json.key("connections").value(open == connections.end() ? 0 : open->second);
      json.key("last_used_at_ms").or_null(credentials_.find(digest)->second.used_at_ms).end_object();
    }
    json.end_array();
  };
  json.begin_object().key("enabled").value(generation_ > 0).key("since_ms").value(since_ms).key("users").begin_array();
  for (const AuthGrants::Ref& grants : users_) {
    json.begin_object().key("name").value(grants->identity()).key("admin").value(grants->user()->admin);
    put_credentials("secrets", grants->user()->secrets);
    put_credentials("tokens", grants->user()->tokens);
    json.end_object();
  }
  json.end_array().end_object();
  return out;
}

}  // namespace rq::broker
