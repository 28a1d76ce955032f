#include "core/http/odd_heads.h"

#include <algorithm>
#include <utility>

#include "core/base/text.h"

namespace rq::http {
namespace {

bool has_word(std::string_view value, std::string_view word) {
  for (std::size_t at = 0; at < value.size();) {
    const std::size_t end = std::min(value.find_first_of(", \t", at), value.size());
    if (equal_ignoring_case(value.substr(at, end - at), word)) return true;
    at = end + 1;
  }
  return false;
}

}  // namespace

std::string with_carriage_returns(std::string_view head) {
  std::string out;
  for (const char c : head) {
    if (c == '\n' && !out.ends_with('\r')) out += '\r';
    out += c;
  }
  return out;
}

std::string regular_head(std::string_view head) {
  std::string out(head.substr(0, head.find("\r\n")));
  const bool version_1 = std::string_view(out).substr(0, out.size() - 1).ends_with(" HTTP/1.");
  if (version_1 && out.back() > '1' && out.back() <= '9') out.back() = '1';
  const bool knows_chunks = out.back() != '0';
  out += "\r\n";

  std::string length;
  bool coded = false, expects = false, doubtful = false;
  for (std::size_t at = out.size(); at + 2 < head.size();) {
    const std::string_view line = head.substr(at, head.find("\r\n", at) - at);
    at += line.size() + 2;
    const std::size_t colon = line.find(':');
    if (colon == std::string_view::npos) return std::string(head);
    const auto is = [&](std::string_view name) { return equal_ignoring_case(line.substr(0, colon), name); };
    const std::string_view value = trimmed(line.substr(colon + 1), " \t");
    if (is("Content-Length")) {
      const std::string field = "Content-Length: " + std::string(value.empty() ? "0" : value) + "\r\n";
      if ((!value.empty() && !parse_decimal(value)) || (!length.empty() && length != field)) return std::string(head);
      length = field;
    } else if (is("Transfer-Encoding") && !knows_chunks) {
      doubtful = true;
    } else if (is("Expect")) {
      if (std::exchange(expects, true) || value.empty()) continue;
      out.append(has_word(value, "100-continue") ? "Expect: 100-continue" : line).append("\r\n");
    } else if (is("Connection")) {
      for (const char* word : {"close", "keep-alive", "upgrade"})
        if (has_word(value, word)) out.append("Connection: ").append(word).append("\r\n");
    } else {
      coded = coded || is("Transfer-Encoding");
      out.append(line).append("\r\n");
    }
  }
  if (!coded) out += length;
  if (doubtful || (coded && !length.empty())) out += "Connection: close\r\n";
  return out + "\r\n";
}

}  // namespace rq::http
