#include "core/kube/port_forward.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/base64.h"
#include "core/base/check.h"
#include "core/ws/client_side.h"
#include "core/ws/handshake.h"

namespace rq::kube {
namespace {

constexpr std::uint8_t kDataChannel = 0, kErrorChannel = 1;
constexpr std::size_t kSentBytesPerFrame = 32 * 1024;
constexpr std::string_view kSwitching = "HTTP/1.1 101";
constexpr const char* kForwardClosed = "the connection was closed";

}  // namespace

PortForward::PortForward(std::string_view target, const http::Headers& headers, Random random) : random_(random) {
  std::string nonce;
  put64(nonce, random_.next());
  put64(nonce, random_.next());
  key_ = to_base64(nonce);
  output_ = fmt::format("GET {} HTTP/1.1\r\n", target);
  headers.write(output_);
  output_ += fmt::format(
      "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: {}\r\n"
      "Sec-WebSocket-Protocol: {}\r\n\r\n",
      key_, kProtocol);
}

void PortForward::send(std::string_view bytes) {
  RQ_CHECK(open());
  for (std::size_t at = 0; at < bytes.size(); at += kSentBytesPerFrame)
    ws::put_masked_frame(output_, ws::Opcode::binary, std::string(1, kDataChannel).append(bytes.substr(at, kSentBytesPerFrame)),
                         next_mask());
}

void PortForward::feed(std::string_view input) {
  if (end_) return;
  input_ += input;
  if (!has_status_) {
    if (input_.size() < kSwitching.size()) return;
    has_status_ = true;
    switches_ = input_.starts_with(kSwitching);
    // The parser refuses 101, so it gets another status that has no body.
    if (switches_) input_.replace(kSwitching.size() - 3, 3, "204");
  }
  if (!upgraded_) input_ = std::string(take_response(input_));
  if (open()) take_frames();
}

std::string_view PortForward::take_response(std::string_view input) {
  using Stage = http::ResponseParser::Stage;
  while (!input.empty() && (response_.stage() == Stage::head || response_.stage() == Stage::body))
    input.remove_prefix(response_.feed(bytes_of(input), refusal_));
  if (response_.stage() == Stage::failed) end_ = unusable(http::kUnusableAnswer, false);
  if (response_.stage() != Stage::complete) return {};
  const http::Headers& headers = response_.head().headers;
  if (!switches_) {
    end_ = failure_of(response_.head(), text_of(refusal_.take().bytes()), false);
  } else if (headers.joined("Sec-WebSocket-Accept") != ws::accept_key(key_) ||
             headers.joined("Sec-WebSocket-Protocol") != kProtocol) {
    end_ = unusable("the server does not speak the WebSocket protocol of pods/portforward", false);
  }
  upgraded_ = !end_;
  return input;
}

void PortForward::take_frames() {
  std::string_view rest = input_;
  while (!end_) {
    const auto read = ws::read_server_frame(rest, kFrameBytesMax);
    if (!read) end_ = unusable(read.error(), false);
    if (!read || !*read) break;
    const ws::ServerFrame& frame = **read;
    rest.remove_prefix(frame.bytes);
    if (frame.opcode == ws::Opcode::close) end_ = Failure{.message = kForwardClosed};
    if (frame.opcode == ws::Opcode::ping) ws::put_masked_frame(output_, ws::Opcode::pong, frame.payload, next_mask());
    if (frame.opcode < ws::Opcode::close) take_payload(frame.payload, frame.final);
  }
  input_.erase(0, input_.size() - rest.size());
}

void PortForward::take_payload(std::string_view payload, bool final) {
  if (!channel_ && !payload.empty()) {
    channel_ = static_cast<std::uint8_t>(payload.front());
    payload.remove_prefix(1);
  }
  if (!channel_) return;
  if (*channel_ > kErrorChannel) {
    end_ = unusable("a message on an unknown channel", false);
    return;
  }
  const std::size_t of_port = std::min(port_bytes_.at(*channel_), payload.size());
  port_bytes_.at(*channel_) -= of_port;
  payload.remove_prefix(of_port);
  if (*channel_ == kDataChannel) data_ += payload;
  if (*channel_ == kErrorChannel) error_ += payload.substr(0, kHeadBytesMax - error_.size());
  if (!final) return;
  channel_.reset();
  if (error_.empty()) return;
  end_ = Failure{.kind = Failure::Kind::unavailable, .message = failure_of(http::ResponseHead{}, error_, false).message};
}

void PortForward::end_of_input() {
  if (!end_ && !upgraded_ && response_.has_head()) {
    response_.end_of_input();
    take_response({});
  }
  if (!end_) end_ = Failure{.message = kForwardClosed};
}

}  // namespace rq::kube
