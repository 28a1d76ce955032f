// Looks at the volume once a second and says whether publishing must wait. Between the two watermarks the last answer holds, but
// pressure also ends after a minute with a margin before both thresholds, since other files may keep the usage there for good. A
// failed reading counts as pressure. What is missing of the reserve (core/storage/write/space_reserve.h) is not free for
// publishing: here it counts as used until the reserve is whole again. Writers that could fill the volume within that second
// bring the next reading forward, so that they are throttled before they meet its end.
//
// A volume can also refuse writes while it has free bytes, for lack of inodes or at a quota. Publishes are then refused too, but
// pressure() stays false, because nothing may be deleted for that.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "core/config/config.h"
#include "core/io/ports.h"
#include "core/queue/api/requests.h"

namespace rq::broker {

// floor((total - available) * 100 / total); 100 for an empty total.
std::uint64_t used_percent(const io::DiskUsage& usage);
// What publishers have of this volume while so much of the reserve is missing.
io::DiskUsage beside_reserve(const io::DiskUsage& usage, std::uint64_t missing);
// What holds after this reading, given what held before it.
bool pressure_after(const io::DiskUsage& usage, bool before, const Config::Storage& storage);
// How many more bytes may come into use before pressure starts; 0 when it holds.
std::uint64_t bytes_until_pressure(const io::DiskUsage& usage, const Config::Storage& storage);
// How many bytes must become free to be below the low watermark and above the minimum of free space. That minimum gets the
// same margin as lies between the watermarks, so that space is freed before publishes are refused.
std::uint64_t bytes_short(const io::DiskUsage& usage, const Config::Storage& storage);

class DiskGuard {
 public:
  static constexpr std::int64_t kPeriodNs = kSecond;
  static constexpr std::int64_t kHastePeriodNs = 10 * kMillisecond;  // of readings that were brought forward
  static constexpr std::int64_t kReliefNs = 60 * kSecond;            // of readings with a margin, which end the pressure

  DiskGuard(io::Host& host, const Config::Storage& storage);

  // The data directory exists. Each call starts a new reading, and known() waits for it. Earlier pressure does not count, so the
  // grace before an eviction begins only when consumers can connect.
  void begin() { begun_ = true, pressure_ = false, readings_ = 0, next_at_ = {}; }
  bool known() const { return readings_ > 0; }  // a first reading is there, good or bad
  bool failed() const { return failed_; }       // the latest reading failed
  bool pressure() const { return pressure_; }
  std::string_view key() const;  // the setting that a lack of space is measured against; empty if none is the cause
  void set_write_overdue(bool overdue, Now now);
  bool starved() const { return starved_; }              // A write is overdue, and the free bytes do not explain it.
  const io::DiskUsage& usage() const { return usage_; }  // of the latest good reading
  // Once after each reading.
  bool take_reading() { return std::exchange(fresh_, false); }
  // Pressure has lasted so long that the oldest segments go (protective eviction); not on the word of a reading that failed.
  bool eviction_due(Now now) const;
  queue::VolumeRoom room_for_copies(std::uint64_t max_message_bytes) const;
  // After a start under pressure, it has to be told once what earlier processes have redriven since the last publish.
  bool lacks_redrives() const { return lacks_redrives_ && !failed_; }
  void recall_redrives(std::uint64_t bytes);
  Instant pressure_since() const { return pressure_since_; }
  // That many bytes more in use would be no pressure either, or are next to nothing on a volume of this size.
  bool room_for_reserve(std::uint64_t bytes) const;
  // settle() may have something to do; asked first, since it is called every turn.
  bool ready(Now now) const {
    return begun_ && !op_.in_flight && (now.mono >= next_at_ || now.mono - last_at_ >= kHastePeriodNs);
  }
  // `appended_bytes`: what this process has written since its start; `missing`: of the reserve; `charges`: answered_charges().
  void settle(Now now, std::uint64_t appended_bytes, std::uint64_t missing, std::uint64_t charges);
  std::uint64_t charges_max() const { return charges_max_; }  // for Gates; unlimited without storage.min_free_bytes
  void set_aside(std::uint64_t bytes);  // A new reserve takes these from what the latest reading found free.
  void end() { begun_ = false; }
  Instant next_deadline() const { return begun_ && !op_.in_flight ? next_at_ : Instant::never(); }

 private:
  void on_usage(io::Op& op);
  bool relieved(const io::DiskUsage& free, Instant now);

  io::Host& host_;
  const Config::Storage& storage_;
  io::Op op_;
  io::DiskUsage reading_, usage_;
  bool begun_ = false, failed_ = false, pressure_ = false, fresh_ = false, lacks_redrives_ = true;
  bool starved_ = false;
  Instant pressure_since_{};
  Instant explained_until_{};                // A write that has waited under pressure is repeated by then.
  Instant margin_since_ = Instant::never();  // Every reading since then has been good, and has had the margin.
  std::uint64_t free_at_pressure_ = 0;
  std::uint64_t readings_ = 0;
  Instant next_at_{}, last_at_{};
  std::uint64_t appended_ = 0;  // when the latest reading began
  std::uint64_t missing_ = 0;   // the same
  std::uint64_t charges_ = 0;   // the same
  std::uint64_t charges_max_ = UINT64_MAX;
  std::uint64_t haste_bytes_ = UINT64_MAX;  // so many more bring the next one forward
};

}  // namespace rq::broker
