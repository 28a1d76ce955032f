#include "core/http/response_parser.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "core/base/check.h"
#include "core/base/text.h"

namespace rq::http {
namespace {

constexpr std::string_view kBlankLine = "\r\n\r\n";
constexpr std::string_view kBlanks = " \t";

template <class Number>
bool parse_digits(std::string_view text, Number& out) {
  if (text.empty() || text.find_first_not_of("0123456789") != std::string_view::npos) return false;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  return error == std::errc() && end == text.data() + text.size();
}

// "HTTP/1.1 200 OK"; servers leave out the blank before an empty reason.
bool parse_status_line(std::string_view line, ResponseHead& out) {
  if (!line.starts_with("HTTP/1.") || line.size() < 12 || line[8] != ' ') return false;
  if (!parse_digits(line.substr(9, 3), out.status) || (line.size() > 12 && line[12] != ' ')) return false;
  out.version = line[7] == '0' ? 10 : 11;
  out.reason = line.substr(std::min<std::size_t>(13, line.size()));
  return true;
}

// Lines, each with its end. One that begins with a blank continues the value before it (RFC 9112 section 5.2).
bool parse_fields(std::string_view lines, Headers& out) {
  std::string name, value;
  const auto finish = [&] {
    if (!name.empty()) out.add(name, value);
  };
  while (!lines.empty()) {
    const std::size_t end = lines.find("\r\n");
    const std::string_view line = lines.substr(0, end);
    lines.remove_prefix(end + 2);
    if (!name.empty() && kBlanks.find(line[0]) != std::string_view::npos) {
      value.append(" ").append(trimmed(line, kBlanks));
      continue;
    }
    finish();
    const std::size_t colon = std::min(line.find(':'), line.size());
    name = line.substr(0, line.find_last_not_of(kBlanks, colon - 1) + 1);
    if (colon == line.size() || !is_token(name)) return false;
    value = trimmed(line.substr(colon + 1), kBlanks);
  }
  finish();
  return true;
}

}  // namespace

const ResponseHead& ResponseParser::head() const {
  RQ_CHECK(has_head_);
  return head_;
}

std::size_t ResponseParser::feed(ConstBuf input, BodySink& sink) {
  std::size_t at = 0;
  const Stage stage = stage_;
  if (stage != Stage::head && stage != Stage::body) return 0;
  while (at < input.size() && stage_ == stage) {
    const ConstBuf rest = input.subspan(at);
    at += stage == Stage::head ? feed_head(text_of(rest)) : feed_body(rest, sink);
  }
  return at;
}

void ResponseParser::end_of_input() {
  if (stage_ == Stage::complete) return;
  const bool ends_here = stage_ == Stage::body && !chunked_body_ && !head_.body_bytes;
  stage_ = ends_here ? Stage::complete : Stage::failed;
}

// It takes one line at a time. A line may end in a bare LF (RFC 9112 section 2.2), and is kept with CR LF.
std::size_t ResponseParser::feed_head(std::string_view input) {
  input = input.substr(0, head_bytes_max_ + 1 - text_.size());
  constexpr std::size_t kUsualHeadBytes = 512;
  text_.reserve(kUsualHeadBytes);
  const std::size_t end = input.find('\n');
  text_ += input.substr(0, end);
  if (end != std::string_view::npos) text_ += text_.ends_with('\r') ? "\n" : "\r\n";
  if (text_.ends_with(kBlankLine)) {
    text_.resize(text_.size() - 2);
    take_head(std::exchange(text_, {}));
  } else if (text_.size() > head_bytes_max_) {
    stage_ = Stage::failed;
  }
  return end == std::string_view::npos ? input.size() : end + 1;
}

void ResponseParser::take_head(std::string_view text) {
  const std::size_t fields = text.find("\r\n") + 2;
  head_ = {};
  stage_ = Stage::failed;
  if (!parse_status_line(text.substr(0, fields - 2), head_) || !parse_fields(text.substr(fields), head_.headers)) return;
  if (head_.status < 100 || head_.status == 101) return;
  if (head_.status < 200) {
    stage_ = Stage::head;
    return;
  }
  if (!frame()) return;
  has_head_ = true;
  stage_ = head_.body_bytes == std::uint64_t{0} ? Stage::complete : Stage::body;
}

// Where the body ends. A transfer coding overrides a length, and a connection on which both were said is not used again: the two
// sides may not agree on where the next answer begins.
bool ResponseParser::frame() {
  std::optional<std::uint64_t> length;
  for (const Header& header : head_.headers) {
    std::uint64_t said = 0;
    if (!equal_ignoring_case(header.name, "Content-Length")) continue;
    if (!parse_digits(header.value, said) || (length && *length != said)) return false;
    length = said;
  }
  const bool coded = head_.headers.find("Transfer-Encoding") != nullptr;
  if (coded && !equal_ignoring_case(head_.headers.joined("Transfer-Encoding"), "chunked")) return false;
  const bool bodiless = to_head_ || head_.status == 204 || head_.status == 304;
  chunked_body_ = coded && !bodiless;
  if (bodiless) {
    head_.body_bytes = 0;
  } else if (!coded) {
    head_.body_bytes = length;
  }
  body_left_ = head_.body_bytes.value_or(0);
  const bool stays =
      head_.version >= 11 ? !head_.headers.lists("Connection", "close") : head_.headers.lists("Connection", "keep-alive");
  head_.keep_alive = stays && (chunked_body_ || head_.body_bytes) && !(coded && length);
  return true;
}

std::size_t ResponseParser::feed_body(ConstBuf input, BodySink& sink) {
  if (chunked_body_) {
    const std::size_t used = chunked_.feed(input, sink);
    if (chunked_.bad()) stage_ = Stage::failed;
    if (chunked_.done()) stage_ = Stage::complete;
    return used;
  }
  if (!head_.body_bytes) {
    sink.on_body(input);
    return input.size();
  }
  const auto used = static_cast<std::size_t>(std::min<std::uint64_t>(body_left_, input.size()));
  sink.on_body(input.first(used));
  body_left_ -= used;
  if (body_left_ == 0) stage_ = Stage::complete;
  return used;
}

}  // namespace rq::http
