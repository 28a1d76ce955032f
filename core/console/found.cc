#include "core/console/found.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/base/json_writer.h"
#include "core/wire/error_body.h"
#include "core/wire/unique_ids.h"

namespace rq::console {

std::string found_json(const std::vector<StatsAnswer>& answers, std::uint64_t brokers) {
  std::vector<wire::Whereabouts> known;
  std::vector<std::string> found, errors;
  std::size_t without_unique_ids = 0;
  for (const StatsAnswer& answer : answers) {
    const std::string_view refusal = text_of(answer.refusal.bytes());
    if (wire::read_error_body(refusal).code == wire::kNoUniqueIds) {
      ++without_unique_ids;
      continue;
    }
    const auto message = answer.lacks_topic ? wire::Whereabouts{.status = "absent"}
                         : !refusal.empty() ? wire::read_unknown_unique_id(refusal)
                                            : wire::read_whereabouts(text_of(answer.body.bytes()));
    if (!message) {
      errors.push_back(json_quoted(answer.broker + ": " + (answer.error.empty() ? "its answer cannot be read" : answer.error)));
      continue;
    }
    known.push_back(*message);
    if (message->found() || !message->channels.empty())
      found.push_back(
          fmt::format(R"({{"broker":{},"message":{}}})", json_quoted(answer.broker), wire::whereabouts_json(*message)));
  }
  const std::string_view result = known.empty() && without_unique_ids > 0
                                      ? "no_unique_ids"
                                      : wire::verdict_of(known, known.size() + without_unique_ids >= brokers);
  return fmt::format(R"({{"result":"{}","found":[{}],"errors":[{}]}})", result, fmt::join(found, ","), fmt::join(errors, ","));
}

}  // namespace rq::console
