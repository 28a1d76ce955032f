// The entries of the users file, and what their grants allow.
//
//  I1 Grants add up, and an absent list grants nothing.
//  I2 A prefix never matches a dead-letter Topic, whose messages come from a Topic that the prefix may not name.
//  I3 No error quotes the file, because somebody may have pasted a secret anywhere in it.
#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace rq::users {

inline constexpr std::uint64_t kFileBytesMax = 1 << 20;  // as much as a Secret of Kubernetes holds
inline constexpr std::size_t kGrantsMax = 1'024;         // in one list, which each publish searches

using Digest = std::array<std::uint8_t, 32>;
Digest digest_of(std::string_view secret);
std::string hash_text(const Digest& digest);  // "sha256:" and 64 hexadecimal digits

struct User {
  std::string name;
  std::vector<Digest> secrets{};                    // for AUTH and live feeds
  std::vector<Digest> tokens{};                     // for HTTP
  std::vector<std::string> publish{}, subscribe{};  // "TOPIC" and "TOPIC/CHANNEL"; each part is exact or ends in "*"
  bool admin = false;

  bool may_publish(std::string_view topic, std::string_view dead_letter_suffix) const;
  // An empty `channel` asks for any Channel of the Topic.
  bool may_subscribe(std::string_view topic, std::string_view channel, std::string_view dead_letter_suffix) const;
  bool operator==(const User&) const = default;
};

// Each error, and each defect that is not empty, is a whole clause.
std::expected<Digest, std::string_view> parse_hash(std::string_view text);
std::string_view defect_of_name(std::string_view name);
std::string_view defect_of_publish(std::string_view grant);
std::string_view defect_of_subscribe(std::string_view grant);

using Parsed = std::expected<std::vector<User>, std::string>;
using FileParser = Parsed (*)(std::string_view text);  // The reader of TOML is outside core/.
std::string file_text(const std::vector<User>& users);

}  // namespace rq::users
