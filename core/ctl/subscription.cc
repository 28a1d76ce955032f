#include "core/ctl/subscription.h"

#include <fmt/format.h>

namespace rq::ctl {

// Without IDENTIFY the connection has the Broker's defaults: no TLS, and a heartbeat every 30 s.
Subscription::Subscription(io::Host& host, std::string_view address, std::string_view topic, std::string_view channel, Now now)
    : host_(host),
      output_(fmt::format("{}SUB {} {}\nRDY {}\n", nsq::kMagic, topic, channel, kReadyCount)),
      silent_at_(now.mono + 2 * kConnectNs) {
  io::bind<&Subscription::on_write>(write_, this);
  io::bind<&Subscription::on_read>(read_, this);
  host.net.connect(write_, address, now.mono + kConnectNs);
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
  const auto take = [this](const nsq::Frame& frame) {
    take_frame(static_cast<nsq::FrameType>(frame.type), text_of(frame.payload));
  };
  if (!frames_.feed(data.bytes(), take)) fail("this is not a Broker's NSQ port");
}

void Subscription::take_frame(nsq::FrameType type, std::string_view payload) {
  if (type == nsq::FrameType::response) {
    if (payload == nsq::kHeartbeat) output_ += "NOP\n";
    subscribed_ = subscribed_ || payload == nsq::kOk;
  } else if (type == nsq::FrameType::message && payload.size() >= nsq::kMessageHeaderBytes) {
    const std::string_view id = payload.substr(10, nsq::kMessageIdBytes), body = payload.substr(nsq::kMessageHeaderBytes);
    output_ += fmt::format("FIN {}\n", id);
    messages_.push_back({.id = escaped_controls(id),
                         .size = body.size(),
                         .timestamp_ns = static_cast<std::int64_t>(load64(bytes_of(payload).data())),
                         .body = std::string(body)});
  } else if (!payload.starts_with("E_FIN_FAILED")) {
    fail("refused: " + escaped_controls(payload.substr(0, 200)));
  }
}

void Subscription::fail(std::string why) {
  if (failure_.empty()) failure_ = std::move(why);
  if (stream_ != io::StreamId::none) host_.net.close(std::exchange(stream_, io::StreamId::none));
}

}  // namespace rq::ctl
