#include "core/base/attributes.h"

#include "core/base/check.h"
#include "core/base/utf8.h"

namespace rq {
namespace {

bool is_printable(std::string_view text) {
  while (!text.empty()) {
    const Character next = first_character(text);
    if (!next.valid || is_control(next.code)) return false;
    text.remove_prefix(next.bytes);
  }
  return true;
}

bool is_lower_hex(std::string_view text) { return text.find_first_not_of("0123456789abcdef") == text.npos; }
bool is_trace_id(std::string_view text) { return is_lower_hex(text) && text.find_first_not_of('0') != text.npos; }

// As in W3C Trace Context: the version, the trace's ID, the parent's ID and the flags.
bool is_traceparent(std::string_view text) {
  return text.size() == Attributes::kTraceparentBytes && text[2] == '-' && text[35] == '-' && text[52] == '-' &&
         is_lower_hex(text.substr(0, 2)) && !text.starts_with("ff") && is_trace_id(text.substr(3, 32)) &&
         is_trace_id(text.substr(36, 16)) && is_lower_hex(text.substr(53));
}

}  // namespace

std::string_view defect_of_key(std::string_view text) {
  const bool valid = !text.empty() && text.size() <= Attributes::kKeyBytesMax && is_printable(text);
  return valid ? "" : "key must be 1 to 128 bytes of UTF-8 without control characters";
}

std::string_view defect_of_unique_id(std::string_view text) {
  return defect_of_key(text).empty() ? "" : "unique_id must be 1 to 128 bytes of UTF-8 without control characters";
}

std::string_view defect_of(const Attributes& attributes) {
  if (const std::string_view defect = defect_of_key(attributes.key); !attributes.key.empty() && !defect.empty()) return defect;
  return attributes.traceparent.empty() || is_traceparent(attributes.traceparent) ? "" : "traceparent must have the W3C form";
}

// A comma is what HTTP makes of a header that came twice.
std::string_view usable_traceparent(std::string_view text) {
  const std::string_view known = text.substr(0, Attributes::kTraceparentBytes), more = text.substr(known.size());
  const bool may_go_on = !known.starts_with("00") && more.starts_with('-') && !more.contains(',');
  return is_traceparent(known) && (more.empty() || may_go_on) ? known : "";
}

void put_short_text(std::string& out, std::string_view text) {
  RQ_CHECK(text.size() <= Attributes::kKeyBytesMax);
  out += static_cast<char>(text.size());
  out += text;
}

void put_attributes(std::string& out, const Attributes& attributes) {
  for (const std::string_view text : {attributes.key, attributes.traceparent}) put_short_text(out, text);
}

std::optional<std::string_view> take_short_text(std::string_view& rest) {
  if (rest.empty() || static_cast<unsigned char>(rest[0]) >= rest.size()) return std::nullopt;
  const std::string_view text = rest.substr(1, static_cast<unsigned char>(rest[0]));
  rest.remove_prefix(1 + text.size());
  return text;
}

std::optional<Attributes> take_attributes(std::string_view& message) {
  const std::optional<std::string_view> key = take_short_text(message);
  const std::optional<std::string_view> traceparent = key ? take_short_text(message) : std::nullopt;
  return traceparent ? std::optional(Attributes{*key, *traceparent}) : std::nullopt;
}

}  // namespace rq
