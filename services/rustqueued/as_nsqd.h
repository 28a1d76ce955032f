// The Broker under the names nsqd and rustqueue-nsqd, with the command line, the log and the exit statuses of nsqd.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace rq::service {

bool is_nsqd_name(std::string_view program);  // by the last part of the path

// Returns the exit status. `words` are the arguments after the program's name.
int run_as_nsqd(std::string_view program, std::span<const std::string> words);

}  // namespace rq::service
