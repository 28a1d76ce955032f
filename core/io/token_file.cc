#include "core/io/token_file.h"

#include <algorithm>

#include "core/base/text.h"
#include "core/base/text_file.h"

namespace rq::io {

bool same_token(std::string_view a, std::string_view b) {
  if (a.size() != b.size()) return false;
  unsigned difference = 0;
  for (std::size_t i = 0; i < a.size(); ++i)
    difference |= static_cast<unsigned>(static_cast<unsigned char>(a[i]) ^ static_cast<unsigned char>(b[i]));
  return difference == 0;
}

std::expected<std::string_view, const char*> parse_token(std::string_view content) {
  using Defect = std::unexpected<const char*>;
  const auto text = utf8_text(content);
  if (!text) return text;
  const std::string_view token = trimmed(*text, " \t\r\n\v\f");
  if (token.empty()) return Defect("cannot be read or is empty");
  if (token.find_first_of("\r\n") != std::string_view::npos) return Defect("has a second line; it must hold only the token");
  const auto breaks_a_header = [](char c) { return (static_cast<unsigned char>(c) < ' ' && c != '\t') || c == '\x7f'; };
  if (std::ranges::any_of(token, breaks_a_header)) return Defect("has a control character, which no HTTP header can carry");
  return token;
}

bool TokenFile::poll(DiskCall call) {
  if (!file_.poll(call)) return false;
  const bool read = file_.result() == FileRead::Result::ok;
  const auto parsed = parse_token(read ? std::string_view(file_.content()) : std::string_view());
  const std::string_view text = parsed.value_or(std::string_view());
  defect_ = parsed ? "" : file_.result() == FileRead::Result::too_large ? "is larger than 64 KiB" : parsed.error();
  if (text == (token_ ? std::string_view(*token_) : std::string_view())) {
    change_ = Change::none;
  } else if (text.empty()) {
    change_ = Change::lost;
    token_.reset();
  } else {
    change_ = Change::renewed;
    token_ = text;
  }
  return true;
}

void PreviousTokens::observe(const TokenFile& file, Instant now) {
  if (file.token() && *file.token() != current_)
    replaced_.insert(replaced_.begin(), {std::exchange(current_, *file.token()), now + kOverlapNs});
  std::erase_if(replaced_, [&](const Replaced& one) { return one.token.empty() || one.token == current_ || now >= one.until; });
  if (replaced_.size() > kTokensMax) replaced_.pop_back();
}

}  // namespace rq::io
