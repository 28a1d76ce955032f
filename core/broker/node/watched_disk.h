// The disk port of the engine. It passes every call on, and knows since when the disk has made no progress and how long its syncs
// take. A publish can wait for any kind of call, such as the creation of its Topic's directory, so all of them are watched.
//
//  I1 Progress is the end of a barrier or of the oldest call. Other calls may end in the page cache while the device hangs.
//  I2 So one long call beside commits that go on, such as the sync of a compaction, is no lack of progress.
#pragma once

#include <boost/intrusive/list.hpp>
#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "core/base/slowness.h"
#include "core/io/turn.h"

namespace rq::broker {

class WatchedDisk final : public io::Disk {
 public:
  // The barriers of a second are one sample, without those that sync many bytes or files, or wait beside such a call. Samples
  // outlast the longest pause of a proxy, so a Broker that is avoided as slow still says so.
  static constexpr std::size_t kSamples = 15, kSamplesMin = 8, kSampleFilesMax = 4;
  static constexpr std::uint64_t kSampleBytesMax = 1 << 20;
  static constexpr std::int64_t kSamplesLastNs = 600 * kSecond;

  WatchedDisk(io::Disk& disk, const io::Turn& turn) : disk_(disk), turn_(turn) {}
  WatchedDisk(const WatchedDisk&) = delete;

  Instant waiting_since() const { return running_.empty() ? Instant::never() : progress_at_; }
  std::uint64_t recent_sync_us() const;    // the median of the samples; 0 if they are too few or too old
  std::uint64_t sync_age_seconds() const;  // of the latest kSamplesMin samples
  std::uint64_t committing_bytes() const;  // that the running calls write or sync

  void append(io::Op& op, io::FileId file, std::span<const ConstBuf> pieces) override;
  void rewrite(io::Op& op, io::FileId file, std::uint64_t at, ConstBuf bytes) override;
  void barrier(io::Op& op, std::span<const io::BarrierFile> files) override;
  void open(io::Op& op, std::string_view path, io::OpenMode mode) override { disk_.open(watch(op), path, mode); }
  void close(io::Op& op, io::FileId file) override;
  void read(io::Op& op, io::FileId file, std::uint64_t at, MutBuf out) override { disk_.read(watch(op), file, at, out); }
  void truncate(io::Op& op, io::FileId file, std::uint64_t bytes) override { disk_.truncate(watch(op), file, bytes); }
  void rename(io::Op& op, std::string_view from, std::string_view to) override { disk_.rename(watch(op), from, to); }
  void unlink(io::Op& op, std::string_view path) override { disk_.unlink(watch(op), path); }
  void make_dir(io::Op& op, std::string_view path) override { disk_.make_dir(watch(op), path); }
  void remove_dir(io::Op& op, std::string_view path) override { disk_.remove_dir(watch(op), path); }
  void stat(io::Op& op, std::string_view path, bool follow, io::Stat& out) override { disk_.stat(watch(op), path, follow, out); }
  void list(io::Op& op, std::string_view dir, std::vector<io::DirEntry>& out) override { disk_.list(watch(op), dir, out); }
  void sync_dir(io::Op& op, std::string_view dir) override { disk_.sync_dir(watch(op), dir); }
  void lock(io::Op& op, std::string_view path, io::LockKind kind) override { disk_.lock(watch(op), path, kind); }
  void reserve(io::Op& op, io::FileId file, std::uint64_t bytes) override { disk_.reserve(watch(op), file, bytes); }
  void hand_over(io::Op& op, io::FileId from, io::FileId to, std::uint64_t bytes) override {
    disk_.hand_over(watch(op), from, to, bytes);
  }
  void usage(io::Op& op, std::string_view path, io::DiskUsage& out) override { disk_.usage(watch(op), path, out); }

 private:
  enum class Kind : std::uint8_t { other, small_barrier, large_barrier };
  // It stands in for the machine of an Op in flight.
  struct Call : boost::intrusive::list_base_hook<> {
    WatchedDisk* disk = nullptr;
    decltype(io::Op::done) done = nullptr;
    void* self = nullptr;
    Kind kind = Kind::other;
    Instant began{};
    std::uint64_t bytes = 0;
  };
  struct Sample {
    Instant at;
    std::int64_t ns = 0;
  };

  io::Op& watch(io::Op& op, Kind kind = Kind::other, std::uint64_t bytes = 0);
  io::Op& watch_write(io::Op& op, io::FileId file, std::uint64_t bytes);
  static void on_done(io::Op& op) noexcept;
  void end(Call& call);

  io::Disk& disk_;
  const io::Turn& turn_;
  std::deque<Call> calls_;                       // as many as were ever in flight together
  boost::intrusive::list<Call> running_, free_;  // the oldest first
  Instant progress_at_{}, sampled_at_{}, large_ended_at_{};
  std::uint64_t written_bytes_ = 0;               // since the last barrier
  std::map<io::FileId, std::uint64_t> unsynced_;  // of large writes, since the barrier of another file may come before their own
  slowness::Second second_;
  std::deque<Sample> samples_;  // the newest first
};

}  // namespace rq::broker
