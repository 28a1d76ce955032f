#include "core/broker/node/topics_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/crc32c.h"
#include "core/base/json_writer.h"
#include "core/storage/write/script.h"

namespace rq::broker {

std::string topics_file_too_large() {
  return fmt::format("it is larger than the limit of {} MiB", declared::kFileBytesMax >> 20);
}

void warn_of_excess(declared::Document& document, std::uint64_t topics_max) {
  const auto exact = std::ranges::count_if(document.declarations.entries(), &declared::Entry::exact);
  if (std::cmp_less_equal(exact, topics_max)) return;
  document.warnings.insert(
      document.warnings.begin(),
      fmt::format("it names {} Topics, but queue.max_topics is {}, so the others refuse publishes", exact, topics_max));
}

TopicsFile::TopicsFile(io::Host& host, std::optional<std::string> path, declared::FileParser parser, queue::Engine& engine,
                       std::uint64_t topics_max, std::uint64_t feature_level)
    : host_(host),
      path_(path == "" ? std::nullopt : std::move(path)),
      parser_(parser),
      engine_(engine),
      topics_max_(topics_max),
      feature_level_(feature_level) {
  RQ_CHECK(!path_ || parser_ != nullptr);
  io::bind<&TopicsFile::on_op>(op_, this);
}

void TopicsFile::settle(Now now) {
  if (op_.in_flight || now.mono < next_at_) return;
  next_at_ = now.mono + kPeriodNs;
  file_.begin(path_.value_or(""), declared::kFileBytesMax);
  RQ_CHECK(!file_.poll({host_.disk, op_}));
}

void TopicsFile::on_op(io::Op&) {
  if (std::exchange(parsing_, false)) return take_parsed();
  if (file_.poll({host_.disk, op_})) take_reading();
}

void TopicsFile::take_reading() {
  using Result = io::FileRead::Result;
  Reading reading{.content = {}, .failure = {}, .missing = file_.result() == Result::missing};
  if (file_.result() == Result::ok) reading.content = std::move(file_.content());
  if (file_.result() == Result::too_large) reading.failure = topics_file_too_large();
  if (file_.result() == Result::failed) reading.failure = storage::describe(file_.error());
  if (reading != latest_) {
    latest_ = std::move(reading);
    latest_judged_ = false;
    if (judged_) return;  // I2
  }
  if (std::exchange(latest_judged_, true)) return;
  if (!latest_.failure.empty()) return reject(latest_.failure);
  parsing_ = true;
  host_.offload.run(op_, &TopicsFile::parse, this);
}

void TopicsFile::parse(void* self) noexcept {
  TopicsFile& file = *static_cast<TopicsFile*>(self);
  file.parsed_ = file.parser_(file.latest_.content);
}

void TopicsFile::take_parsed() {
  if (!parsed_) return reject(parsed_.error());
  warn_of_excess(*parsed_, topics_max_);
  declared::warn_of_delays(*parsed_, feature_level_);
  const std::string file = "file=" + json_quoted(path_.value_or(""));
  if (latest_.missing) host_.log.log(io::Level::warn, "topics_file_missing", file + R"( reason="it counts as empty")");
  for (const std::string& warning : parsed_->warnings)
    host_.log.log(io::Level::warn, "topics_file_doubtful", file + " reason=" + json_quoted(warning));
  host_.log.log(io::Level::info, "topics_file_applied",
                fmt::format("{} entries={}", file, parsed_->declarations.entries().size()));
  if (next_at_ != Instant::never()) engine_.declare(std::move(parsed_->declarations));
  crc32c_ = rq::crc32c(bytes_of(latest_.content));
  doubt_ = parsed_->warnings.empty() ? "" : parsed_->warnings.front();
  if (latest_.missing) doubt_ = path_.value_or("") + " does not exist, and counts as empty";
  error_.clear();
  judged_ = true;
}

void TopicsFile::reject(const std::string& reason) {
  error_ = fmt::format("topics file {}: {}", path_.value_or(""), reason);
  if (std::exchange(judged_, true)) host_.log.log(io::Level::error, "topics_file_invalid", "reason=" + json_quoted(error_));
}

}  // namespace rq::broker
