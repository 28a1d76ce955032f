#include "core/wire/error_body.h"

#include <utility>

#include "core/base/json_reader.h"
#include "core/base/json_writer.h"

namespace rq::wire {

ErrorBody read_error_body(std::string_view body) {
  std::string code, subcode;
  std::uint64_t home = 0;
  JsonObject document;
  document.add("message", code);
  document.add("subcode", subcode, JsonObject::Need::optional);
  document.add("home", home, JsonObject::Need::optional);
  if (read_json(bytes_of(body), document)) code = nsq::code_of(body);
  return {std::move(code), nsq::subcode_named(subcode), home};
}

std::string write_error_body(const ErrorBody& error, std::string_view detail) {
  std::string body;
  JsonWriter json(body);
  json.begin_object().key("message").value(error.code).key("detail").value(detail);
  json.key("subcode").value(nsq::name_of(error.subcode));
  if (error.home != 0) json.key("home").value(error.home);
  json.end_object();
  return body;
}

}  // namespace rq::wire
