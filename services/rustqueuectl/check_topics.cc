#include "services/rustqueuectl/check_topics.h"

#include <fmt/format.h>

#include <cstdio>
#include <string>

#include "core/declared/sources.h"
#include "services/program/run.h"
#include "services/program/topics_file.h"
#include "services/program/topics_sources.h"

namespace rq::service {

int check_topics(const TopicsCheck& asked) {
  constexpr std::uint64_t kLevelOfNewData = 4;
  const auto text = read_topics(asked.paths, declared::kDefaultDeadLetterSuffix);
  if (!text) return fail(text.error());
  // The messages about several files name the file themselves.
  const std::string place = declared::Directory::unpack(*text) ? "" : asked.paths.front() + ": ";
  declared::Parsed parsed = parse_topics_file(*text);
  if (!parsed) return fail(place + parsed.error());
  declared::warn_of_delays(*parsed, kLevelOfNewData);
  for (const std::string& warning : parsed->warnings) fmt::print(stderr, "Warning: {}{}\n", place, warning);
  if (asked.strict && !parsed->warnings.empty()) return fail("--strict allows no warning");
  const std::size_t entries = parsed->declarations.entries().size();
  fmt::print("valid: {} {}\n", entries, entries == 1 ? "entry" : "entries");
  return std::fflush(stdout) == 0 ? 0 : fail("cannot write to standard output");
}

}  // namespace rq::service
