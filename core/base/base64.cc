#include "core/base/base64.h"

#include <openssl/evp.h>

#include <climits>

#include "core/base/check.h"

namespace rq {
namespace {

// OpenSSL takes the size as an int, and returns the size of its output as one.
int convert_base64(int (*convert)(unsigned char*, const unsigned char*, int), std::string_view from, std::string& to) {
  RQ_CHECK(from.size() <= INT_MAX && to.size() <= INT_MAX);
  return convert(reinterpret_cast<unsigned char*>(to.data()), reinterpret_cast<const unsigned char*>(from.data()),
                 static_cast<int>(from.size()));
}

}  // namespace

std::string to_base64(std::string_view bytes) {
  std::string out((bytes.size() + 2) / 3 * 4, '\0');
  convert_base64(EVP_EncodeBlock, bytes, out);  // It also writes the NUL that ends the string.
  return out;
}

std::optional<std::string> from_base64(std::string_view text) {
  if (text.empty()) return "";
  // EVP_DecodeBlock() skips blanks at both ends, takes "=" anywhere for a zero, and counts the padding as output.
  constexpr std::string_view kDigits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  const std::size_t padding = text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0;
  if (text.size() % 4 != 0 || text.find_first_not_of(kDigits) < text.size() - padding) return std::nullopt;
  std::string out(text.size() / 4 * 3, '\0');
  if (convert_base64(EVP_DecodeBlock, text, out) < 0) return std::nullopt;
  out.resize(out.size() - padding);
  return out;
}

}  // namespace rq
