// The protocol of pods/portforward over WebSocket, for one port. It has no ports: its owner writes its output and feeds it what
// arrives.
//
//   upgrading -> open -> over
//
// Each message begins with the number of its channel: 0 has the bytes of the connection, and 1 the runtime's error. The server
// first sends the port's number on both, in two bytes.
//
//  I1 The outcome does not depend on how the input is split.
//  I2 Apart from the data that its owner has not taken, it buffers at most one head, refusal or frame.
//  I3 The data that came before the end can still be taken.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/random.h"
#include "core/http/body_buffer.h"
#include "core/http/response_parser.h"
#include "core/kube/failure.h"

namespace rq::kube {

class PortForward {
 public:
  static constexpr std::string_view kProtocol = "v4.channel.k8s.io";
  static constexpr std::size_t kHeadBytesMax = 16 * 1024, kFrameBytesMax = 4 << 20;

  // `headers` has Host and the credentials.
  PortForward(std::string_view target, const http::Headers& headers, Random random);

  void send(std::string_view bytes);  // while it is open
  std::string take_output() { return std::exchange(output_, {}); }

  void feed(std::string_view input);
  void end_of_input();
  std::string take_data() { return std::exchange(data_, {}); }

  bool open() const { return upgraded_ && !end_; }
  const std::optional<Failure>& end() const { return end_; }  // why it is over

 private:
  std::string_view take_response(std::string_view input);  // returns what follows it
  void take_frames();
  void take_payload(std::string_view payload, bool final);
  std::uint32_t next_mask() { return static_cast<std::uint32_t>(random_.next()); }

  Random random_;
  std::string key_, input_, output_, data_, error_;
  http::ResponseParser response_{kHeadBytesMax};
  http::BodyBuffer refusal_ = http::BodyBuffer::truncating(kHeadBytesMax);
  bool has_status_ = false, switches_ = false, upgraded_ = false;
  std::optional<std::uint8_t> channel_;          // of the message that is arriving
  std::array<std::size_t, 2> port_bytes_{2, 2};  // that each channel has yet to send
  std::optional<Failure> end_;
};

}  // namespace rq::kube
