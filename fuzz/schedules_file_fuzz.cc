// schedules.json: what is accepted is written and read back the same.
#include <cstdlib>

#include "core/storage/format/schedules_file.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace rq::storage;
  const auto schedules = decode_schedules(std::as_bytes(std::span(data, size)));
  if (!schedules) return 0;
  const auto again = decode_schedules(rq::bytes_of(encode_schedules(*schedules)));
  if (!again || *again != *schedules) std::abort();
  return 0;
}
