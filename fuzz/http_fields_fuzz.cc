// Any bytes as a file of headers, as the value of Retry-After and as a URL with a user. Headers that are read come back the same
// from their own text, so no value can add a line to a request. A wait stays within its limit, and a URL keeps no user.
#include <cstdint>
#include <string>

#include "core/base/check.h"
#include "core/http/fields.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto headers = rq::http::read_header_file(text)) {
    std::string written;
    headers->write(written);
    const auto again = rq::http::read_header_file(written);
    RQ_CHECK(again && *again == *headers);
  }
  const std::int64_t wait_ns = rq::http::retry_after_ns(text, rq::WallTime{1'800'000'000 * rq::kSecond}).value_or(0);
  RQ_CHECK(wait_ns >= 0 && wait_ns <= rq::http::kRetryAfterNsMax);
  if (const auto split = rq::http::parse_url_with_user(text))
    RQ_CHECK(rq::http::parse_url(split->url.text()) == split->url && split->authorization.find('\n') == std::string::npos);
  return 0;
}
