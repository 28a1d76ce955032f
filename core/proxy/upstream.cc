#include "core/proxy/upstream.h"

#include <fmt/format.h>

#include <utility>

#include "core/base/host_port.h"
#include "core/base/probe.h"
#include "core/io/error_text.h"
#include "core/nsq/frames.h"

namespace rq::proxy {

Upstream::Upstream(TcpContext& context, Wakeup& wakeup, wire::Producer broker, Handshake handshake, Instant now)
    : socket(context.host, wakeup), context_(context), broker_(std::move(broker)), handshake_(std::move(handshake)), began_(now) {
  context.balancer.leases(Port::tcp).take(broker_);
  socket.connect(join_host_port(broker_.address, broker_.tcp_port), now + kConnectNs);
}

void Upstream::receive(Instant now) {
  if (state_ == State::ended || socket.connecting()) return;
  if (state_ == State::connecting) {
    RQ_SOMETIMES(socket.broken(), "proxy.broker_unreachable");
    if (socket.input_end().code == io::Errc::timed_out) return time_out("connect failed: timed out", now);
    if (socket.broken()) return end(fmt::format("connect failed: {}", io::cause_of(socket.input_end())), now);
    if (handshake_.bytes.empty()) return become_ready(now);
    socket.send(handshake_.bytes);
    state_ = State::identifying;
    reply_by_ = now + handshake_.reply_ns;
  }
  const Slice data = socket.take();
  if (!frames_.feed(data.bytes(), [&](const nsq::Frame& frame) { on_frame(frame, now); })) garbled_ = true;
  if (garbled_) return end("invalid frame", now);
  if (socket.input_ended()) return end(fmt::format("connection ended: {}", io::cause_of(socket.input_end())), now);
  if (now >= next_deadline()) time_out("no reply to IDENTIFY", now);
}

void Upstream::time_out(const char* cause, Instant now) {
  context_.balancer.on_timeout(broker_, cause, now);
  end(cause, now);
}

void Upstream::on_frame(const nsq::Frame& frame, Instant now) {
  if (state_ == State::ended || garbled_) return;
  const bool error = frame.type == static_cast<std::uint32_t>(nsq::FrameType::error);
  const std::string_view text = text_of(frame.payload);
  if (text.empty() || frame.type > static_cast<std::uint32_t>(nsq::FrameType::error)) {
    garbled_ = true;
  } else if (state_ == State::identifying) {
    greeting_ = {error, std::string(text)};
    error ? end("IDENTIFY refused with " + std::string(text.substr(0, text.find(' '))), now) : become_ready(now);
  } else if (!error && text == nsq::kHeartbeat && handshake_.heartbeats) {
    // A Broker expects no NOP while it receives a command.
    if (!mid_command) socket.send(Slice::copy_of(bytes_of(std::string_view("NOP\n"))));
  } else {
    replies.push_back({error, std::string(text)});
  }
}

void Upstream::become_ready(Instant now) {
  context_.counters.connects.add_us(static_cast<std::uint64_t>((now - began_) / kMicrosecond));
  state_ = State::ready;
}

void Upstream::end(std::string cause, Instant now) {
  if (state_ == State::ended) return;
  if (state_ != State::ready) context_.counters.connects.add_us(static_cast<std::uint64_t>((now - began_) / kMicrosecond));
  state_ = State::ended;
  cause_ = std::move(cause);
}

void Upstream::flush() {
  if (state_ != State::identifying && state_ != State::ready) return;
  socket.flush();
  socket.read(context_.chunks);
}

void Upstream::close() {
  if (!socket.closed()) context_.balancer.leases(Port::tcp).give(broker_);
  state_ = State::ended;
  socket.close();
}

}  // namespace rq::proxy
