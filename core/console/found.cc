#include "core/console/found.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/base/json_writer.h"
#include "core/wire/whereabouts.h"

namespace rq::console {

std::string found_json(const std::vector<StatsAnswer>& answers, std::uint64_t brokers) {
  std::vector<wire::Whereabouts> known;
  std::vector<std::string> found, errors;
  for (const StatsAnswer& answer : answers) {
    const auto message =
        answer.lacks_topic ? wire::Whereabouts{.status = "absent"} : wire::read_whereabouts(text_of(answer.body.bytes()));
    if (!message) {
      errors.push_back(json_quoted(answer.broker + ": " + (answer.error.empty() ? "its answer cannot be read" : answer.error)));
      continue;
    }
    known.push_back(*message);
    if (message->found() || !message->channels.empty())
      found.push_back(
          fmt::format(R"({{"broker":{},"message":{}}})", json_quoted(answer.broker), wire::whereabouts_json(*message)));
  }
  return fmt::format(R"({{"result":"{}","found":[{}],"errors":[{}]}})", wire::verdict_of(known, known.size() >= brokers),
                     fmt::join(found, ","), fmt::join(errors, ","));
}

}  // namespace rq::console
