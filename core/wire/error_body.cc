#include "core/wire/error_body.h"

#include <utility>

#include "core/base/json_reader.h"

namespace rq::wire {

ErrorBody read_error_body(std::string_view body) {
  std::string code, subcode;
  std::uint64_t home = 0;
  JsonObject document;
  document.add("message", code);
  document.add("subcode", subcode, JsonObject::Need::optional);
  document.add("home", home, JsonObject::Need::optional);
  if (read_json(bytes_of(body), document)) code = nsq::code_of(body);
  return {std::move(code), subcode.empty() ? nsq::subcode_by_words(body) : nsq::subcode_named(subcode), home};
}

}  // namespace rq::wire
