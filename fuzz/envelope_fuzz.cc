// Envelopes: any body comes back as it was published, and stored bytes are only taken for an envelope if we would write the same.
#include <cstdlib>

#include "core/storage/format/envelope.h"

using namespace rq;
using namespace rq::storage;

namespace {

Slice stored_form(Slice body, const Attributes& attributes) {
  add_envelopes({&body, 1}, {&attributes, 1});
  return body;
}

void expect_round_trip(std::string_view body, const Attributes& attributes) {
  Slice stored = stored_form(Slice::copy_of(bytes_of(body)), attributes);
  if (stored_key_hash(stored.bytes()) != hash_of_key(attributes.key)) std::abort();
  const Slice envelope = take_envelope(stored);
  if (text_of(stored.bytes()) != body || attributes_in(envelope.bytes()) != attributes) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::string_view input = text_of(std::as_bytes(std::span(data, size)));
  expect_round_trip(input, {});

  std::string_view rest = input;
  if (const auto attributes = take_attributes(rest); attributes && defect_of(*attributes).empty() && !rest.empty())
    expect_round_trip(rest, *attributes);

  Slice body = Slice::copy_of(bytes_of(input));
  const Slice envelope = take_envelope(body);
  if (!envelope.empty() && text_of(stored_form(body, attributes_in(envelope.bytes())).bytes()) != input) std::abort();
  return 0;
}
