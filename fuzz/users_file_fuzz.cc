// The users file: what is accepted, written as rustqueuectl writes it, and read again is the same. No error quotes the file.
#include <cstdlib>

#include "core/base/bytes.h"
#include "services/program/users_file.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const rq::users::Parsed parsed = rq::service::parse_users_file(rq::text_of(std::as_bytes(std::span(data, size))));
  if (!parsed) {
    // No message has these characters, and the corpus is full of them.
    if (parsed.error().find_first_of("QXJ~\"") != std::string::npos) std::abort();
    return 0;
  }
  const std::string text = rq::users::file_text(*parsed);
  if (text.size() <= rq::users::kFileBytesMax && rq::service::parse_users_file(text) != parsed) std::abort();
  return 0;
}
