#include "core/wire/error_body.h"

#include "core/base/json_reader.h"

namespace rq::wire {

ErrorBody read_error_body(std::string_view body) {
  ErrorBody error{.code = {}, .subcode = nsq::subcode_by_words(body)};
  JsonObject document;
  document.add("message", error.code);
  if (read_json(bytes_of(body), document)) error.code = nsq::code_of(body);
  return error;
}

}  // namespace rq::wire
