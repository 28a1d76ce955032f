// The topics file: what is accepted, written as the operator writes it, and read again is the same.
#include <cstdlib>

#include "core/base/bytes.h"
#include "services/program/topics_file.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const rq::declared::Parsed parsed = rq::service::parse_topics_file(rq::text_of(std::as_bytes(std::span(data, size))));
  if (!parsed) return 0;
  const rq::declared::Parsed again = rq::service::parse_topics_file(rq::declared::file_text(parsed->declarations));
  if (!again || again->declarations != parsed->declarations) std::abort();
  return 0;
}
