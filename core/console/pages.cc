#include "core/console/pages.h"

#include <utility>

#include "core/codec/gzip.h"

namespace rq::console {
namespace {

constexpr int kPagesLevel = 3;  // half the time of the default for a tenth more bytes

}  // namespace

Pages::Pages(io::Host& host, std::size_t samples_max, std::string serial, std::uint64_t grace_seconds)
    : host_(host), snapshot_(samples_max, std::move(serial), grace_seconds), stamp_(snapshot_.stamp()) {
  op_.done = [](io::Op&) noexcept {};  // settle() comes next and looks
}

void Pages::take(Round round) {
  RQ_CHECK(!taking());
  next_round_ = std::move(round);
}

const Text* Pages::find(Form form) {
  const auto at = static_cast<std::size_t>(form);
  if (!texts_[at]) wanted_[at] = true;
  return texts_[at] ? &*texts_[at] : nullptr;
}

void Pages::settle() {
  if (op_.in_flight) return;
  if (job_) end_job();
  if (next_round_) {
    job_.emplace(Job{snapshot_, std::exchange(next_round_, std::nullopt), {}, {}, {}});
  } else {
    for (std::size_t at = 0; at < kForms && !job_ && known_; ++at)
      if (wanted_[at]) job_.emplace(Job{snapshot_, {}, static_cast<Form>(at), {}, {}});
    if (!job_) return;
  }
  host_.offload.run(
      op_,
      [](void* given) noexcept {
        Job& job = *static_cast<Job*>(given);
        if (job.round) {
          job.snapshot.take(std::move(*job.round));
          job.seen = job.snapshot.take_seen();
          return;
        }
        job.plain = job.snapshot.json(job.form);
        if (job.plain.size() >= kPackedBytesMin) job.packed = codec::gzip(job.plain, kPagesLevel);
      },
      &*job_);
}

void Pages::end_job() {
  if (job_->round) {
    texts_ = {};
    known_ = snapshot_.known();
    stamp_ = snapshot_.stamp();
    outdated_ = snapshot_.outdated();
    seen_ = std::move(job_->seen);
  } else {
    const auto at = static_cast<std::size_t>(job_->form);
    texts_[at] =
        Text{Slice::copy_of(std::as_bytes(std::span(job_->plain))), Slice::copy_of(std::as_bytes(std::span(job_->packed)))};
    wanted_[at] = false;
  }
  job_.reset();
}

}  // namespace rq::console
