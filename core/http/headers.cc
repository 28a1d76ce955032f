#include "core/http/headers.h"

#include <algorithm>
#include <array>

#include "core/base/check.h"
#include "core/base/text.h"

namespace rq::http {
namespace {

constexpr bool is_token_char(char c) {
  if ((lower(c) >= 'a' && lower(c) <= 'z') || (c >= '0' && c <= '9')) return true;
  return std::string_view("!#$%&'*+-.^_`|~").find(c) != std::string_view::npos;
}

constexpr auto kTokenChars = [] {
  std::array<bool, 256> table{};
  for (int c = 0; c < 256; ++c) table[static_cast<std::size_t>(c)] = is_token_char(static_cast<char>(c));
  return table;
}();

constexpr std::size_t kUsualHeaders = 8;  // room for them is made at once

bool ends_line(char c) { return c == '\r' || c == '\n' || c == '\0'; }

// Hardly any value has one, and three searches cost less than a look at each character.
bool has_line_end(std::string_view text) {
  return text.find('\r') != text.npos || text.find('\n') != text.npos || text.find('\0') != text.npos;
}

}  // namespace

bool is_token(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) { return kTokenChars[static_cast<unsigned char>(c)]; });
}

std::optional<std::string_view> bearer_token(std::string_view authorization) {
  constexpr std::string_view kScheme = "Bearer ";
  if (!equal_ignoring_case(authorization.substr(0, kScheme.size()), kScheme)) return std::nullopt;
  return trimmed(authorization.substr(kScheme.size()), " ");
}

void write_header(std::string& out, std::string_view name, std::string_view value) {
  const std::size_t before = out.size(), after = before + name.size() + value.size() + 4;
  out.resize_and_overwrite(after, [&](char* text, std::size_t) {
    char* at = std::ranges::copy(name, text + before).out;
    at = std::ranges::copy(std::string_view(": "), at).out;
    at = has_line_end(value) ? std::ranges::replace_copy_if(value, at, ends_line, ' ').out : std::ranges::copy(value, at).out;
    std::ranges::copy(std::string_view("\r\n"), at);
    return after;
  });
}

void Headers::add(std::string_view name, std::string_view value) {
  RQ_CHECK(is_token(name));
  if (list_.empty()) list_.reserve(kUsualHeaders);
  list_.push_back({std::string(name), std::string(value)});
}

void Headers::set(std::string_view name, std::string_view value) {
  const auto same = [&](const Header& header) { return equal_ignoring_case(header.name, name); };
  const auto first = std::ranges::find_if(list_, same);
  if (first == list_.end()) return add(name, value);
  first->value = value;
  list_.erase(std::remove_if(first + 1, list_.end(), same), list_.end());
}

std::size_t Headers::remove(std::string_view name) {
  return std::erase_if(list_, [&](const Header& header) { return equal_ignoring_case(header.name, name); });
}

const std::string* Headers::find(std::string_view name) const {
  for (const Header& header : list_)
    if (equal_ignoring_case(header.name, name)) return &header.value;
  return nullptr;
}

std::string Headers::joined(std::string_view name) const {
  std::string all;
  bool first = true;
  for (const Header& header : list_) {
    if (!equal_ignoring_case(header.name, name)) continue;
    if (!first) all += ", ";
    all += header.value;
    first = false;
  }
  return all;
}

bool Headers::lists(std::string_view name, std::string_view item) const {
  for (const Header& header : list_) {
    if (!equal_ignoring_case(header.name, name)) continue;
    std::string_view rest = header.value;
    while (!rest.empty()) {
      const std::size_t comma = std::min(rest.find(','), rest.size());
      if (equal_ignoring_case(trimmed(rest.substr(0, comma), " \t"), item)) return true;
      rest.remove_prefix(std::min(comma + 1, rest.size()));
    }
  }
  return false;
}

void Headers::write(std::string& out) const {
  for (const Header& header : list_) write_header(out, header.name, header.value);
}

}  // namespace rq::http
