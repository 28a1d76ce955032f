// The body of an HTTP error, as far as a program may decide by it. Its `detail` is for people.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/nsq/rejections.h"

namespace rq::wire {

struct ErrorBody {
  std::string code;  // such as "E_THROTTLED"
  nsq::Subcode subcode = nsq::Subcode::none;
  std::uint64_t home = 0;  // the node ID that comes with Subcode::not_home
};

// It takes a Broker's or a discovery's JSON, and a proxy's plain text, whose first word is the code.
ErrorBody read_error_body(std::string_view body);
std::string write_error_body(const ErrorBody& error, std::string_view detail);  // of an error that has a subcode

}  // namespace rq::wire
