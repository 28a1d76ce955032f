#include "core/storage/write/space_reserve.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/json_writer.h"
#include "core/base/probe.h"
#include "core/storage/format/paths.h"
#include "core/storage/write/script.h"

namespace rq::storage {
namespace {

std::uint64_t whole_blocks(std::uint64_t bytes) {
  constexpr std::uint64_t kBlock = SpaceReserve::kBlockBytes;
  return (bytes + kBlock - 1) / kBlock * kBlock;
}

// A write that keeps failing beside ample free bytes probably lacks something else, such as an inode. It is repeated only by
// hold(), or it would spin and use up the reserve.
bool is_paced(const SpaceReserve::Request& request, Instant now, std::uint64_t free_bytes) {
  constexpr std::int64_t kUnpacedNs = 250 * kMillisecond;
  return now - request.since >= kUnpacedNs && request.bytes <= free_bytes / 2;
}

}  // namespace

SpaceReserve::SpaceReserve(io::Host& host, std::string path, std::uint64_t bytes, std::uint64_t more_bytes)
    : host_(host), path_(std::move(path)), bytes_(bytes), bytes_max_(bytes + more_bytes) {
  io::bind<&SpaceReserve::on_op>(op_, this);
}

void SpaceReserve::ask(Request& request, std::uint64_t bytes, io::FileId file) {
  RQ_CHECK(std::find(waiting_.begin(), waiting_.end(), &request) == waiting_.end());
  request.file = file;
  request.bytes = whole_blocks(std::max<std::uint64_t>(bytes, 1));
  note_wait(request, host_.clock.now());
  waiting_.push_back(&request);
  if (!answering_) serve();
}

void SpaceReserve::note_wait(Request& request, Instant now) {
  request.since = std::min(request.since, now);
  if (patient_ && now - request.since >= kOverdueNs && !std::exchange(request.overdue, true)) ++overdue_;
}

void SpaceReserve::forget(Request& request) {
  RQ_CHECK(!request.overdue || overdue_ > 0);
  if (std::exchange(request.overdue, false)) --overdue_;
  request.since = Instant::never();
  const auto found = std::find(waiting_.begin(), waiting_.end(), &request);
  if (found == waiting_.end()) return;
  if (static_cast<std::size_t>(found - waiting_.begin()) < served_) --served_;
  waiting_.erase(found);
}

void SpaceReserve::set_patient(bool patient) {
  patient_ = patient;
  serve();
}

void SpaceReserve::load() {
  if (looked_ || op_.in_flight) return;
  step_ = Step::measure;
  host_.disk.usage(op_, parent_of(path_), usage_);
}

void SpaceReserve::hold(Now now, std::uint64_t free_bytes, bool room) {
  free_ = free_bytes;
  serve();  // With less free, a request may no longer be paced.
  if (op_.in_flight || !looked_) return load();
  awaited_ = 0;
  if (!waiting_.empty()) return help_waiting();
  if (held_ == bytes_) return;
  if (!promised_) {
    if (!room || now.mono < next_) return;
    next_ = now.mono + kRetryNs;
    making_ = true;
    return open(Step::make);
  }
  // Not all that is free on a file system can be had.
  const std::uint64_t more = std::min(bytes_ - held_, free_bytes / 2 / kBlockBytes * kBlockBytes);
  if (more > 0) resize(Step::take, held_ + more);
}

// A write may need the reserve and the free space together.
void SpaceReserve::help_waiting() {
  const std::uint64_t least = (*std::ranges::min_element(waiting_, {}, &Request::bytes))->bytes;
  const std::uint64_t wanted = least + kForOpening;
  if (least > free_ && wanted > held_ && wanted - held_ <= std::min(missing(), free_ - free_ / 8))
    return resize(Step::take, wanted);
  // Paced writes still get their bytes, because at a quota those are what they lack.
  std::uint64_t given = 0;
  for (const Request* request : waiting_) (given + request->bytes + kForOpening <= held_ ? given : awaited_) += request->bytes;
  served_ = waiting_.size();
  given > 0 ? resize(Step::give, held_ - given) : nothing(Step::again);
}

void SpaceReserve::open(Step step) {
  step_ = step;
  host_.disk.open(op_, path_, step == Step::make ? io::OpenMode::append : io::OpenMode::rewrite);
}

void SpaceReserve::resize(Step step, std::uint64_t bytes) {
  step_ = step;
  host_.disk.reserve(op_, file_, bytes);
}

void SpaceReserve::nothing(Step step) {
  step_ = step;
  host_.disk.barrier(op_, {});
}

void SpaceReserve::on_op(io::Op& op) {
  switch (step_) {
    case Step::measure:
      free_ = op.error ? 0 : usage_.available;
      if (!op.error) bytes_ = std::clamp(usage_.total / kVolumeParts / kBlockBytes * kBlockBytes, bytes_, bytes_max_);
      open(Step::find);
      break;
    case Step::find:
    case Step::make:
      on_open(op);
      break;
    case Step::look:
    case Step::take:
      on_taken(op);
      break;
    case Step::sync:
      if (std::exchange(named_, true)) break;
      step_ = Step::sync_name;
      host_.disk.sync_dir(op_, parent_of(path_));
      break;
    case Step::sync_name:
      break;
    case Step::give:
      RQ_SOMETIMES(true, "reserve: a write on a full volume gets space");
      held_ = op.value;
      if (!op.error) answer(true);  // or somebody was faster: it gets some more
      served_ = 0;
      break;
    case Step::refuse:
      answer(false);
      break;
    case Step::again:
      answer(true);
      break;
  }
  if (!op_.in_flight) serve();
}

void SpaceReserve::on_open(const io::Op& op) {
  if (!op.error) {
    file_ = op.file();
    return resize(Step::look, bytes_);
  }
  looked_ = true;
  making_ = false;
  if (op.error.code == io::Errc::not_found || op.error.code == io::Errc::no_space) return;
  unavailable(op.error);
}

void SpaceReserve::on_taken(const io::Op& op) {
  const bool grown = op.value > held_;
  looked_ = true;
  making_ = false;
  held_ = op.value;
  promised_ = held_ > 0 || op.error.code == io::Errc::no_space;
  if (held_ == bytes_) said_given_ = said_used_up_ = false;
  if (!promised_) unavailable(op.error);
  if (!grown) return;
  step_ = Step::sync;
  const io::BarrierFile file{file_, io::Durability::full};
  host_.disk.barrier(op_, {&file, 1});
}

bool SpaceReserve::can_serve(const Request& request) const { return request.bytes + (patient_ ? kForOpening : 0) <= held_; }

// Whoever needs more than there is waits, or is refused.
void SpaceReserve::serve() {
  if (op_.in_flight || waiting_.empty()) return;
  if (!looked_) return load();
  const auto fits = [this](const Request* each) { return can_serve(*each); };
  const auto is_due = [&](const Request* each) { return fits(each) && !(patient_ && is_paced(*each, host_.clock.now(), free_)); };
  const auto next = std::ranges::find_if(waiting_, is_due);
  if (patient_ && next != waiting_.end()) std::rotate(waiting_.begin(), next, next + 1);  // I2
  const Request& request = *waiting_.front();
  if (patient_ ? next != waiting_.end() : can_serve(request)) {
    if (!std::exchange(said_given_, true))
      host_.log.log(io::Level::warn, "reserve_given_back", fmt::format("bytes={} left={}", request.bytes, held_ - request.bytes));
    served_ = 1;
    step_ = Step::give;
    if (request.file != io::FileId::none) return host_.disk.hand_over(op_, file_, request.file, request.bytes);
    return host_.disk.reserve(op_, file_, held_ - request.bytes);
  }
  if (patient_) {
    if (!std::ranges::all_of(waiting_, fits) && !std::exchange(said_used_up_, true))
      host_.log.log(io::Level::error, "reserve_used_up", fmt::format("waiting={}", waiting_.size()));
    return;
  }
  served_ = 1;
  nothing(Step::refuse);
}

void SpaceReserve::answer(bool given) {
  answering_ = true;
  while (served_ > 0) {
    Request& request = *waiting_.front();
    waiting_.erase(waiting_.begin());
    --served_;
    request.answered(request.self, given);
  }
  answering_ = false;
}

void SpaceReserve::unavailable(const io::Error& error) {
  if (std::exchange(said_unavailable_, true)) return;
  const std::string reason = error ? describe(error) : "not supported by the file system";
  host_.log.log(io::Level::warn, "reserve_unavailable", fmt::format("reason={}", json_quoted(reason)));
}

}  // namespace rq::storage
