#include "core/io/token_file.h"

#include "core/base/text.h"

namespace rq::io {

bool same_token(std::string_view a, std::string_view b) {
  if (a.size() != b.size()) return false;
  unsigned difference = 0;
  for (std::size_t i = 0; i < a.size(); ++i)
    difference |= static_cast<unsigned>(static_cast<unsigned char>(a[i]) ^ static_cast<unsigned char>(b[i]));
  return difference == 0;
}

bool TokenFile::poll(DiskCall call) {
  if (!file_.poll(call)) return false;
  const bool read = file_.result() == FileRead::Result::ok;
  const std::string_view text = read ? trimmed(file_.content(), " \t\r\n\v\f") : std::string_view();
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

void PreviousToken::observe(const TokenFile& file, Instant now) {
  if (file.token() && *file.token() != current_) {
    previous_ = std::exchange(current_, *file.token());
    until_ = now + kOverlapNs;
  }
  if (now >= until_) previous_.clear();
}

}  // namespace rq::io
