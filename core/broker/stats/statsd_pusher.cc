#include "core/broker/stats/statsd_pusher.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/json_writer.h"
#include "core/broker/node/waiter.h"
#include "core/io/address_forms.h"

namespace rq::broker {
namespace {
constexpr std::int64_t kStatsdFindNs = 5 * kSecond;
}

StatsdPusher::StatsdPusher(io::Host& host, const Config& config, queue::Engine& engine)
    : host_(host), config_(config), engine_(engine) {
  io::bind<&StatsdPusher::on_done>(op_, this);
}

void StatsdPusher::begin() {
  if (!config_.metrics.statsd_address) return;
  lines_.emplace(config_);
  phase_ = Phase::starting;
  engine_.summary({}, make_waiter(WaiterKind::statsd, 0));
}

void StatsdPusher::end() {
  rest();
  phase_ = Phase::off;
}

void StatsdPusher::rest() {
  if (stream_ != io::StreamId::none) host_.net.close(std::exchange(stream_, io::StreamId::none));
  phase_ = Phase::resting;
}

void StatsdPusher::on_stats(queue::StatsDone& done, Now now) {
  if (phase_ == Phase::off) return;
  if (!done.outcome.ok()) return end();  // The storage has failed, and the process is about to end.
  if (phase_ == Phase::starting) {
    lines_->start_from(std::move(done.topics));
    push_at_ = now.mono + interval_ns();
    return rest();
  }
  lines_->begin(std::move(done.topics));
  packet_at_ = now.mono;
  phase_ = Phase::sending;
}

void StatsdPusher::on_done(io::Op& op) {
  const bool dialled = !op.error && stream_ == io::StreamId::none && op.tag == static_cast<std::uint64_t>(Phase::dialling);
  if (dialled) stream_ = op.stream();
  if (phase_ == Phase::off) return end();
  if (phase_ == Phase::sending) packet_.erase(0, op.error ? packet_.size() : op.value);
  if (!op.error) return;
  failed_ = true;
  if (!std::exchange(warned_, true))
    host_.log.log(
        io::Level::warn, "statsd_failed",
        fmt::format("address={} reason=\"{}\"", rq::json_quoted(*config_.metrics.statsd_address), io::errc_name(op.error.code)));
  if (phase_ != Phase::sending) rest();
}

void StatsdPusher::settle(Now now) {
  if (op_.in_flight) return;
  if (phase_ == Phase::resting && now.mono >= push_at_) {
    began_ = now.mono;
    push_at_ = push_at_ + ((now.mono - push_at_) / interval_ns() + 1) * interval_ns();
    failed_ = false;
    phase_ = Phase::finding;
    host_.net.look_up(op_, *config_.metrics.statsd_address, now.mono + kStatsdFindNs, addresses_);
  } else if (phase_ == Phase::finding) {
    phase_ = Phase::dialling;
    host_.net.connect(op_, std::string(io::kUdpForm) + addresses_.front(), now.mono + kStatsdFindNs);
  } else if (phase_ == Phase::dialling) {
    phase_ = Phase::asking;
    engine_.stats({}, {}, make_waiter(WaiterKind::statsd, 0), now);
  } else if (phase_ == Phase::sending) {
    send(now);
  }
  op_.tag = static_cast<std::uint64_t>(phase_);
}

void StatsdPusher::send(Now now) {
  if (packet_.empty()) {
    if (lines_->done()) {
      warned_ = failed_;
      return rest();
    }
    if (now.mono < packet_at_) return;
    packet_ = lines_->take_packet();
    const std::int64_t row_ns = std::max<std::int64_t>(0, interval_ns() - kSecond) / static_cast<std::int64_t>(lines_->rows());
    packet_at_ = began_ + row_ns * static_cast<std::int64_t>(lines_->rows_done() - 1);
  }
  const ConstBuf piece = bytes_of(packet_);
  host_.net.write_some(op_, stream_, std::span(&piece, 1));
}

Instant StatsdPusher::next_deadline() const {
  if (op_.in_flight) return Instant::never();
  if (phase_ == Phase::sending) return packet_at_;
  return phase_ == Phase::resting ? push_at_ : Instant::never();
}

}  // namespace rq::broker
