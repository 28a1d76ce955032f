#include "core/http/query.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/text.h"

namespace rq::http {
namespace {

bool is_listed(std::string_view key, std::string_view keys) {
  if (key.empty() || key.contains(',') || key.contains(' ')) return false;
  for (std::size_t at = keys.find(key); at != std::string_view::npos; at = keys.find(key, at + 1)) {
    const std::size_t end = at + key.size();
    if ((at == 0 || keys[at - 1] == ' ') && (end == keys.size() || keys[end] == ',')) return true;
  }
  return false;
}

}  // namespace

std::string percent_encode(std::string_view text, bool space_is_plus) {
  std::string out;
  for (const char c : text) {
    const bool is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    if (is_letter || (c >= '0' && c <= '9') || c == '-' || c == '.' || c == '_' || c == '~') {
      out += c;
    } else {
      out += c == ' ' && space_is_plus ? "+" : fmt::format("%{:02X}", static_cast<unsigned char>(c));
    }
  }
  return out;
}

std::optional<std::string> percent_decode(std::string_view text, bool plus_is_space) {
  std::string out;
  out.reserve(text.size());
  while (true) {
    // A list of receipts has kilobytes, so what needs no decoding is copied in one piece.
    const std::string_view plain = text.substr(0, text.find('%'));
    out += plain;
    if (plus_is_space && plain.contains('+')) std::replace(out.end() - std::ssize(plain), out.end(), '+', ' ');
    text.remove_prefix(plain.size());
    if (text.empty()) return out;
    if (text.size() < 3) return std::nullopt;
    const int high = hex_digit(text[1]);
    const int low = hex_digit(text[2]);
    if (high < 0 || low < 0) return std::nullopt;
    out.push_back(static_cast<char>(high * 16 + low));
    text.remove_prefix(3);
  }
}

std::optional<Query> Query::parse(std::string_view text) {
  Query query;
  while (!text.empty()) {
    const std::size_t end = text.find('&');
    const std::string_view pair = text.substr(0, end);
    text = end == std::string_view::npos ? std::string_view() : text.substr(end + 1);
    if (pair.empty()) continue;
    if (pair.find(';') != std::string_view::npos) return std::nullopt;
    const std::size_t equals = pair.find('=');
    auto key = percent_decode(pair.substr(0, equals), true);
    auto value = percent_decode(equals == std::string_view::npos ? std::string_view() : pair.substr(equals + 1), true);
    if (!key || !value) return std::nullopt;
    query.pairs_.emplace_back(std::move(*key), std::move(*value));
  }
  return query;
}

const std::string* Query::find(std::string_view key) const {
  for (const auto& [name, value] : pairs_)
    if (name == key) return &value;
  return nullptr;
}

std::optional<std::string> Query::defect(std::string_view keys) const {
  constexpr std::size_t kShownBytesMax = 64;
  for (const auto& [key, value] : pairs_) {
    if (!is_listed(key, keys)) {
      return fmt::format("this route does not take the parameter {}; it takes {}{}",
                         percent_encode(key.substr(0, kShownBytesMax)), keys.empty() ? "none" : "only ", keys);
    }
    if (find(key) != &value)
      return fmt::format("give {} at most once{}", key, key == "id" ? "; where it takes several, separate them by commas" : "");
  }
  return std::nullopt;
}

std::optional<Target> parse_target(std::string_view target) {
  if (target == "*") return Target{"*", ""};
  if (!target.starts_with('/')) {
    const std::size_t scheme = target.find("://");
    if (scheme == std::string_view::npos || scheme > 5) return std::nullopt;
    const std::size_t end = target.find_first_of("/?", scheme + 3);
    target = end == std::string_view::npos ? std::string_view("/") : target.substr(end);
  }
  const std::size_t mark = target.find('?');
  auto path = percent_decode(target.substr(0, mark), false);
  if (!path) return std::nullopt;
  if (path->empty()) *path = "/";
  return Target{std::move(*path), mark == std::string_view::npos ? std::string() : std::string(target.substr(mark + 1))};
}

}  // namespace rq::http
