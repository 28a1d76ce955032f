// The JSON documents of a data directory, and dead-letter intents: what is accepted, encoded and read again is the same.
#include <cstdlib>
#include <string>

#include "core/storage/format/error_records.h"
#include "core/storage/format/management_files.h"
#include "core/storage/format/manifest.h"
#include "core/storage/format/origin_records.h"
#include "core/storage/format/outbox.h"
#include "core/storage/format/owners_file.h"
#include "core/storage/format/retention_files.h"

using namespace rq;
using namespace rq::storage;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const ConstBuf input = std::as_bytes(std::span(data, size));
  if (const auto manifest = decode_manifest(input)) {
    const auto again = decode_manifest(bytes_of(encode_manifest(*manifest)));
    if (!again || *again != *manifest) std::abort();
  }
  if (const auto meta = decode_broker_meta(input)) {
    const auto again = decode_broker_meta(bytes_of(encode_broker_meta(*meta)));
    if (!again || *again != *meta) std::abort();
  }
  if (const auto compatibility = decode_compatibility(input)) {
    const auto again = decode_compatibility(bytes_of(encode_compatibility(*compatibility)));
    if (!again || *again != *compatibility) std::abort();
  }
  if (const auto entry = decode_outbox(input)) {
    if (encode_outbox(*entry) != text_of(input)) std::abort();
  }
  (void)check_format(input);
  if (const auto fences = decode_fences(input)) {
    const auto again = decode_fences(bytes_of(encode_fences(*fences)));
    if (!again || *again != *fences) std::abort();
  }
  if (const auto operations = decode_operations(input)) {
    const auto again = decode_operations(bytes_of(encode_operations(*operations)));
    if (!again || *again != *operations) std::abort();
  }
  if (const auto histories = decode_histories(input);
      histories && decode_histories(bytes_of(encode_histories(*histories))) != histories)
    std::abort();
  if (const auto runs = decode_redriven(input); runs && decode_redriven(bytes_of(encode_redriven(*runs))) != runs) std::abort();
  if (const auto owners = decode_owners(input); owners && decode_owners(bytes_of(encode_owners(*owners))) != owners) std::abort();
  std::string origins;
  for (const LetterOrigin& origin : decode_origins(input)) put_origin(origins, origin);
  if (decode_origins(bytes_of(origins)) != decode_origins(input)) std::abort();
  std::string errors;
  for (const LetterError& error : decode_errors(input).records) put_error(errors, error);
  if (const StoredErrors again = decode_errors(bytes_of(errors)); again.damaged || again.records != decode_errors(input).records)
    std::abort();
  return 0;
}
