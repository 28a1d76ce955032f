// The upgrade after IDENTIFY: its answer in clear, then TLS and an OK inside it, then compression and an OK through that. Input
// that came behind IDENTIFY belongs to the new layer. Nothing else is sent meanwhile, and nothing is read that the new layer
// does not read.
#include <algorithm>
#include <array>
#include <utility>

#include "core/base/probe.h"
#include "core/broker/clients/session.h"
#include "core/io/handshake_log.h"

namespace rq::broker {

void Session::begin_upgrade() {
  if (!settings_.tls && !settings_.snappy && !settings_.deflate) return;
  upgraded_ = true;
  tls_wanted_ = settings_.tls;
  upgrade_ = Upgrade::answering;
  for (Slice& rest : parser_.take_rest()) transport_.hold(std::move(rest));
}

void Session::step_upgrade(Now now) {
  if (phase_ != Phase::commands || !output_.empty() || write_.in_flight) return;
  if (tls_wanted_) {
    if (read_.in_flight) return;
    tls_wanted_ = false;
    upgrade_ = Upgrade::handshaking;
    const std::deque<Slice> held = transport_.take_held();
    std::vector<ConstBuf> leftover;
    for (const Slice& slice : held) leftover.push_back(slice.bytes());
    const auto limit = static_cast<std::int64_t>(env_.config.limits.client_handshake_timeout_ms) * kMillisecond;
    env_.host.net.start_tls(tls_op_, stream_, leftover, io::ClientCertificate::as_configured, now.mono + limit);
    return;
  }
  upgrade_ = Upgrade::none;
  last_done_ = now.mono;
  transport_.compress(settings_.snappy ? Transport::Kind::snappy : Transport::Kind::deflate,
                      static_cast<int>(settings_.deflate_level));
  respond(nsq::FrameType::response, nsq::kOk);
}

// A failed handshake closes without a frame in clear.
void Session::on_tls(io::Op& op) {
  mark_dirty();
  if (phase_ == Phase::closed) return;
  RQ_SOMETIMES(static_cast<bool>(op.error), "broker.tls_handshake_failed");
  if (op.error) {
    ++env_.counters.tls_handshake_failures;
    note_refusal(access::Blame::either_side, io::log_failed_handshake(env_.host.log, remote_, op.error));
  }
  if (op.error || phase_ != Phase::commands) return close();
  peer_ = env_.host.net.info(stream_);
  note_admission();
  last_done_ = env_.turn.now().mono;
  upgrade_ = settings_.snappy || settings_.deflate ? Upgrade::answering : Upgrade::none;
  respond(nsq::FrameType::response, nsq::kOk);
}

void Session::take_received(Slice data) {
  if (upgrade_ != Upgrade::none || transport_.compressed()) {
    transport_.hold(std::move(data));
  } else {
    parser_.push(std::move(data));
  }
}

bool Session::decode_more() {
  if (!transport_.compressed() || !transport_.holds() || decode_.in_flight) return false;
  decode_since_ = env_.turn.now().mono;
  Transport::Decoded decoded = transport_.decode(env_, decode_);
  if (decoded.failed) {
    RQ_SOMETIMES(true, "broker.undecodable_input");
    close();
    return true;
  }
  if (transport_.ended()) input_ended_ = true;  // as if the peer had finished writing
  parser_.push(std::move(decoded.bytes));
  return true;
}

// The wait for a worker is the Broker's time, so the peer's deadlines move by as much.
void Session::on_decoded(io::Op&) {
  mark_dirty();
  const Instant now = env_.turn.now().mono;
  for (Instant* since : {&last_bytes_, &last_done_, &stage_since_}) *since = std::min(now, *since + (now - decode_since_));
}

void Session::on_encoded(io::Op&) {
  mark_dirty();
  const Instant now = env_.turn.now().mono;
  for (Instant* since : {&write_since_, &read_at_, &last_done_}) *since = std::min(now, *since + (now - encode_since_));
}

void Session::submit_write(Now now) {
  if (transport_.compressed()) {
    encode_since_ = now.mono;
    const ConstBuf piece = transport_.encode(output_, env_, encode_);
    if (!piece.empty()) env_.host.net.write_some(write_, stream_, std::span(&piece, 1));
    return;
  }
  std::array<ConstBuf, Output::kBuffersMax> buffers;
  const std::size_t count = output_.fill(buffers);
  env_.host.net.write_some(write_, stream_, std::span<const ConstBuf>(buffers.data(), count));
}

}  // namespace rq::broker
