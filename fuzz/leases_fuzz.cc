// The file of saved leases: whatever is accepted is encoded to the same bytes. The input is also tried with a valid checksum,
// which the fuzzer would never find by itself.
#include <cstdlib>
#include <string>

#include "core/base/crc32c.h"
#include "core/storage/format/lease_records.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string input(rq::text_of(std::as_bytes(std::span(data, size))));
  std::string sealed = input;
  rq::put32(sealed, rq::crc32c(rq::bytes_of(input)));
  for (const std::string& file : {input, sealed}) {
    const auto leases = rq::storage::decode_leases(rq::bytes_of(file));
    if (leases && rq::storage::encode_leases(*leases) != file) std::abort();
  }
  return 0;
}
