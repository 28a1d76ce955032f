// The bootstrap window: how far back a new durable Channel starts, and so how long finished messages stay on disk.
//
// A Broker that follows discovery counts the window back from the last complete answer, because a Channel that exists on another
// Broker may have been missing from everything it has heard since then.
//
//  I1 The extension is at most kExtensionNs, and all of that until the first complete answer. Downtime does not count.
//  I2 While the volume is short of space, garbage collection ignores the extension. A new Channel still gets what is left of it.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/time.h"

namespace rq::queue {

class BootstrapWindow {
 public:
  static constexpr std::int64_t kExtensionNs = 3'600 * kSecond;

  BootstrapWindow(std::uint64_t seconds, bool extends);

  // `newest_message`: when the newest stored message was published. It stands for the time at which the Broker went down.
  void open(Now now, std::optional<WallTime> newest_message);
  void set_extends(bool extends, Instant now);  // The Broker begins or ceases to follow discovery.
  bool extends() const { return extends_; }
  void on_complete_answer(Instant dated) { complete_ = dated; }
  void set_disk_short(bool is_short) { disk_short_ = is_short; }

  std::int64_t configured_ns() const { return window_ns_; }
  WallTime for_new_channel(Now now) const { return {now.wall.ns - window_ns_ - extension_ns(now)}; }
  WallTime for_collection(Now now) const { return disk_short_ ? WallTime{now.wall.ns - window_ns_} : for_new_channel(now); }
  // Messages that an unknown Channel may need are no longer kept.
  bool extension_ended(Now now) const;
  // There is no recent complete answer, and messages are still kept for the Channels that this Broker may therefore not know.
  bool awaits_answer(Now now) const;

 private:
  std::int64_t extension_ns(Now now) const;

  const std::int64_t window_ns_;
  bool extends_;
  bool disk_short_ = false;
  Instant opened_ = Instant::never();  // or when it began to extend, if that was later
  std::int64_t downtime_ns_ = 0;
  std::optional<Instant> complete_;
};

}  // namespace rq::queue
