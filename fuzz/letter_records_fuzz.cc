// A file of dead letters' records: what is accepted is encoded and read again as the same, also behind damage. The input is also
// tried with a valid checksum, which the fuzzer would never find by itself.
#include <cstdlib>
#include <string>

#include "core/base/crc32c.h"
#include "core/storage/format/letter_records.h"

using namespace rq;
using namespace rq::storage;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string input(text_of(std::as_bytes(std::span(data, size))));
  std::string sealed = input;
  put32(sealed, crc32c(bytes_of(input)));
  for (const std::string& file : {input, sealed}) {
    const std::vector<LetterRecord> records = decode_letter_records(bytes_of(file)).records;
    std::string encoded;
    std::size_t bytes = 0;
    for (const LetterRecord& record : records) {
      put_letter_record(encoded, record);
      bytes += record.stored_bytes();
    }
    const LetterRecords again = decode_letter_records(bytes_of(encoded));
    if (again.damaged || again.records != records || bytes != encoded.size() || bytes > file.size()) std::abort();
  }
  if (const auto number = parse_letter_file_name(input); number && letter_file_name(*number) != input) std::abort();
  return 0;
}
