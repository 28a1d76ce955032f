// Escaping bodies is most of a batch's cost, so this file does that eight bytes at a time instead of using JsonWriter.
#include "core/pull/batch.h"

#include <fmt/compile.h>

#include <algorithm>
#include <bit>
#include <cstring>
#include <iterator>

#include "core/base/base64.h"
#include "core/base/json_writer.h"
#include "core/base/utf8.h"

namespace rq::pull {
namespace {

constexpr std::size_t kWordBytes = 8;
constexpr std::size_t kFieldBytes = 200;  // of a message, apart from its body
static_assert(std::endian::native == std::endian::little);

constexpr std::uint64_t each_byte(std::uint8_t value) { return 0x0101010101010101U * value; }

// How many bytes at the start of a word are printable ASCII that needs no escape. A borrow or a carry can only mark bytes behind
// one that is rightly marked.
std::size_t plain_bytes_of(std::uint64_t word) {
  const auto below = [](std::uint64_t bytes, std::uint8_t limit) { return (bytes - each_byte(limit)) & ~bytes; };
  const std::uint64_t special =
      below(word, 0x20) | below(word ^ each_byte('"'), 1) | below(word ^ each_byte('\\'), 1) | (word + each_byte(1)) | word;
  return static_cast<std::size_t>(std::countr_zero(special & each_byte(0x80))) / 8;
}

// The letter behind the backslash, or 0 if the character has no such escape.
char escape_of(char c) {
  switch (c) {
    case '"':
    case '\\':
      return c;
    case '\n':
      return 'n';
    case '\r':
      return 'r';
    case '\t':
      return 't';
    default:
      return 0;
  }
}

// `out` needs room for twice the text. Returns the end of what it wrote, or null if the text is binary.
char* escape_into(char* out, std::string_view text) {
  while (!text.empty()) {
    if (text.size() >= kWordBytes) {
      std::uint64_t word = 0;
      std::memcpy(&word, text.data(), kWordBytes);
      std::memcpy(out, &word, kWordBytes);
      const std::size_t plain = plain_bytes_of(word);
      if (plain == kWordBytes) {  // A constant step lets the processor work on several words at once.
        out += kWordBytes;
        text.remove_prefix(kWordBytes);
        continue;
      }
      out += plain;
      text.remove_prefix(plain);
    }
    if (const char letter = escape_of(text.front())) {
      *out++ = '\\';
      *out++ = letter;
      text.remove_prefix(1);
      continue;
    }
    const Character next = first_character(text);
    if (!next.valid || next.code < 0x20 || (next.code >= 0x7f && next.code <= 0x9f)) return nullptr;
    out = std::copy_n(text.begin(), next.bytes, out);
    text.remove_prefix(next.bytes);
  }
  return out;
}

void put_body(std::string& out, std::string_view body) {
  const std::size_t field = out.size();
  out += R"("body":")";
  const std::size_t text = out.size();
  out.resize(text + 2 * body.size());
  if (const char* end = escape_into(&out[text], body)) {
    out.resize(static_cast<std::size_t>(end - out.data()));
  } else {
    out.resize(field);
    out += R"("body_base64":")";
    out += to_base64(body);
  }
  out += '"';
}

}  // namespace

std::string batch_json(std::span<const BatchMessage> messages) {
  std::size_t body_bytes = 0;
  for (const BatchMessage& message : messages) body_bytes += message.body.size();
  std::string out = R"({"messages":[)";
  out.reserve(messages.size() * kFieldBytes + body_bytes + body_bytes / 4);
  for (const BatchMessage& message : messages) {
    if (&message != messages.data()) out += ',';
    fmt::format_to(std::back_inserter(out), FMT_COMPILE(R"({{"id":"{:016x}","receipt":")"), message.receipt.message_id);
    message.receipt.append_to(out);
    fmt::format_to(std::back_inserter(out), FMT_COMPILE(R"(","attempts":{},"timestamp_ms":{},"lease_ms":{},)"), message.attempts,
                   message.timestamp_ms, message.lease_ms);
    if (!message.attributes.key.empty()) out.append(R"("key":)").append(json_quoted(message.attributes.key)) += ',';
    if (!message.attributes.traceparent.empty())
      out.append(R"("traceparent":")").append(message.attributes.traceparent) += R"(",)";
    if (message.last_attempt) out += R"("last_attempt":true,)";
    if (message.run_alone) out += R"("run_alone":true,)";
    put_body(out, message.body);
    out += '}';
  }
  out += "]}";
  return out;
}

}  // namespace rq::pull
