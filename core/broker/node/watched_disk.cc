#include "core/broker/node/watched_disk.h"

#include <algorithm>
#include <utility>

namespace rq::broker {

void WatchedDisk::append(io::Op& op, io::FileId file, std::span<const ConstBuf> pieces) {
  std::uint64_t bytes = 0;
  for (const ConstBuf piece : pieces) bytes += piece.size();
  disk_.append(watch_write(op, file, bytes), file, pieces);
}

void WatchedDisk::rewrite(io::Op& op, io::FileId file, std::uint64_t at, ConstBuf bytes) {
  disk_.rewrite(watch_write(op, file, bytes.size()), file, at, bytes);
}

void WatchedDisk::barrier(io::Op& op, std::span<const io::BarrierFile> files) {
  std::uint64_t bytes = 0;
  for (const io::BarrierFile& each : files) {
    if (const auto written = unsynced_.extract(each.file)) bytes += written.mapped();
  }
  bytes = std::max(bytes, std::exchange(written_bytes_, 0));
  const bool small = bytes <= kSampleBytesMax && files.size() <= kSampleFilesMax;
  disk_.barrier(watch(op, small ? Kind::small_barrier : Kind::large_barrier, bytes), files);
}

void WatchedDisk::close(io::Op& op, io::FileId file) {
  unsynced_.erase(file);
  disk_.close(watch(op), file);
}

io::Op& WatchedDisk::watch_write(io::Op& op, io::FileId file, std::uint64_t bytes) {
  written_bytes_ += bytes;
  if (bytes >= kSampleBytesMax / 4) unsynced_[file] += bytes;
  return watch(op, Kind::other, bytes);
}

io::Op& WatchedDisk::watch(io::Op& op, Kind kind, std::uint64_t bytes) {
  if (free_.empty()) free_.push_back(calls_.emplace_back());
  Call& call = free_.back();
  free_.pop_back();
  call.disk = this;
  call.done = std::exchange(op.done, &WatchedDisk::on_done);
  call.self = std::exchange(op.self, &call);
  call.kind = kind;
  call.bytes = bytes;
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
  if (call.bytes > kSampleBytesMax) large_ended_at_ = now;
  if (call.kind == Kind::small_barrier && call.began >= large_ended_at_) second_.add(now - call.began);
  if (call.kind == Kind::small_barrier && !second_.empty() && now - sampled_at_ >= kSecond) {
    if (now - sampled_at_ > kSamplesLastNs) samples_.clear();
    if (samples_.size() == kSamples) samples_.pop_back();
    samples_.push_front({now, std::exchange(second_, {}).median_ns()});
    sampled_at_ = now;
  }
  running_.erase(running_.iterator_to(call));
  free_.push_back(call);
}

std::uint64_t WatchedDisk::recent_sync_us() const {
  if (samples_.size() < kSamplesMin || turn_.now().mono - sampled_at_ > kSamplesLastNs) return 0;
  std::vector<std::int64_t> medians;
  medians.reserve(samples_.size());
  for (const Sample& sample : samples_) medians.push_back(sample.ns);
  return static_cast<std::uint64_t>(slowness::median_of_seconds(std::move(medians)) / kMicrosecond);
}

std::uint64_t WatchedDisk::sync_age_seconds() const {
  return recent_sync_us() == 0 ? 0 : static_cast<std::uint64_t>((turn_.now().mono - samples_[kSamplesMin - 1].at) / kSecond);
}

// A write and its barrier can run together, and their bytes are the same ones.
std::uint64_t WatchedDisk::committing_bytes() const {
  std::uint64_t writing = 0, syncing = 0;
  for (const Call& call : running_) (call.kind == Kind::other ? writing : syncing) += call.bytes;
  return std::max(writing, syncing);
}

}  // namespace rq::broker
