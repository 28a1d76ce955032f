#include "core/users/users.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/sha.h>

#include <algorithm>

#include "core/base/hex.h"
#include "core/base/text.h"
#include "core/nsq/names.h"

namespace rq::users {
namespace {

constexpr std::string_view kHashPrefix = "sha256:";

bool matches(std::string_view pattern, std::string_view name) {
  return pattern.ends_with('*') ? name.starts_with(pattern.substr(0, pattern.size() - 1)) : pattern == name;
}

bool matches_topic(std::string_view pattern, std::string_view topic, std::string_view dead_letter_suffix) {
  return matches(pattern, topic) && !(pattern.ends_with('*') && topic.ends_with(dead_letter_suffix));
}

bool is_pattern(std::string_view text) {
  return text == "*" || nsq::valid_name(text.substr(0, text.size() - (text.ends_with('*') ? 1 : 0)));
}

std::string list_line(std::string_view key, const std::vector<std::string>& items) {
  return items.empty() ? "" : fmt::format("{} = [\"{}\"]\n", key, fmt::join(items, "\", \""));
}

std::string list_line(std::string_view key, const std::vector<Digest>& digests) {
  std::vector<std::string> hashes;
  for (const Digest& digest : digests) hashes.push_back(hash_text(digest));
  return list_line(key, hashes);
}

}  // namespace

Digest digest_of(std::string_view secret) {
  Digest digest;
  SHA256(reinterpret_cast<const unsigned char*>(secret.data()), secret.size(), digest.data());
  return digest;
}

std::string hash_text(const Digest& digest) {
  return std::string(kHashPrefix) + to_hex({reinterpret_cast<const char*>(digest.data()), digest.size()});
}

bool User::may_publish(std::string_view topic, std::string_view dead_letter_suffix) const {
  return std::ranges::any_of(publish, [&](std::string_view grant) { return matches_topic(grant, topic, dead_letter_suffix); });
}

bool User::may_subscribe(std::string_view topic, std::string_view channel, std::string_view dead_letter_suffix) const {
  return std::ranges::any_of(subscribe, [&](std::string_view grant) {
    const std::size_t slash = grant.find('/');
    return matches_topic(grant.substr(0, slash), topic, dead_letter_suffix) &&
           (channel.empty() || matches(grant.substr(slash + 1), channel));
  });
}

std::expected<Digest, std::string_view> parse_hash(std::string_view text) {
  using Defect = std::unexpected<std::string_view>;
  const std::string hash = lower(trimmed(text, " \t"));  // PowerShell prints capitals.
  const auto bytes = hash.starts_with(kHashPrefix) ? from_hex(hash.substr(kHashPrefix.size())) : std::nullopt;
  Digest digest;
  if (!bytes || bytes->size() != digest.size())
    return Defect("a hash must be sha256: and 64 hexadecimal digits, as `rustqueuectl new-user` prints it");
  std::ranges::copy(*bytes, digest.begin());
  // A script whose variable is unset hashes one of these.
  for (const std::string_view nothing : {"", "\n", "\r\n"})
    if (digest == digest_of(nothing)) return Defect("this is the hash of an empty secret");
  return digest;
}

std::string_view defect_of_name(std::string_view name) {
  std::string plain(name);
  std::ranges::replace(plain, '@', '.');
  return nsq::valid_name(plain) && !nsq::ephemeral_name(plain) ? "" : "a user's name must be 1 to 64 characters of A-Za-z0-9._-@";
}

std::string_view defect_of_publish(std::string_view grant) {
  return is_pattern(grant) ? "" : "a grant to publish must be the name of a Topic, or a prefix that ends in *";
}

std::string_view defect_of_subscribe(std::string_view grant) {
  const std::size_t slash = grant.find('/');
  if (slash != grant.npos && is_pattern(grant.substr(0, slash)) && is_pattern(grant.substr(slash + 1))) return {};
  return "a grant to subscribe must be TOPIC/CHANNEL, where each is a name or a prefix that ends in *";
}

std::string file_text(const std::vector<User>& users) {
  if (users.empty()) return "users = []\n";
  std::string out;
  for (const User& user : users)
    out += fmt::format("\n[[users]]\nname = \"{}\"\n{}{}{}{}{}", user.name, list_line("secrets", user.secrets),
                       list_line("tokens", user.tokens), list_line("publish", user.publish),
                       list_line("subscribe", user.subscribe), user.admin ? "admin = true\n" : "");
  return out;
}

}  // namespace rq::users
