// From feature level 4 on, a stored body may begin with an envelope that holds the message's attributes. To all other storage
// code it is part of the body, so every copy keeps it.
//
//   envelope  | 0 marker, 12 bytes | 12 key hash u32 | 16 length of the attributes u16 | 18 attributes |
//   attribute | 0 tag u8: 1 key, 2 traceparent | 1 length u8 | 2 value |                     in the order of their tags
//
//  I1 A published body that begins with the marker gets an envelope, even without attributes. So it is never taken for one.
//  I2 A body from before level 4 had no such protection. It counts as an envelope only if we could have written every byte of it.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "core/base/attributes.h"
#include "core/base/bytes.h"
#include "core/base/slice.h"

namespace rq::storage {

inline constexpr std::string_view kEnvelopeMarker = "\x89RQ-ENV4\r\n\x1a\n";
inline constexpr std::uint32_t kEnvelopeHeaderBytes = 18;
inline constexpr std::uint32_t kEnvelopeBytesMax =
    kEnvelopeHeaderBytes + 2 + Attributes::kKeyBytesMax + 2 + Attributes::kTraceparentBytes;
inline constexpr std::uint32_t kKeyHashBits = 24;

std::uint32_t hash_of_key(std::string_view key);  // 0 only without a key

inline bool begins_with_marker(ConstBuf body) { return text_of(body).starts_with(kEnvelopeMarker); }
// It needs only the first kEnvelopeHeaderBytes of the stored body.
inline std::uint32_t stored_key_hash(ConstBuf stored) {
  const bool has_one = stored.size() >= kEnvelopeHeaderBytes && begins_with_marker(stored);
  return has_one ? load32(stored.data() + kEnvelopeMarker.size()) % (1u << kKeyHashBits) : 0;
}

// --- writing. `attributes` are valid, and there are none, one for all bodies, or one for each.

std::uint64_t envelopes_bytes(std::span<const Slice> bodies, std::span<const Attributes> attributes);
void add_envelopes(std::span<Slice> bodies, std::span<const Attributes> attributes);

// --- reading

// It leaves the body, and returns an empty slice if there is no envelope. The first kEnvelopeBytesMax + 1 bytes are enough.
Slice take_envelope(Slice& stored);
Attributes attributes_in(ConstBuf envelope);  // They point into it. An empty buffer has none.

}  // namespace rq::storage
