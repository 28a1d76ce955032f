// One connection to a port of a Pod, through the API server's pods/portforward. The Pod's runtime opens it inside the Pod, so no
// NetworkPolicy applies to it.
//
//   (reading the token) -> connecting -> (tunnelling) -> (securing) -> forwarding -> closed
//
//  I1 A read is in flight while it forwards, so an end is noticed before the next request leaves.
//  I2 It lives until at_rest().
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/http/proxy_handshake.h"
#include "core/io/ports.h"
#include "core/io/token_file.h"
#include "core/kube/config.h"
#include "core/kube/port_forward.h"

namespace rq::kube {

struct PodPort {
  std::string name_space, pod;
  std::uint16_t port = 0;
  auto operator<=>(const PodPort&) const = default;
};

class PodConnection {
 public:
  static constexpr std::int64_t kOpenNs = 20 * kSecond;  // through the API server, perhaps an agent, the kubelet and the runtime

  PodConnection(io::Host& host, const Config& config, ChunkPool& chunks, PodPort to, Random random, Now now);

  void settle(Now now);
  Instant next_deadline() const { return open() || step_ == Step::closed ? Instant::never() : open_by_; }

  bool open() const { return step_ == Step::forwarding && forward_->open(); }
  void send(std::string_view bytes) { forward_->send(bytes); }  // while it is open
  std::string take_data() { return forward_ ? forward_->take_data() : ""; }
  const std::optional<Failure>& end() const { return end_; }  // why it is closed
  void close(Failure why);
  bool at_rest() const { return step_ == Step::closed && !op_.in_flight && !read_.in_flight; }

 private:
  enum class Step : std::uint8_t { token, connecting, tunnelling, securing, forwarding, closed };

  void read_token();
  void secure();
  void begin_forwarding();
  void write();
  void on_op(io::Op& op);
  void on_read(io::ReadOp& op);
  void lose(const io::Error& error);

  io::Host& host_;
  const Config& config_;
  ChunkPool& chunks_;
  const PodPort to_;
  const Random random_;
  const Instant open_by_;
  CredentialSource::Credential credential_;
  io::TokenFile token_file_;
  Step step_ = Step::token;
  io::Op op_;  // everything but reads
  io::ReadOp read_;
  bool connect_op_ = false;  // op_ is a connect
  bool refused_ = false;     // A write has failed, and only what is read can say why.
  io::StreamId stream_ = io::StreamId::none;
  std::optional<http::ProxyHandshake> tunnel_;
  std::optional<PortForward> forward_;
  std::string output_;
  std::size_t written_ = 0;  // of it
  std::optional<Failure> end_;
};

}  // namespace rq::kube
