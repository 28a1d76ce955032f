#include "core/ctl/subscription.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>

namespace rq::ctl {
namespace {
constexpr std::string_view kReceiptCommand = "TOUCH 0000000000000000";  // No message has this id.
}  // namespace

// The connection has the Broker's defaults: no TLS, and a heartbeat every 30 s.
Subscription::Subscription(io::Host& host, std::string_view address, std::string_view topic, std::string_view channel, Now now,
                           Role role)
    : host_(host), role_(role), output_(nsq::kMagic), silent_at_(now.mono + 2 * kConnectNs) {
  if (role == Role::worker) {
    constexpr std::string_view kWish =
        R"({"feature_negotiation":true,"client_id":"rustqueuectl","user_agent":"rustqueuectl consume"})";
    send("IDENTIFY");
    put32(output_, static_cast<std::uint32_t>(kWish.size()));
    output_ += kWish;
  }
  send(fmt::format("SUB {} {}", topic, channel));
  if (role == Role::watcher) send(fmt::format("RDY {}", kReadyCount));
  io::bind<&Subscription::on_write>(write_, this);
  io::bind<&Subscription::on_read>(read_, this);
  host.net.connect(write_, address, now.mono + kConnectNs);
}

void Subscription::set_ready(std::uint64_t count) {
  count = std::min(count, ready_max_);
  if (std::exchange(ready_, count) != count) send(fmt::format("RDY {}", count));
}

void Subscription::ask_for_receipt() {
  if (receipts_++ == 0) receipt_due_ = host_.clock.now() + kSecond;
  send(kReceiptCommand);
}

void Subscription::settle(Now now) {
  if (failure_.empty() && now.mono >= silent_at_) fail("timed out");
  if (!connected_ || !failure_.empty()) return;
  if (!read_.in_flight) host_.net.read_some(read_, stream_, chunks_);
  if (write_.in_flight) return;
  writing_ += std::exchange(output_, {});
  const ConstBuf piece = bytes_of(writing_);
  if (!piece.empty()) host_.net.write_some(write_, stream_, {&piece, 1});
}

void Subscription::on_write(io::Op& op) {
  if (op.error) return fail(io::errc_name(op.error.code));
  if (std::exchange(connected_, true)) {
    writing_.erase(0, op.value);
    return;
  }
  stream_ = op.stream();
  if (!failure_.empty()) fail(failure_);  // it timed out meanwhile
}

void Subscription::on_read(io::ReadOp& op) {
  const Slice data = std::move(op.data);
  if (op.error) return fail(op.error.code == io::Errc::eof ? "the Broker closed the connection" : io::errc_name(op.error.code));
  silent_at_ = host_.clock.now() + kSilenceNs;
  receipt_due_ = host_.clock.now() + kSecond;
  const auto take = [this](const nsq::Frame& frame) {
    take_frame(static_cast<nsq::FrameType>(frame.type), text_of(frame.payload));
  };
  if (!frames_.feed(data.bytes(), take)) fail("this is not a Broker's NSQ port");
}

void Subscription::take_frame(nsq::FrameType type, std::string_view payload) {
  if (type == nsq::FrameType::response) {
    if (payload == nsq::kHeartbeat) output_ += "NOP\n";
    if (payload.starts_with('{')) take_settings(payload);
    subscribed_ = subscribed_ || payload == nsq::kOk;
  } else if (type == nsq::FrameType::message && payload.size() >= nsq::kMessageHeaderBytes) {
    const std::string_view id = payload.substr(10, nsq::kMessageIdBytes), body = payload.substr(nsq::kMessageHeaderBytes);
    if (role_ == Role::watcher) output_ += fmt::format("FIN {}\n", id);
    messages_.push_back({.id = escaped_controls(id),
                         .attempts = load16(bytes_of(payload).data() + 8),
                         .size = body.size(),
                         .timestamp_ns = static_cast<std::int64_t>(load64(bytes_of(payload).data())),
                         .body = std::string(body)});
  } else {
    take_error(payload.substr(0, 200));
  }
}

void Subscription::take_settings(std::string_view json) {
  boost::system::error_code error;
  const kube::Json settings = boost::json::parse(json, error);
  ready_max_ = static_cast<std::uint64_t>(std::max<std::int64_t>(kube::number_at(settings, {"max_rdy_count"}).value_or(1), 1));
  lease_ns_ = std::clamp<std::int64_t>(kube::number_at(settings, {"msg_timeout"}).value_or(0), 30, 60'000) * kMillisecond;
}

void Subscription::take_error(std::string_view text) {
  if (text.starts_with("E_TOUCH_FAILED")) {
    if (receipts_ > 0 && text.find(kReceiptCommand) != text.npos) --receipts_;
  } else if (text.starts_with("E_FIN_FAILED") || text.starts_with("E_REQ_FAILED")) {
    if (role_ == Role::worker) refusals_.push_back(escaped_controls(text));
  } else {
    hopeless_ = !subscribed_ && (text.starts_with("E_INVALID") || text.starts_with("E_AUTH_FIRST"));
    fail("refused: " + escaped_controls(text));
  }
}

void Subscription::fail(std::string why) {
  if (failure_.empty()) failure_ = std::move(why);
  if (stream_ != io::StreamId::none) host_.net.close(std::exchange(stream_, io::StreamId::none));
}

}  // namespace rq::ctl
