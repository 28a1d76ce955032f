// The text that a consumer may add to a REQ or a REJ, if it has negotiated `reject`. It says why the delivery has failed.
#pragma once

#include <string>
#include <string_view>

#include "core/base/short_text.h"
#include "core/base/utf8.h"

namespace rq::nsq {

inline constexpr std::size_t kLastErrorBytesMax = 256;

// One line of valid UTF-8 without control characters, cut between characters. A second call changes nothing.
inline std::string last_error_text(std::string_view bytes) {
  std::string text = escaped_controls(bytes.substr(0, 2 * kLastErrorBytesMax));
  text.resize(shortened(text, kLastErrorBytesMax).size());
  return text;
}

}  // namespace rq::nsq
