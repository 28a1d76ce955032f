// Files that people write, such as tokens and configurations.
#pragma once

#include <expected>
#include <string_view>

#include "core/base/utf8.h"

namespace rq {

// The text of a file in UTF-8, without the byte order mark that editors on Windows put before it. The error is a literal that
// follows the file's name. NUL is refused, because ASCII that was saved as UTF-16 would otherwise pass for UTF-8.
inline std::expected<std::string_view, const char*> utf8_text(std::string_view content) {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  if (!is_utf8(content) || content.find('\0') != content.npos)
    return std::unexpected<const char*>("is not UTF-8 text; save it as UTF-8");
  while (content.starts_with(kByteOrderMark)) content.remove_prefix(kByteOrderMark.size());
  return content;
}

}  // namespace rq
