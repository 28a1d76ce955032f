// JSON as nsqd reads it, where a strict parser does not: halves of UTF-16 pairs.
#pragma once

#include <string>
#include <string_view>

namespace rq::nsq {

// A key longer than this is no known one.
inline constexpr std::size_t kJsonKeyBytesMax = 64;

// The document with each escaped half of a UTF-16 pair that has no other half as \ufffd; the same length. Copies into
// `storage` only when there is one.
std::string_view whole_pairs(std::string_view json, std::string& storage);

}  // namespace rq::nsq
