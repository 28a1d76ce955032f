// From feature level 4 on, a stored body may begin with an envelope that holds the message's attributes. To all other storage
// code it is part of the body, so every copy keeps it.
//
//   envelope  | 0 marker, 12 bytes | 12 key check u32 | 16 length of the attributes u16 | 18 attributes |
//   attribute | 0 tag u8: 1 key, 2 traceparent | 1 length u8 | 2 value |                     in the order of their tags
//
// The key check is 24 bits of the key's CRC-32C, by which 0.17.0 tells keys apart.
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
#include "core/storage/format/types.h"

namespace rq::storage {

inline constexpr std::string_view kEnvelopeMarker = "\x89RQ-ENV4\r\n\x1a\n";
inline constexpr std::uint32_t kEnvelopeHeaderBytes = 18;
inline constexpr std::uint32_t kEnvelopeBytesMax =
    kEnvelopeHeaderBytes + 2 + Attributes::kKeyBytesMax + 2 + Attributes::kTraceparentBytes;
inline constexpr std::uint32_t kThroughKeyBytesMax = kEnvelopeHeaderBytes + 2 + Attributes::kKeyBytesMax;

// Among a million keys, the chance that any two have the same hash is 1 in 140,000. The low 24 bits are 0 only without a key.
KeyHash hash_of_key(std::string_view key);

inline bool begins_with_marker(ConstBuf body) { return text_of(body).starts_with(kEnvelopeMarker); }
KeyHash hash_of_leading_key(ConstBuf marked);
// It needs only the first kThroughKeyBytesMax of the stored body.
inline KeyHash stored_key_hash(ConstBuf stored) { return begins_with_marker(stored) ? hash_of_leading_key(stored) : 0; }

// --- writing. `attributes` are valid, and there are none, one for all bodies, or one for each.

std::uint64_t envelopes_bytes(std::span<const Slice> bodies, std::span<const Attributes> attributes);
// If any body gets an envelope, all of them move into one new chunk, so none keeps the request's memory alive.
void add_envelopes(std::span<Slice> bodies, std::span<const Attributes> attributes);

// --- reading

// It leaves the body, and returns an empty slice if there is no envelope. The first kEnvelopeBytesMax + 1 bytes are enough.
Slice take_envelope(Slice& stored);
Attributes attributes_in(ConstBuf envelope);  // They point into it. An empty buffer has none.

}  // namespace rq::storage
