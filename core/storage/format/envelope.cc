#include "core/storage/format/envelope.h"

#include <algorithm>
#include <string>

#include "core/base/crc32c.h"
#include "core/base/sha256.h"

namespace rq::storage {
namespace {

constexpr std::uint8_t kKeyTag = 1, kTraceparentTag = 2;
constexpr std::size_t kAttributesLengthOffset = 16;

constexpr std::uint32_t kLow24Bits = (1U << 24) - 1;

std::uint32_t key_check(std::string_view key) { return key.empty() ? 0 : std::max(crc32c(bytes_of(key)) & kLow24Bits, 1U); }

std::uint32_t attribute_bytes(std::string_view value) { return value.empty() ? 0 : 2 + static_cast<std::uint32_t>(value.size()); }

std::uint32_t envelope_bytes(const Attributes& attributes, ConstBuf body) {
  if (attributes.empty() && !begins_with_marker(body)) return 0;
  return kEnvelopeHeaderBytes + attribute_bytes(attributes.key) + attribute_bytes(attributes.traceparent);
}

Attributes attributes_at(std::span<const Attributes> attributes, std::size_t index) {
  return attributes.empty() ? Attributes{} : attributes[attributes.size() == 1 ? 0 : index];
}

void put_attribute(std::string& out, std::uint8_t tag, std::string_view value) {
  if (value.empty()) return;
  put8(out, tag);
  put8(out, static_cast<std::uint8_t>(value.size()));
  out += value;
}

void put_envelope(std::string& out, const Attributes& attributes) {
  out += kEnvelopeMarker;
  put32(out, key_check(attributes.key));
  put16(out, static_cast<std::uint16_t>(attribute_bytes(attributes.key) + attribute_bytes(attributes.traceparent)));
  put_attribute(out, kKeyTag, attributes.key);
  put_attribute(out, kTraceparentTag, attributes.traceparent);
}

std::string_view take_attribute(std::string_view& rest, std::uint8_t tag) {
  if (rest.size() < 2 || rest[0] != static_cast<char>(tag) || static_cast<unsigned char>(rest[1]) > rest.size() - 2) return {};
  const std::string_view value = rest.substr(2, static_cast<unsigned char>(rest[1]));
  rest.remove_prefix(2 + value.size());
  return value;
}

std::uint32_t leading_envelope_bytes(ConstBuf stored) {
  if (stored.size() < kEnvelopeHeaderBytes || !begins_with_marker(stored)) return 0;
  const std::uint32_t bytes = kEnvelopeHeaderBytes + load16(stored.data() + kAttributesLengthOffset);
  if (bytes >= stored.size()) return 0;
  const Attributes attributes = attributes_in(stored.first(bytes));
  const bool is_ours = envelope_bytes(attributes, stored.subspan(bytes)) == bytes && defect_of(attributes).empty() &&
                       load32(stored.data() + kEnvelopeMarker.size()) == key_check(attributes.key);
  return is_ours ? bytes : 0;
}

}  // namespace

KeyHash hash_of_key(std::string_view key) {
  if (key.empty()) return 0;
  const KeyHash hash = load64(sha256(key).data()) >> 8;
  return (hash & kLow24Bits) == 0 ? hash | 1 : hash;
}

KeyHash hash_of_leading_key(ConstBuf marked) {
  if (marked.size() < kEnvelopeHeaderBytes || load32(marked.data() + kEnvelopeMarker.size()) == 0) return 0;
  return hash_of_key(attributes_in(marked.first(std::min<std::size_t>(marked.size(), kThroughKeyBytesMax))).key);
}

std::uint64_t envelopes_bytes(std::span<const Slice> bodies, std::span<const Attributes> attributes) {
  RQ_CHECK(attributes.size() <= 1 || attributes.size() == bodies.size());
  std::uint64_t sum = 0;
  for (std::size_t i = 0; i < bodies.size(); ++i) sum += envelope_bytes(attributes_at(attributes, i), bodies[i].bytes());
  return sum;
}

// The attributes may point into the bodies' chunk, so the caller keeps that alive.
void add_envelopes(std::span<Slice> bodies, std::span<const Attributes> attributes) {
  std::uint64_t total = envelopes_bytes(bodies, attributes);
  if (total == 0) return;
  for (const Slice& body : bodies) total += body.size();
  RQ_CHECK(total <= UINT32_MAX);
  Chunk* const chunk = new_chunk(static_cast<std::uint32_t>(total));
  std::byte* at = chunk->data();
  std::string envelope;
  for (std::size_t i = 0; i < bodies.size(); ++i) {
    const Attributes own = attributes_at(attributes, i);
    envelope.clear();
    if (envelope_bytes(own, bodies[i].bytes()) > 0) put_envelope(envelope, own);
    std::byte* const end = std::ranges::copy(bodies[i].bytes(), std::ranges::copy(bytes_of(envelope), at).out).out;
    bodies[i] = Slice(chunk, at, static_cast<std::uint32_t>(end - at));
    at = end;
  }
}

Slice take_envelope(Slice& stored) {
  const std::uint32_t bytes = leading_envelope_bytes(stored.bytes());
  Slice envelope = stored.sub(0, bytes);
  stored = stored.sub(bytes, stored.size() - bytes);
  return envelope;
}

Attributes attributes_in(ConstBuf envelope) {
  if (envelope.empty()) return {};
  std::string_view rest = text_of(envelope.subspan(kEnvelopeHeaderBytes));
  const std::string_view key = take_attribute(rest, kKeyTag);
  return {key, take_attribute(rest, kTraceparentTag)};
}

}  // namespace rq::storage
