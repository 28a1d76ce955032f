#include "core/broker/node/disk_guard.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/probe.h"

namespace rq::broker {

std::uint64_t used_percent(const io::DiskUsage& usage) {
  if (usage.total == 0) return 100;
  const std::uint64_t used = usage.total - std::min(usage.available, usage.total);
  __extension__ using Wide = unsigned __int128;
  return static_cast<std::uint64_t>(static_cast<Wide>(used) * 100 / usage.total);
}

io::DiskUsage beside_reserve(const io::DiskUsage& usage, std::uint64_t missing) {
  return {usage.total, usage.available - std::min(missing, usage.available)};
}

bool pressure_after(const io::DiskUsage& usage, bool before, const Config::Storage& storage) {
  const std::uint64_t used = used_percent(usage);
  const bool short_of_space = usage.available <= storage.min_free_bytes;
  if (used >= storage.disk_high_watermark_percent || short_of_space) return true;
  return before && used >= storage.disk_low_watermark_percent;
}

std::uint64_t bytes_until_pressure(const io::DiskUsage& usage, const Config::Storage& storage) {
  if (usage.available <= storage.min_free_bytes) return 0;
  const std::uint64_t free = usage.available - storage.min_free_bytes;
  __extension__ using Wide = unsigned __int128;
  const auto most = static_cast<std::uint64_t>(static_cast<Wide>(usage.total) * storage.disk_high_watermark_percent / 100);
  const std::uint64_t used = usage.total - std::min(usage.available, usage.total);
  return used >= most ? 0 : std::min(free, most - used);
}

std::uint64_t bytes_short(const io::DiskUsage& usage, const Config::Storage& storage) {
  const std::uint64_t percent = usage.total / 100;
  const std::uint64_t usable = usage.total - std::min(usage.total, storage.min_free_bytes);
  const std::uint64_t margin =
      std::min(percent * (storage.disk_high_watermark_percent - storage.disk_low_watermark_percent), usable / 4);
  const std::uint64_t wanted = std::max(storage.min_free_bytes + margin, percent * (100 - storage.disk_low_watermark_percent));
  return wanted - std::min(wanted, usage.available);
}

DiskGuard::DiskGuard(io::Host& host, const Config::Storage& storage) : host_(host), storage_(storage) {
  io::bind<&DiskGuard::on_usage>(op_, this);
}

void DiskGuard::settle(Now now, std::uint64_t appended_bytes, std::uint64_t missing, std::uint64_t charges) {
  if (!ready(now)) return;
  if (now.mono < next_at_ && charges - charges_ <= (charges_max_ - charges_) / 4) {
    const std::uint64_t since = appended_bytes - appended_;
    if (since == 0 || pressure_) return;
    if (since < haste_bytes_) return;
  }
  appended_ = appended_bytes;
  missing_ = missing;
  charges_ = charges;
  last_at_ = now.mono;
  next_at_ = now.mono + kPeriodNs;
  host_.disk.usage(op_, storage_.data_path, reading_);
}

void DiskGuard::set_aside(std::uint64_t bytes) {
  missing_ += bytes;
  if (charges_max_ > charges_) charges_max_ -= std::min(bytes, charges_max_ - charges_);
}

void DiskGuard::set_write_overdue(bool overdue, Now now) {
  if (pressure_) explained_until_ = now.mono + 2 * kPeriodNs;
  const bool starved = overdue && now.mono >= explained_until_;
  if (std::exchange(starved_, starved) == starved || pressure_) return;
  RQ_SOMETIMES(starved, "broker.write_overdue_with_free_bytes");
  constexpr std::string_view kReason = R"( reason="a write has waited 5 s for space; check the volume's inodes and quotas")";
  host_.log.log(
      starved ? io::Level::warn : io::Level::info, starved ? "disk_pressure_on" : "disk_pressure_off",
      fmt::format("used_percent={} available={} failed=false{}", used_percent(usage_), usage_.available, starved ? kReason : ""));
}

std::string_view DiskGuard::key() const {
  if (failed_ || starved_) return {};
  const io::DiskUsage free = beside_reserve(usage_, missing_);
  if (!pressure_ || free.available <= storage_.min_free_bytes) return "storage.min_free_bytes";
  return used_percent(free) >= storage_.disk_high_watermark_percent ? "storage.disk_high_watermark_percent"
                                                                    : "storage.disk_low_watermark_percent";
}

bool DiskGuard::eviction_due(Now now) const {
  if (!pressure_ || failed_ || !storage_.protective_eviction_enabled) return false;
  const auto grace = static_cast<std::int64_t>(std::min<std::uint64_t>(storage_.disk_pressure_grace_seconds, 1ull << 33));
  return now.mono - pressure_since_ >= grace * kSecond;
}

// Moves may use a quarter of the space behind the threshold of pressure, or a backlog that has reached it could never become
// letters. Redrives may use half of what was free when the pressure began.
//
// With eviction, no copy may cause pressure, and a margin is left for indexes and publishes. Letters give their space back by
// whole segments, so moves leave a redrive the room for one. On a small volume they still get half of the space.
queue::VolumeRoom DiskGuard::room_for_copies(std::uint64_t max_message_bytes) const {
  if (failed_) return {.move_bytes = 0, .redrive_bytes = 0};
  const std::uint64_t free = beside_reserve(usage_, missing_).available;
  const auto above = [free](std::uint64_t floor) { return free - std::min(free, floor); };
  const std::uint64_t usable = bytes_until_pressure({usage_.total, usage_.total}, storage_), threshold = usage_.total - usable;
  if (!storage_.protective_eviction_enabled)
    return {.move_bytes = above(threshold - threshold / 4),
            .redrive_bytes = pressure_ ? above(free_at_pressure_ / 2) : UINT64_MAX};
  if (pressure_) return {.move_bytes = 0, .redrive_bytes = 0};
  const std::uint64_t floor = threshold + usable / 32;
  const std::uint64_t for_redrive = std::min(std::min(storage_.max_segment_bytes, usable) + max_message_bytes, usable / 2);
  return {.move_bytes = above(floor + for_redrive), .redrive_bytes = above(floor), .utmost_bytes = above(floor)};
}

// Before those copies, moves may have taken a quarter of what was free when the pressure began.
void DiskGuard::recall_redrives(std::uint64_t bytes) {
  lacks_redrives_ = false;
  if (bytes == 0) return;
  const std::uint64_t threshold = usage_.total - bytes_until_pressure({usage_.total, usage_.total}, storage_);
  free_at_pressure_ = std::max(free_at_pressure_, std::min(threshold, (free_at_pressure_ + bytes) / 3 * 4));
}

bool DiskGuard::room_for_reserve(std::uint64_t bytes) const {
  constexpr std::uint64_t kLittle = 32;  // parts of the volume
  if (failed_) return false;
  if (bytes <= usage_.total / kLittle) return true;
  if (pressure_ || usage_.available < bytes) return false;
  return !pressure_after({usage_.total, usage_.available - bytes}, false, storage_);
}

// The margin is one percent of the volume.
bool DiskGuard::relieved(const io::DiskUsage& free, Instant now) {
  const bool has_margin = !failed_ && bytes_until_pressure(free, storage_) >= std::max<std::uint64_t>(free.total / 100, 1);
  margin_since_ = has_margin ? std::min(margin_since_, now) : Instant::never();
  return has_margin && now - margin_since_ >= kReliefNs;
}

void DiskGuard::on_usage(io::Op& op) {
  ++readings_;
  fresh_ = true;
  failed_ = static_cast<bool>(op.error);
  if (!failed_) usage_ = reading_;
  const io::DiskUsage free = beside_reserve(usage_, missing_);
  haste_bytes_ = bytes_until_pressure(free, storage_) / 2;
  // Directories, index files and partly filled blocks are in no charge.
  const std::uint64_t chargeable = free.available - std::min(free.available, storage_.min_free_bytes / 8);
  if (storage_.min_free_bytes > 0) charges_max_ = charges_ + std::min(chargeable, UINT64_MAX - charges_);
  const bool before = pressure_;
  const bool relief = relieved(free, host_.clock.now());
  pressure_ = failed_ || pressure_after(free, before && !relief, storage_);
  lacks_redrives_ = lacks_redrives_ && pressure_;
  if (pressure_ == before) return;
  if (pressure_) pressure_since_ = host_.clock.now();
  free_at_pressure_ = free.available;
  RQ_SOMETIMES(pressure_, "broker.disk_pressure");
  host_.log.log(pressure_ ? io::Level::warn : io::Level::info, pressure_ ? "disk_pressure_on" : "disk_pressure_off",
                fmt::format("used_percent={} available={} failed={}{}", used_percent(usage_), usage_.available, failed_,
                            pressure_ && !failed_ ? fmt::format(" key={}", key()) : ""));
}

}  // namespace rq::broker
