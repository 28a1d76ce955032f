#include "core/broker/node/watched_disk.h"

#include <algorithm>
#include <utility>

namespace rq::broker {

void WatchedDisk::append(io::Op& op, io::FileId file, std::span<const ConstBuf> pieces) {
  for (const ConstBuf piece : pieces) written_bytes_ += piece.size();
  disk_.append(watch(op), file, pieces);
}

void WatchedDisk::rewrite(io::Op& op, io::FileId file, std::uint64_t at, ConstBuf bytes) {
  written_bytes_ += bytes.size();
  disk_.rewrite(watch(op), file, at, bytes);
}

void WatchedDisk::barrier(io::Op& op, std::span<const io::BarrierFile> files) {
  const bool small = std::exchange(written_bytes_, 0) <= kSampleBytesMax && files.size() <= kSampleFilesMax;
  disk_.barrier(watch(op, small ? Kind::small_barrier : Kind::large_barrier), files);
}

io::Op& WatchedDisk::watch(io::Op& op, Kind kind) {
  if (free_.empty()) free_.push_back(calls_.emplace_back());
  Call& call = free_.back();
  free_.pop_back();
  call.disk = this;
  call.done = std::exchange(op.done, &WatchedDisk::on_done);
  call.self = std::exchange(op.self, &call);
  call.kind = kind;
  call.began = turn_.now().mono;
  if (running_.empty()) progress_at_ = call.began;
  running_.push_back(call);
  return op;
}

void WatchedDisk::on_done(io::Op& op) noexcept {
  Call& call = *static_cast<Call*>(op.self);
  op.done = call.done;
  op.self = call.self;
  call.disk->end(call);
  op.done(op);
}

void WatchedDisk::end(Call& call) {
  const Instant now = turn_.now().mono;
  if (call.kind != Kind::other || &call == &running_.front()) progress_at_ = now;
  if (call.kind == Kind::small_barrier && now - sampled_at_ >= kSecond) {
    if (now - sampled_at_ > kSamplesLastNs) sampled_ = 0;
    samples_us_[sampled_++ % kSamples] = static_cast<std::uint64_t>((now - call.began) / kMicrosecond);
    sampled_at_ = now;
  }
  running_.erase(running_.iterator_to(call));
  free_.push_back(call);
}

std::uint64_t WatchedDisk::recent_sync_us() const {
  if (sampled_ < kSamplesMin || turn_.now().mono - sampled_at_ > kSamplesLastNs) return 0;
  const std::span taken = std::span(samples_us_).first(std::min(sampled_, kSamples));
  std::vector<std::uint64_t> sorted(taken.begin(), taken.end());
  std::ranges::sort(sorted);
  return sorted[(sorted.size() - 1) / 2];
}

}  // namespace rq::broker
