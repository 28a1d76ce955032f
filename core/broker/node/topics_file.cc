#include "core/broker/node/topics_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/json_writer.h"

namespace rq::broker {

void warn_of_excess(declared::Document& document, std::uint64_t topics_max) {
  const auto exact = std::ranges::count_if(document.declarations.entries(), &declared::Entry::exact);
  if (std::cmp_less_equal(exact, topics_max)) return;
  document.warnings.insert(
      document.warnings.begin(),
      fmt::format("it names {} Topics, but queue.max_topics is {}, so the others refuse publishes", exact, topics_max));
}

TopicsFile::TopicsFile(io::Host& host, const Config& config, declared::FileParser parser, queue::Engine& engine)
    : ReloadedFile(host, "topics file", config.queue.topics_file.value_or(""), declared::kFileBytesMax),
      parser_(parser),
      engine_(engine),
      dead_letter_suffix_(config.queue.dead_letter_suffix),
      topics_max_(config.queue.max_topics),
      feature_level_(config.storage.feature_level),
      in_pod_(config.in_pod) {
  RQ_CHECK(path_.empty() || parser_ != nullptr);
}

std::string TopicsFile::apply(bool missing) {
  if (missing && !in_pod_) return std::string(kTopicsFileMissing);
  if (missing) parsed_ = declared::Document();
  if (!parsed_) return parsed_.error();
  warn_of_excess(*parsed_, topics_max_);
  declared::warn_of_delays(*parsed_, feature_level_);
  const std::string file = "file=" + json_quoted(path_);
  if (missing) host_.log.log(io::Level::warn, "topics_file_missing", file + R"( reason="it counts as empty")");
  for (const std::string& warning : parsed_->warnings)
    host_.log.log(io::Level::warn, "topics_file_doubtful", file + " reason=" + json_quoted(warning));
  host_.log.log(io::Level::info, "topics_file_applied",
                fmt::format("{} entries={}", file, parsed_->declarations.entries().size()));
  parsed_->declarations.set_missing_origins(path_.substr(path_.rfind('/') + 1));
  if (!ended()) engine_.declare(std::move(parsed_->declarations));
  changed_ = true;
  doubt_ = parsed_->warnings.empty() ? "" : parsed_->warnings.front();
  if (missing) doubt_ = path_ + " does not exist, and counts as empty";
  return {};
}

void TopicsFile::begin_directory(std::optional<DirectoryRead>& read) const {
  read.emplace(path_, dead_letter_suffix_, declared::kFileBytesMax);
}

void TopicsFile::log_invalid() {
  host_.log.log(io::Level::error, "topics_file_invalid",
                "reason=" + json_quoted(error()) + R"( effect="the last valid entries stay in force")");
}

}  // namespace rq::broker
