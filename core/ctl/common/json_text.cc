#include "core/ctl/common/json_text.h"

#include <fmt/format.h>

#include <boost/json/serialize.hpp>

#include "core/base/utf8.h"

namespace rq::ctl {
namespace {

void put(std::string& out, const kube::Json& value, std::size_t level) {
  const auto begin_line = [&](std::size_t depth) { out.append("\n").append(2 * depth, ' '); };
  if (value.is_object() && !value.get_object().empty()) {
    out += '{';
    bool first = true;
    for (const auto& member : value.get_object()) {
      if (!first) out += ',';
      first = false;
      begin_line(level + 1);
      out.append(boost::json::serialize(boost::json::string(member.key()))).append(": ");
      put(out, member.value(), level + 1);
    }
    begin_line(level);
    out += '}';
  } else if (value.is_array() && !value.get_array().empty()) {
    out += '[';
    bool first = true;
    for (const kube::Json& item : value.get_array()) {
      if (!first) out += ',';
      first = false;
      begin_line(level + 1);
      put(out, item, level + 1);
    }
    begin_line(level);
    out += ']';
  } else {
    out += boost::json::serialize(value);
  }
}

// JSON requires escapes only for the C0 controls. Terminals obey others too, which can stand only inside strings.
std::string without_controls(std::string_view json) {
  std::string out;
  out.reserve(json.size());
  while (!json.empty()) {
    const Character next = first_character(json);
    if (next.code >= ' ' && is_control(next.code)) {
      out += fmt::format("\\u{:04x}", next.code);
    } else {
      out += json.substr(0, next.bytes);
    }
    json.remove_prefix(next.bytes);
  }
  return out;
}

}  // namespace

std::string pretty(const kube::Json& value) {
  std::string out;
  put(out, value, 0);
  return without_controls(out) + '\n';
}

std::string compact(const kube::Json& value) { return without_controls(boost::json::serialize(value)); }

}  // namespace rq::ctl
