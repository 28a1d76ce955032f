#include "core/broker/node/reloaded_file.h"

#include <fmt/format.h>

#include <cerrno>
#include <utility>

#include "core/base/check.h"
#include "core/base/crc32c.h"
#include "core/storage/write/script.h"

namespace rq::broker {

ReloadedFile::ReloadedFile(io::Host& host, std::string_view kind, std::string path, std::uint64_t bytes_max)
    : host_(host), path_(std::move(path)), kind_(kind), bytes_max_(bytes_max) {
  io::bind<&ReloadedFile::on_op>(op_, this);
}

void ReloadedFile::settle(Now now) {
  if (op_.in_flight || now.mono < next_at_) return;
  next_at_ = now.mono + kPeriodNs;
  file_.begin(path_, bytes_max_);
  RQ_CHECK(!file_.poll({host_.disk, op_}));
}

void ReloadedFile::on_op(io::Op&) {
  if (std::exchange(parsing_, false)) return judge(apply(latest_.missing));
  if (directory_) return on_directory();
  if (file_.poll({host_.disk, op_})) on_file();
}

void ReloadedFile::on_file() {
  using Result = io::FileRead::Result;
  if (file_.result() == Result::failed && file_.error().os == EISDIR) begin_directory(directory_);
  if (directory_) return on_directory();
  Reading reading{.content = {}, .failure = {}, .missing = file_.result() == Result::missing};
  if (file_.result() == Result::ok) reading.content = std::move(file_.content());
  if (file_.result() == Result::too_large)
    reading.failure = fmt::format("it is larger than the limit of {} MiB", bytes_max_ >> 20);
  if (file_.result() == Result::failed) reading.failure = storage::describe(file_.error());
  take_reading(std::move(reading));
}

void ReloadedFile::on_directory() {
  if (!directory_->poll({host_.disk, op_})) return;
  Reading reading{.content = directory_->failure().empty() ? directory_->directory().packed() : "",
                  .failure = directory_->failure()};
  directory_.reset();
  take_reading(std::move(reading));
}

void ReloadedFile::take_reading(Reading reading) {
  if (reading != latest_) {
    latest_ = std::move(reading);
    latest_judged_ = false;
    if (judged_) return;  // I2
  }
  if (std::exchange(latest_judged_, true)) return;
  if (!latest_.failure.empty()) return judge(latest_.failure);
  parsing_ = true;
  host_.offload.run(op_, &ReloadedFile::run_parser, this);
}

void ReloadedFile::run_parser(void* self) noexcept {
  ReloadedFile& file = *static_cast<ReloadedFile*>(self);
  file.parse(file.latest_.content);
}

void ReloadedFile::judge(const std::string& defect) {
  error_ = defect.empty() ? "" : fmt::format("{} {}: {}", kind_, path_, defect);
  if (defect.empty()) crc32c_ = rq::crc32c(bytes_of(latest_.content));
  if (std::exchange(judged_, true) && !defect.empty()) log_invalid();
}

}  // namespace rq::broker
