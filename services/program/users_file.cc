#include "services/program/users_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/text_file.h"
#include "services/program/toml.h"

namespace rq::service {
namespace {

class UsersReader {
 public:
  users::Parsed read(const toml::table& root) {
    if (root.empty()) return std::unexpected(std::string("it is empty; write users = [] to deny every user"));
    std::vector<users::User> out;
    for (const auto& [key, node] : root) {
      if (key != "users" || !node.is_array()) {
        refuse(node, "the file holds only entries that begin with [[users]]");
        continue;
      }
      for (const toml::node& entry : *node.as_array())
        if (error_.empty()) out.push_back(read_user(entry));
    }
    if (!error_.empty()) return std::unexpected(std::move(error_));
    return out;
  }

 private:
  using Text = toml::value<std::string>;

  // Keeps the first defect. An empty one is none.
  void refuse(const toml::node& at, std::string_view defect) {
    if (error_.empty() && !defect.empty()) error_ = fmt::format("line {}: {}", at.source().begin.line, defect);
  }

  template <class Value>
  void refuse_repeat(std::map<Value, toml::source_index>& lines, const Value& value, const toml::node& at,
                     std::string_view what) {
    const auto [first, added] = lines.emplace(value, at.source().begin.line);
    if (!added) refuse(at, fmt::format("the same {} is also in line {}", what, first->second));
  }

  users::User read_user(const toml::node& entry) {
    users::User user;
    if (!entry.is_table()) {
      refuse(entry, "each user needs an entry that begins with [[users]]");
      return user;
    }
    for (const auto& [key, node] : *entry.as_table()) {
      if (std::ranges::count(kUserKeys, key.str()) == 0) {
        refuse(node, "unknown key; a user has name, secrets, tokens, publish, subscribe and admin");
      } else if (key == "name") {
        user.name = node.is_string() ? node.as_string()->get() : "";
        refuse(node, node.is_string() ? users::defect_of_name(user.name) : "name needs quotes");
        refuse_repeat(names_, user.name, node, "name");
      } else if (key == "secrets" || key == "tokens") {
        (key == "secrets" ? user.secrets : user.tokens) = read_hashes(key, node);
      } else if (key == "publish") {
        user.publish = read_grants(key, node, &users::defect_of_publish);
      } else if (key == "subscribe") {
        user.subscribe = read_grants(key, node, &users::defect_of_subscribe);
      } else if (key == "admin") {
        user.admin = node.is_boolean() && node.as_boolean()->get();
        if (!node.is_boolean()) refuse(node, "admin must be true or false, without quotes");
      }
    }
    if (user.name.empty()) refuse(entry, "this user has no name");
    return user;
  }

  std::vector<const Text*> read_list(std::string_view key, const toml::node& node) {
    std::vector<const Text*> out;
    const toml::array* list = node.as_array();
    if (list != nullptr && (list->empty() || list->is_homogeneous(toml::node_type::string))) {
      for (const toml::node& item : *list) out.push_back(item.as_string());
    } else {
      refuse(node, fmt::format("{} must be a list of quoted strings in square brackets", key));
    }
    return out;
  }

  std::vector<users::Digest> read_hashes(std::string_view key, const toml::node& node) {
    std::vector<users::Digest> out;
    for (const Text* item : read_list(key, node)) {
      if (const auto digest = users::parse_hash(item->get())) {
        refuse_repeat(hashes_, out.emplace_back(*digest), *item, "hash");
      } else {
        refuse(*item, digest.error());
      }
    }
    return out;
  }

  std::vector<std::string> read_grants(std::string_view key, const toml::node& node,
                                       std::string_view (*defect_of)(std::string_view)) {
    std::vector<std::string> out;
    for (const Text* item : read_list(key, node)) refuse(*item, defect_of(out.emplace_back(item->get())));
    if (out.size() > users::kGrantsMax)
      refuse(node, fmt::format("{} has more than {} grants; use prefixes", key, users::kGrantsMax));
    return out;
  }

  std::string error_;
  std::map<std::string, toml::source_index> names_;
  std::map<users::Digest, toml::source_index> hashes_;
};

// The parser's own description can quote the file.
std::string_view users_syntax_advice(std::string_view text, const toml::parse_error& error) {
  const std::string_view description = error.description(), line = line_of_error(text, error);
  if (description.find("redefine") != description.npos)
    return "a key is repeated; begin each user with [[users]], and remove users = []";
  if (text.find('\r') != text.npos && text.find('\n') == text.npos) return "its lines end in CR alone; save it with LF or CRLF";
  if (line.starts_with("```")) return "remove the fence of the code block";
  return "this is not valid TOML; check the commas and brackets, and use plain quotes and spaces";
}

}  // namespace

users::Parsed parse_users_file(std::string_view text) {
  if (text.size() > users::kFileBytesMax)
    return std::unexpected(fmt::format("it is larger than the limit of {} MiB", users::kFileBytesMax >> 20));
  const auto decoded = utf8_text(text);
  if (!decoded) return std::unexpected(fmt::format("it {}", decoded.error()));
  text = *decoded;
  try {
    return UsersReader().read(parse_toml_text(text));
  } catch (const toml::parse_error& error) {
    const toml::source_position at = error.source().begin;
    return std::unexpected(fmt::format("line {}, column {}: {}", at.line, at.column, users_syntax_advice(text, error)));
  }
}

}  // namespace rq::service
