#include "core/kube/json_stream.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace rq::kube {
namespace {

boost::json::parse_options options() {
  boost::json::parse_options out;
  out.max_depth = JsonStream::kDepthMax;
  return out;
}

bool blank(char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; }

}  // namespace

JsonStream::JsonStream(std::size_t bytes_max) : bytes_max_(bytes_max), parser_({}, options()) {}

std::size_t JsonStream::feed(std::string_view input) {
  RQ_CHECK(!has_object() && defect_ == nullptr);
  std::size_t from = 0;
  if (depth_ == 0) {
    while (from < input.size() && blank(input[from])) ++from;
    if (from == input.size()) return from;
    if (input[from] != '{') defect_ = "not a JSON object";
    if (defect_ != nullptr) return from;
    object_bytes_ = 0;
  }
  const std::size_t end = from + std::min(input.size() - from, bytes_max_ - object_bytes_);
  std::size_t to = from;
  bool ended = false;
  while (to < end && !ended) ended = ends_object(input[to++]);
  object_bytes_ += to - from;
  boost::system::error_code ec;
  parser_.write(input.data() + from, to - from, ec);
  if (!ec && ended) parser_.finish(ec);
  if (ec) {
    defect_ = "not well-formed JSON";
  } else if (ended) {
    object_ = parser_.release();
    parser_.reset();
  } else if (to < input.size()) {
    defect_ = "an object is too long";
  }
  return to;
}

// Only where the outermost bracket closes; whether all of them match is for the parser to say.
bool JsonStream::ends_object(char c) {
  if (in_text_) {
    if (escaped_) {
      escaped_ = false;
    } else if (c == '\\') {
      escaped_ = true;
    } else if (c == '"') {
      in_text_ = false;
    }
    return false;
  }
  if (c == '"') in_text_ = true;
  if (c == '{' || c == '[') ++depth_;
  return (c == '}' || c == ']') && --depth_ == 0;
}

Json JsonStream::take() {
  RQ_CHECK(has_object());
  Json object = std::move(*object_);
  object_.reset();
  return object;
}

}  // namespace rq::kube
