#include "core/wire/unique_ids.h"

#include "core/wire/cancellation.h"
#include "core/wire/error_body.h"

namespace rq::wire {

std::optional<Whereabouts> read_unknown_unique_id(std::string_view error_body) {
  const ErrorBody error = read_error_body(error_body);
  if (error.code != kNoneKnown && error.subcode != nsq::Subcode::not_home) return std::nullopt;
  Whereabouts unknown{.status = error.code == kNoneKnown ? "absent" : "elsewhere"};
  unknown.has_topic = true;
  return unknown;
}

}  // namespace rq::wire
