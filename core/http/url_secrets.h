// A URL as it may be shown to somebody who has no credentials.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace rq::http {

// Replaces the user with the password, each value of the query, and the fragment. The scheme may be missing.
inline std::string without_secrets(std::string_view url) {
  constexpr std::string_view kHidden = "xxxxx";
  const std::size_t scheme = url.substr(0, url.find_first_of("@?#")).find("://");
  std::string out(url.substr(0, scheme == url.npos ? 0 : scheme + 3));
  url.remove_prefix(out.size());
  if (const std::size_t at = url.substr(0, url.find_first_of("/?")).rfind('@'); at != url.npos) {
    out += kHidden;
    url.remove_prefix(at);
  }
  std::size_t end = std::min(url.find_first_of("?#"), url.size());
  out += url.substr(0, end);
  while (end < url.size()) {
    url.remove_prefix(end);
    end = std::min(url.find_first_of("&#", 1), url.size());
    const std::size_t equal = url.substr(0, end).find('=');
    // What ends in the first "=" may be a key in base64 and not a name.
    const bool named = equal != url.npos && url.find_first_not_of('=', equal) < end;
    out.append(url.substr(0, named ? equal + 1 : 1)).append(kHidden);
  }
  return out;
}

}  // namespace rq::http
