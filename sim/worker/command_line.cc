#include "sim/worker/command_line.h"

#include <algorithm>

#include "services/rustqueuectl/completion.h"
#include "sim/kit/drawn.h"

namespace rq::sim::worker {

// These are the flags that a shell offers for `consume`, without those that every command has.
std::vector<std::string> flags() {
  const std::vector<std::string> common = service::complete({"--"}).lines;
  std::vector<std::string> names;
  for (const std::string& line : service::complete({"consume", "jobs", "work", "--"}).lines)
    if (std::ranges::count(common, line) == 0) names.push_back("flag " + line.substr(0, line.find('\t')));
  return names;
}

void note_flags(const ctl::Command& command) {
  const ctl::Command plain;
  const ctl::Endpoint post = command.post.value_or(ctl::Endpoint{});
  const std::pair<const char*, bool> given[] = {{"--backoff", command.backoff_ms != plain.backoff_ms},
                                                {"--broker", !command.broker.empty()},
                                                {"--content-type", !post.content_type.empty()},
                                                {"--count", command.limit != plain.limit},
                                                {"--header-file", !post.header_file.empty()},
                                                {"--hold", post.hold_ns.has_value()},
                                                {"--parallel", command.parallel != plain.parallel},
                                                {"--post", command.post.has_value()},
                                                {"--rate", command.rate.runs > 0},
                                                {"--reject", !command.reject.empty()},
                                                {"--timeout", command.timeout_ns > 0}};
  for (const auto& [flag, is_given] : given)
    if (is_given) drawn_settings().insert(std::string("flag ") + flag);
}

}  // namespace rq::sim::worker
