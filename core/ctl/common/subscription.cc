#include "core/ctl/common/subscription.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "core/base/attributes.h"
#include "core/io/error_text.h"

namespace rq::ctl {
namespace {
constexpr std::string_view kReceiptId = "0000000000000000";  // No message has this id.
constexpr std::string_view kTouchFailed = "E_TOUCH_FAILED TOUCH ";
}  // namespace

// The connection has the Broker's defaults otherwise, such as a heartbeat every 30 s.
Subscription::Subscription(io::Host& host, const Command& command, const NsqPort& port, std::string channel, Role role, Now now)
    : host_(host),
      command_(command),
      port_(port),
      channel_(std::move(channel)),
      role_(role),
      secret_(command.credentials.secret_file),
      output_(nsq::kMagic),
      silent_at_(now.mono + 2 * kConnectNs) {
  boost::json::object wish{{"feature_negotiation", true},
                           {"asks_start_id", true},
                           {"tls_v1", port_.tls.has_value()},
                           {"reject", role == Role::worker},
                           {"attributes", true},
                           {"client_id", command.host_name.empty() ? "rustqueuectl" : command.host_name},
                           {"hostname", command.host_name},
                           {"user_agent", role == Role::worker ? "rustqueuectl consume" : "rustqueuectl tail"}};
  if (const Rate& rate = command.rate; rate.runs > 0)
    wish["rate_per_hour"] = std::max<std::uint64_t>(1, rate.runs * 3'600 / static_cast<std::uint64_t>(rate.per_ns / kSecond));
  send_with_body("IDENTIFY", boost::json::serialize(wish));
  io::bind<&Subscription::on_write>(write_, this);
  io::bind<&Subscription::on_read>(read_, this);
  disk_.done = [](io::Op&) noexcept {};  // settle() follows in the same turn.
  host.net.connect(write_, port.address, now.mono + kConnectNs);
}

void Subscription::send_with_body(std::string_view name, std::string_view body) {
  send(name);
  put32(output_, static_cast<std::uint32_t>(body.size()));
  output_ += body;
}

void Subscription::set_ready(std::uint64_t count) {
  count = std::min(count, ready_max_);
  if (std::exchange(ready_, count) != count) send(fmt::format("RDY {}", count));
}

std::uint64_t Subscription::ask_for_receipt() {
  if (!awaits_receipt()) receipt_due_ = host_.clock.now() + kSecond;
  send(fmt::format("TOUCH {}", kReceiptId));
  return ++receipts_asked_;
}

// ---- the stream

void Subscription::settle(Now now) {
  if (failure_.empty() && now.mono >= silent_at_) fail("timed out");
  if (step_ == Step::secret && !disk_.in_flight) read_secret();
  if (!failure_.empty() || step_ == Step::connect || step_ == Step::handshake) return;
  if (step_ == Step::quiet_for_tls) {
    if (!at_rest()) return;
    step_ = Step::handshake;
    return host_.net.start_tls_client(write_, stream_, *port_.tls, now.mono + kConnectNs);
  }
  if (!read_.in_flight) host_.net.read_some(read_, stream_, chunks_);
  if (write_.in_flight) return;
  writing_ += std::exchange(output_, {});
  const ConstBuf piece = bytes_of(writing_);
  if (!piece.empty()) host_.net.write_some(write_, stream_, {&piece, 1});
}

void Subscription::on_write(io::Op& op) {
  if (op.error) return lose(op.error);
  if (step_ == Step::connect) {
    step_ = Step::identify;
    stream_ = op.stream();
    if (!failure_.empty()) fail(failure_);  // it timed out meanwhile
  } else if (step_ == Step::handshake) {
    step_ = Step::tls_ok;
  } else {
    writing_.erase(0, op.value);
  }
}

void Subscription::on_read(io::ReadOp& op) {
  const Slice data = std::move(op.data);
  if (op.error) return lose(op.error);
  silent_at_ = host_.clock.now() + kSilenceNs;
  receipt_due_ = host_.clock.now() + kSecond;
  const auto take = [this](const nsq::Frame& frame) {
    if (failure_.empty()) take_frame(static_cast<nsq::FrameType>(frame.type), text_of(frame.payload));
  };
  if (!frames_.feed(data.bytes(), take)) fail("this is not a Broker's NSQ port");
  if (step_ == Step::quiet_for_tls && frames_.mid_frame()) fail("it sent data before the TLS handshake");
}

void Subscription::lose(const io::Error& error) {
  const std::string_view cause = error.code == io::Errc::eof ? "the Broker closed the connection" : io::cause_of(error);
  if (step_ != Step::handshake && step_ != Step::tls_ok) return fail(std::string(cause));
  // In TLS 1.3, the server refuses a client's certificate only after the client's side of the handshake has ended.
  std::string why =
      fmt::format("TLS with {} failed: {}; check --tls-ca, --tls-cert and --tls-key", port_.tls->server_name, cause);
  error.code == io::Errc::tls ? give_up(std::move(why)) : fail(std::move(why));
}

void Subscription::give_up(std::string why) {
  hopeless_ = hopeless_ || failure_.empty();
  fail(std::move(why));
}

void Subscription::fail(std::string why) {
  if (step_ <= Step::identify && !hopeless_)
    why = fmt::format("NSQ port {}: {}{}", port_.address, why,
                      port_.mapped ? "; if the Broker's ports are mapped, set its network.advertised_tcp_port" : "");
  if (failure_.empty()) failure_ = std::move(why);
  if (stream_ != io::StreamId::none) host_.net.close(std::exchange(stream_, io::StreamId::none));
}

// ---- frames

void Subscription::take_frame(nsq::FrameType type, std::string_view payload) {
  if (type == nsq::FrameType::response) return take_response(payload);
  if (type != nsq::FrameType::message) return take_error(payload.substr(0, 200));
  if (!subscribed() || payload.size() < nsq::kMessageHeaderBytes) return fail("it sent an invalid message");
  const std::string_view id = payload.substr(10, nsq::kMessageIdBytes);
  std::string_view body = payload.substr(nsq::kMessageHeaderBytes);
  const std::optional<Attributes> attributes = gets_attributes_ ? take_attributes(body) : Attributes{};
  if (!attributes || !defect_of(*attributes).empty()) return fail("it sent a message with invalid attributes");
  if (role_ == Role::watcher) output_ += fmt::format("FIN {}\n", id);
  messages_.push_back({.id = escaped_controls(id),
                       .attempts = load16(bytes_of(payload).data() + 8),
                       .size = body.size(),
                       .timestamp_ns = static_cast<std::int64_t>(load64(bytes_of(payload).data())),
                       .body = std::string(body),
                       .key = std::string(attributes->key),
                       .traceparent = std::string(attributes->traceparent)});
}

void Subscription::take_response(std::string_view text) {
  if (text == nsq::kHeartbeat) return send("NOP");
  if (step_ == Step::identify) return take_settings(text);
  if (step_ == Step::tls_ok) return authenticate();
  if (step_ == Step::auth) return subscribe();
  if (step_ == Step::sub) step_ = Step::subscribed;
}

void Subscription::take_settings(std::string_view json) {
  constexpr std::int64_t kYearMs = 366 * 86'400'000LL;
  boost::system::error_code error;
  const kube::Json settings = boost::json::parse(json, error);
  if (!port_.start_id.empty() && kube::text_at(settings, {"start_id"}) != port_.start_id)
    return fail("another Broker answers there, unless this one has just restarted");
  const auto number = [&](std::string_view name) { return kube::number_at(settings, {name}).value_or(0); };
  ready_max_ = static_cast<std::uint64_t>(std::max<std::int64_t>(number("max_rdy_count"), 1));
  lease_ns_ = std::clamp<std::int64_t>(number("msg_timeout"), 30, kYearMs) * kMillisecond;
  hold_ns_max_ = std::max(lease_ns_, std::clamp<std::int64_t>(number("max_msg_timeout"), 0, kYearMs) * kMillisecond);
  delay_ms_max_ = kube::number_at(settings, {"max_req_timeout"}).value_or(kYearMs);  // Only a worker is told.
  auth_required_ = kube::flag_at(settings, {"auth_required"});
  gets_attributes_ = kube::flag_at(settings, {"attributes"});
  gives_back_ = kube::flag_at(settings, {"give_back"});
  if (!port_.tls) return authenticate();
  if (!kube::flag_at(settings, {"tls_v1"})) return give_up("the Broker offers no TLS; it needs the section [security.tls]");
  step_ = Step::quiet_for_tls;
}

void Subscription::authenticate() {
  if (!auth_required_) return subscribe();
  if (command_.credentials.secret.empty())
    return give_up("the Broker requires AUTH; name the secret's file with --auth-secret-file");
  step_ = Step::secret;
  secret_.begin();
}

// The reading goes on after a failure, because its last step closes the file.
void Subscription::read_secret() {
  if (!secret_.path().empty() && !secret_.poll({host_.disk, disk_})) return;
  step_ = Step::auth;
  send_with_body("AUTH", secret_.token().value_or(command_.credentials.secret));
}

void Subscription::subscribe() {
  step_ = Step::sub;
  send(fmt::format("SUB {} {}", command_.argument, channel_));
  if (role_ == Role::watcher) send(fmt::format("RDY {}", kReadyCount));
}

void Subscription::take_error(std::string_view text) {
  if (text.starts_with(kTouchFailed)) {
    const std::string_view id = text.substr(kTouchFailed.size(), nsq::kMessageIdBytes);
    if (id != kReceiptId) return lost_.push_back(escaped_controls(id));
    if (awaits_receipt()) ++receipts_;
  } else if (text.starts_with("E_FIN_FAILED") || text.starts_with("E_REQ_FAILED") || text.starts_with("E_REJ_FAILED") ||
             text.starts_with("E_RET_FAILED")) {
    if (role_ == Role::worker) refusals_.push_back(escaped_controls(text));
  } else if (!subscribed() && text.starts_with("E_UNAUTHORIZED")) {
    const bool unusable = !secret_.path().empty() && !secret_.token() && step_ >= Step::auth && auth_required_;
    give_up(fmt::format("refused: {}; check --auth-secret-file and its permission to subscribe{}", escaped_controls(text),
                        unusable ? fmt::format("; {} {}", secret_.path(), secret_.defect()) : ""));
  } else if (!subscribed() && text.starts_with("E_INVALID")) {
    const bool needs_tls = !port_.tls && text.find("TLS required") != text.npos;
    give_up(needs_tls ? "the Broker requires TLS; name its CA's file with --tls-ca" : "refused: " + escaped_controls(text));
  } else {
    fail("refused: " + escaped_controls(text));
  }
}

}  // namespace rq::ctl
