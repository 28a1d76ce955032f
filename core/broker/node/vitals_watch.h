// Notices and logs the faults of a Broker that make no call fail: a disk that hangs, timestamps in the future, a discovery that
// has stopped polling, a saturated event loop, and a volume that came back empty. It only reports, and refuses nothing.
//
//  I1 The Broker is stalled once its disk has made no progress for kStallNs, and until it has been free of that for kRecoveryNs.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/broker/node/loop_load.h"
#include "core/broker/node/watched_disk.h"
#include "core/queue/api/engine.h"
#include "core/wire/broker_status.h"

namespace rq::broker {

class VitalsWatch {
 public:
  static constexpr std::int64_t kStallNs = 3 * kSecond, kRecoveryNs = 10 * kSecond, kUnhealthyNs = 20 * kSecond;
  static constexpr std::int64_t kAheadNs = 60 * kSecond;  // A smaller step of the clock does no harm.
  static constexpr std::int64_t kTimestampsEveryNs = 10 * kSecond;
  static constexpr std::int64_t kUnpolledNs = 15 * kSecond;
  static constexpr std::int64_t kLossNs = 3'600 * kSecond;  // An empty volume is reported for so long.

  VitalsWatch(io::LogSink& log, const WatchedDisk& disk, queue::Engine& engine, const LoopLoad& loop)
      : log_(log), disk_(disk), engine_(engine), loop_(loop) {}

  void expire(Now now);  // in every turn, once the Broker serves
  Instant next_deadline() const;
  void on_poll(std::string_view discovery_header);  // of the registry; the header is empty if the request has none

  wire::Vitals vitals() const;
  bool stalled() const { return stalled_at_.has_value(); }
  std::int64_t waited_ns() const;  // for progress of the disk
  std::uint64_t committing_bytes() const { return disk_.committing_bytes(); }
  bool unhealthy() const { return hung_ && waited_ns() >= slowness::limit_for_commit(kUnhealthyNs, committing_bytes()); }
  bool unpolled() const { return polled_at_ && now_ - *polled_at_ >= kUnpolledNs; }  // by a discovery that once did

 private:
  void look_at_disk();
  void look_at_timestamps(WallTime now);

  io::LogSink& log_;
  const WatchedDisk& disk_;
  queue::Engine& engine_;
  LoopLoad loop_;
  bool begun_ = false, hung_ = false;
  Instant now_{}, timestamps_at_{};
  Instant recovered_at_ = Instant::never();
  std::optional<Instant> stalled_at_, polled_at_, returned_empty_at_;
  wire::Vitals timestamps_;  // what the last look at them found
};

}  // namespace rq::broker
