#include "core/broker/node/vitals_watch.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/hex.h"

namespace rq::broker {

void VitalsWatch::expire(Now now) {
  begun_ = true;
  now_ = now.mono;
  look_at_disk();
  loop_.look(now_);
  if (now_ >= timestamps_at_) look_at_timestamps(now.wall);
}

Instant VitalsWatch::next_deadline() const {
  const Instant since = disk_.waiting_since();
  return !begun_ || hung_ || since == Instant::never() ? recovered_at_ : std::min(recovered_at_, since + kStallNs);
}

std::int64_t VitalsWatch::waited_ns() const { return now_ - std::min(now_, disk_.waiting_since()); }

void VitalsWatch::look_at_disk() {
  if (const bool hung = waited_ns() >= kStallNs; hung != hung_) {
    hung_ = hung;
    engine_.set_disk_hung(hung);
    recovered_at_ = hung ? Instant::never() : now_ + kRecoveryNs;
  }
  if (hung_ && !stalled_at_) {
    stalled_at_ = now_;
    log_.log(io::Level::warn, "storage_stalled",
             fmt::format(R"(reason="the disk has made no progress for {} s")", waited_ns() / kSecond));
  }
  if (!stalled_at_ || now_ < recovered_at_) return;
  log_.log(io::Level::info, "storage_resumed", fmt::format("stalled_seconds={}", (now_ - *stalled_at_) / kSecond));
  stalled_at_.reset();
  recovered_at_ = Instant::never();
}

void VitalsWatch::look_at_timestamps(WallTime now) {
  timestamps_at_ = now_ + kTimestampsEveryNs;
  const queue::Engine::Stamped ahead = engine_.stamped_after({now.ns + kAheadNs});
  const auto seconds = static_cast<std::uint64_t>(ahead.topics == 0 ? 0 : (ahead.latest.ns - now.ns) / kSecond);
  if (ahead.topics > timestamps_.topics_ahead)
    log_.log(io::Level::warn, "timestamps_ahead",
             fmt::format(R"(topics={} topic={} seconds={} reason="the clock was ahead, or is behind now")", ahead.topics,
                         ahead.topic, seconds));
  timestamps_ = {.topics_ahead = ahead.topics, .ahead_seconds = seconds, .ahead_topic = std::string(ahead.topic)};
}

// Only discovery sends the header, so a request by hand is no poll.
void VitalsWatch::on_poll(std::string_view discovery_header) {
  if (!discovery_header.empty()) polled_at_ = now_;
  if (returned_empty_at_ || discovery_header != hex16(engine_.start_id())) return;
  returned_empty_at_ = now_;
  log_.log(io::Level::error, "returned_empty",
           R"(reason="discovery knew this Broker with Topics, but this start found no data; check the mount of its volume")");
}

wire::Vitals VitalsWatch::vitals() const {
  wire::Vitals out = timestamps_;
  if (stalled_at_) out.stalled_seconds = static_cast<std::uint64_t>((now_ - *stalled_at_) / kSecond);
  out.disk_wait_seconds = static_cast<std::uint64_t>(waited_ns() / kSecond);
  out.recent_sync_us = disk_.recent_sync_us();
  out.sync_age_seconds = disk_.sync_age_seconds();
  out.returned_empty = returned_empty_at_ && now_ - *returned_empty_at_ < kLossNs;
  out.loop_cpu_us = loop_.time().total_us();
  out.loop_busy_percent = loop_.busy_percent();
  out.advised_io_threads = loop_.advised_io_threads();
  return out;
}

}  // namespace rq::broker
