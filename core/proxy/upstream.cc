#include "core/proxy/upstream.h"

#include <fmt/format.h>

#include <utility>

#include "core/base/host_port.h"
#include "core/base/json_reader.h"
#include "core/base/probe.h"
#include "core/io/error_text.h"
#include "core/nsq/frames.h"
#include "core/nsq/identify.h"
#include "core/nsq/rejections.h"

namespace rq::proxy {
namespace {

struct Granted {
  bool tls = false, snappy = false, deflate = false, auth_required = false, followed = false;
};

// A reply that is not JSON, such as "OK", turns nothing on.
Granted read_granted(std::string_view greeting) {
  Granted granted;
  JsonObject document;
  document.add("tls_v1", granted.tls, JsonObject::Need::optional);
  document.add("snappy", granted.snappy, JsonObject::Need::optional);
  document.add("deflate", granted.deflate, JsonObject::Need::optional);
  document.add("auth_required", granted.auth_required, JsonObject::Need::optional);
  document.add("followed", granted.followed, JsonObject::Need::optional);
  return read_json(bytes_of(greeting), document) ? Granted{} : granted;
}

}  // namespace

Upstream::Upstream(TcpContext& context, Wakeup& wakeup, wire::Producer broker, Handshake handshake, Instant now)
    : socket(context.host, wakeup), context_(context), broker_(std::move(broker)), handshake_(std::move(handshake)), began_(now) {
  context.balancer.leases(Port::tcp).take(broker_);
  if (handshake_.tls) tls_dial_.emplace(context.handshakes, TlsHandshakes::Side::broker);
  socket.connect(join_host_port(broker_.address, broker_.tcp_port), now + kConnectNs);
}

void Upstream::receive(Instant now) {
  if (state_ == State::securing && now >= reply_by_) end("the TLS handshake timed out", now);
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
  if (state_ == State::securing && !socket.has_tls() && socket.quiet()) {
    if (mid_frame()) return end("it sent bytes before the TLS handshake", now);
    socket.open_tls(context_.balancer.name_of(broker_), reply_by_);
  }
  if (now < next_deadline()) return;
  if (state_ == State::identifying) return time_out("no reply to IDENTIFY", now);
  context_.balancer.suspect(broker_);
  end("no reply to AUTH", now, End::auth_failed);
}

void Upstream::time_out(const char* cause, Instant now) {
  context_.balancer.on_timeout(broker_, cause, now);
  end(cause, now);
}

void Upstream::on_frame(const nsq::Frame& frame, Instant now) {
  if (state_ == State::ended || garbled_) return;
  const bool error = frame.type == static_cast<std::uint32_t>(nsq::FrameType::error);
  std::string_view text = text_of(frame.payload);
  if (text.empty() || frame.type > static_cast<std::uint32_t>(nsq::FrameType::error)) {
    garbled_ = true;
  } else if (state_ == State::identifying) {
    greeting_ = {error, std::string(text)};
    error ? end("IDENTIFY refused with " + std::string(nsq::code_of(text)), now) : on_greeting(now);
  } else if (state_ == State::securing) {
    socket.has_tls() && text == nsq::kOk ? send_auth(now) : end("it did not confirm TLS", now);
  } else if (!error && text == nsq::kHeartbeat && handshake_.heartbeats) {
    // A Broker expects no NOP while it receives a command.
    if (!mid_command) socket.send(Slice::copy_of(bytes_of(std::string_view("NOP\n"))));
  } else if (state_ == State::authenticating) {
    auth_reply_ = {error, std::string(text)};
    on_auth_reply(now);
  } else {
    const std::uint16_t home = error ? nsq::home_in(text) : 0;
    const nsq::Subcode subcode = error ? nsq::take_subcode(text) : nsq::Subcode::none;
    replies.push_back({error, std::string(text), subcode, home});
  }
}

void Upstream::on_greeting(Instant now) {
  const Granted granted = read_granted(greeting_.text);
  const bool tls = granted.tls;
  followed_ = granted.followed;
  auth_required_ = granted.auth_required;
  if (const std::size_t at = greeting_.text.find(nsq::kFollowed); at != std::string::npos)
    greeting_.text.erase(at, nsq::kFollowed.size());  // The client gets the rest as the Broker wrote it.
  if ((tls && !handshake_.tls) || granted.snappy || granted.deflate) return end("it turns on TLS or compression", now);
  if (handshake_.auth_required.value_or(auth_required_) != auth_required_)
    return end(auth_required_ ? "it requires AUTH" : "it does not require AUTH", now, End::mismatch);
  if (tls != handshake_.tls || (!followed_ && (tls || !handshake_.auth.empty())))
    return end("it does not let the proxy follow TLS or AUTH", now, End::mismatch);
  if (!tls) return send_auth(now);
  state_ = State::securing;
  reply_by_ = now + kTlsNs;
}

void Upstream::authenticate(const Handshake& handshake, Instant now) {
  RQ_CHECK(ready() && !mid_command);
  handshake_ = handshake;
  began_ = now;
  send_auth(now);
}

void Upstream::send_auth(Instant now) {
  tls_dial_.reset();
  RQ_CHECK(socket.has_tls() == handshake_.tls);
  if (handshake_.auth.empty()) return become_ready(now);
  RQ_CHECK(followed_);
  socket.send(handshake_.auth);
  state_ = State::authenticating;
  reply_by_ = now + handshake_.auth_ns;
}

void Upstream::on_auth_reply(Instant now) {
  if (!auth_reply_.error) return become_ready(now);
  const std::string code(nsq::code_of(auth_reply_.text));
  End how = End::mismatch;  // It requires TLS, for example.
  if (code == "E_UNAUTHORIZED") how = End::denied;
  if (code == "E_AUTH_FAILED" || nsq::is_rejection(code)) how = nsq::is_departure(code) ? End::failed : End::auth_failed;
  end("AUTH refused with " + code, now, how);
}

void Upstream::become_ready(Instant now) {
  context_.counters.connects.add_us(static_cast<std::uint64_t>((now - began_) / kMicrosecond));
  state_ = State::ready;
}

void Upstream::end(std::string cause, Instant now, End how) {
  if (state_ == State::ended) return;
  if (state_ != State::ready) context_.counters.connects.add_us(static_cast<std::uint64_t>((now - began_) / kMicrosecond));
  state_ = State::ended;
  how_ = how;
  cause_ = std::move(cause);
}

std::string Upstream::refusal() const {
  return fmt::format("no Broker takes the proxy's connections; at {}: {}", join_host_port(broker_.address, broker_.tcp_port),
                     cause_.empty() ? "it sent an unexpected frame" : cause_);
}

void Upstream::flush() {
  if (state_ == State::connecting || state_ == State::ended) return;
  socket.flush();
  if (state_ != State::securing || socket.has_tls()) socket.read(context_.chunks);
}

void Upstream::close() {
  tls_dial_.reset();
  if (!socket.closed()) context_.balancer.leases(Port::tcp).give(broker_);
  state_ = State::ended;
  socket.close();
}

}  // namespace rq::proxy
